package outcomes

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"riskprop/party/ledger"
)

// maxWithdrawn is the most reports that are named. A larger loss comes from an incomplete export.
const maxWithdrawn = 10_000

// withdrawnBy returns the reports of the last export that a snapshot no longer has. An export
// withdraws a report by changing or dropping its row, so only the copy can show that.
func (f keptFile) withdrawnBy(o *Snapshot) (withdrawn []ledger.Event) {
	file, err := os.Open(f.path)
	if err != nil {
		return nil
	}
	defer file.Close()
	old := isForgotten(o.forgotten)
	// write puts each event on a line. Most are clearances, which are not worth decoding.
	for lines := bufio.NewScanner(file); lines.Scan() && len(withdrawn) < maxWithdrawn; {
		line := lines.Bytes()
		start := bytes.Index(line, []byte(`{"id":`))
		if start < 0 || !bytes.Contains(line, []byte(`"meaning":"reported"`)) {
			continue
		}
		var e ledger.Event
		if json.Unmarshal(line[start:], &e) == nil && e.Unordered && !old(e.Date) && !o.stands(e) {
			withdrawn = append(withdrawn, e)
		}
	}
	return withdrawn
}

// stands reports whether the account of an earlier report is still reported, for the same month if
// that report had a date.
func (o *Snapshot) stands(e ledger.Event) bool {
	at, found := slices.BinarySearchFunc(o.Reported, ledger.NormalizeID(e.ID), func(r *Reported, id string) int {
		return strings.Compare(r.ID, id)
	})
	sameMonth := func(date ledger.Date) bool { return date/100 == e.Date/100 }
	return found && (!e.Dated() || slices.ContainsFunc(o.Reported[at].Dates, sameMonth))
}

// describeWithdrawn returns a warning for each report. Unless they are detailed, these give a line
// that the account still has in place of its id, and only count the accounts that have none.
func describeWithdrawn(j *ledger.Journal, withdrawn []ledger.Event, detailed bool) (warnings []string) {
	lines := make(map[string]int)
	for _, e := range withdrawn {
		lines[e.ID] = 0
	}
	for _, e := range j.Events {
		if _, wanted := lines[e.ID]; wanted {
			lines[e.ID] = e.Line
		}
	}
	const text = "%s: this export withdraws a report of %s that was in the previous export"
	for _, e := range withdrawn {
		if detailed {
			warnings = append(warnings, fmt.Sprintf(text, j.Name, ledger.Quote(e.ID)))
		} else if line := lines[e.ID]; line > 0 {
			warnings = append(warnings, fmt.Sprintf(text, j.Name, fmt.Sprint("the account on line ", line)))
		}
	}
	if rest := len(withdrawn) - len(warnings); rest > 0 {
		warnings = append(warnings, fmt.Sprintf("%s: reports withdrawn because their accounts are no longer in the "+
			"export: %d", j.Name, rest))
	}
	return warnings
}
