package config

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"runtime/debug"
	"strings"
	"time"

	"riskprop/party/ledger"
	"riskprop/party/ledger/warning"
)

// isTable reports whether data starts with the xlsx or Parquet magic bytes.
func isTable(data []byte) bool {
	return bytes.HasPrefix(data, []byte("PK\x03\x04")) || bytes.HasPrefix(data, []byte("PAR1\x15"))
}

// readTable reads an xlsx or Parquet file by converting it to CSV in a child process. This keeps
// those parsers from running in the process that holds the bank's secret keys. The comment of
// package export specifies the child's arguments and output.
func (s LabelSource) readTable(path string, f ledger.JournalFormat) (*ledger.Journal, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	child := exec.CommandContext(ctx, s.program(), "prepare-labels", "--", path,
		cmp.Or(f.ID, "id"), cmp.Or(f.Label, "label"), cmp.Or(f.Date, "date"), cmp.Or(f.Date, "datum"))
	output, err := child.StdoutPipe()
	if err := cmp.Or(err, child.Start()); err != nil {
		return nil, fmt.Errorf("cannot start riskprop to read %s: %w", path, err)
	}
	text, readErr := io.ReadAll(io.LimitReader(output, maxLabelsFile))
	_ = output.Close() // stops the child if it is still writing
	rows, last, _ := bytes.Cut(text, []byte{0})
	var reply struct {
		Warnings warning.List
		Problems []string
	}
	if err := cmp.Or(child.Wait(), readErr, json.Unmarshal(last, &reply)); err != nil {
		return nil, fmt.Errorf("%s failed while reading %s (%w): check that the program is from this release, "+
			"and that the labels are at most %d MiB as text", child.Path, path, err, maxLabelsFile>>20)
	}
	f.Encoding = "utf-8"
	j := &ledger.Journal{Name: path, Format: f}
	if len(rows) > 0 {
		j = ledger.ReadJournal(ledger.File{Name: path, Data: rows}, f)
	}
	j.Layout = ledger.JournalLayout{Export: true} // the detected layout describes the child's CSV output
	j.Warnings = append(j.Warnings, reply.Warnings...)
	// The child's messages may quote cell values and sheet names, which must not be logged. Split
	// each message into location and cause, so that the location can be logged alone.
	for _, problem := range reply.Problems {
		parts := childProblem.FindStringSubmatch(strings.TrimPrefix(problem, path))
		j.BadLines.Add(&ledger.ValueError{Where: path + parts[1], Err: errors.New(parts[2])})
	}
	return j, nil
}

// childProblem matches any text that follows the path in a message of the child. It captures the
// line number with its colon, if there is one, and the cause.
var childProblem = regexp.MustCompile(`(?s)^(:\d+)?(?:: )?(.*)`)

func (s LabelSource) program() string {
	var self string
	if info, ok := debug.ReadBuildInfo(); ok && info.Path == "riskprop/cmd/riskprop" {
		self, _ = os.Executable() // on error, fall back to searching PATH
	}
	return cmp.Or(s.Program, self, "riskprop")
}
