package store

import (
	"bufio"
	"encoding/csv"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"riskprop/bus/disk"
)

// looksEdited reports whether there are signs that a table without a checksum was edited. Releases
// up to 0.7.0 wrote such tables.
func (t Tables) looksEdited(path string) bool {
	return t.IsResized(path) || !isAsOldAsItsRun(path) || !hasWrittenLayout(path)
}

// recordedSize returns the size that "riskprop monthly" of release 0.7.0 recorded for the table at
// path, or 0 if there is none that still applies.
func (t Tables) recordedSize(path string) int64 {
	if t.Data == "" {
		return 0
	}
	dir, name := filepath.Split(path)
	record, _ := ReadRecord(t.Data) // the record is optional, and "riskprop monthly" reports a corrupt one
	if record.Session != filepath.Base(dir) {
		return 0
	}
	// "riskprop report" replaced the cases and the page without updating the record.
	page, err := os.Stat(filepath.Join(dir, ReportFile))
	if name == CasesFile && err == nil && page.Size() != record.Results[ReportFile] {
		return 0
	}
	return record.Results[name]
}

// isAsOldAsItsRun reports whether the table at path was last modified together with the files that
// riskprop writes right after it. It returns false if none of them exists.
func isAsOldAsItsRun(path string) bool {
	const tolerance = 2 * time.Second // for coarse timestamps, and for folders that were copied
	dir, name := filepath.Split(path)
	companions := []string{GraphFile, localGraph}
	if !strings.HasSuffix(name, CasesFile) { // a rebuilt report has new cases, but leaves these files
		companions = append(companions, RunFile, FrozenFile, localFrozen)
	}
	table, err := os.Stat(path)
	var delays []time.Duration
	for _, companion := range companions {
		if info, missing := os.Stat(filepath.Join(dir, companion)); err == nil && missing == nil {
			delays = append(delays, table.ModTime().Sub(info.ModTime()))
		}
	}
	return delays != nil && slices.Max(delays) <= tolerance
}

// oldColumns lists the columns of all result tables of releases up to 0.7.0.
const oldColumns = `amount amount_in amount_out ask ask_rank bank bank_destination bank_source basis case
	cleared_earlier effect first foreign_payers g id id_destination id_source initial_score last list local_only
	main_payer_bank main_payer_share part_other_banks part_own_bank part_self percentile period previous_rank priority
	rank rank_alone reason reference rise risk_score role status`

// hasWrittenLayout reports whether the table at path is laid out as riskprop writes it. Another
// column, a line of notes, or a spreadsheet's delimiter, line ending or byte order mark makes it
// return false.
func hasWrittenLayout(path string) bool {
	file, err := disk.OpenText(path)
	if err != nil {
		return false
	}
	defer file.Close()
	text := bufio.NewReader(file)
	line, err := text.ReadSlice('\n')
	header := strings.Split(strings.TrimSuffix(string(line), "\n"), ",")
	isUnknown := func(column string) bool { return !slices.Contains(strings.Fields(oldColumns), column) }
	if err != nil || len(header) < 2 || slices.ContainsFunc(header, isUnknown) {
		return false
	}
	rows := csv.NewReader(text)
	rows.FieldsPerRecord = len(header)
	for {
		row, err := rows.Read()
		if err != nil || row[0] == "" || row[1] == "" { // riskprop always fills the first two cells
			return err == io.EOF
		}
	}
}
