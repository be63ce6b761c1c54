package store

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"

	"riskprop/bus/disk"
	"riskprop/party/month/alarm"
)

// Keys of Totals.Rows and Totals.Money that the library reads.
const (
	RowsKept    = "kept"    // rows that contribute to the scores
	RowsOutside = "outside" // rows out of the date range
)

// Totals is the content of [TotalsFile], which "riskprop prepare" writes. Next month's export is
// compared with it.
type Totals struct {
	Version    int                    `json:"version"`
	Rows       map[string]int         `json:"rows"`  // row count of the whole export, by outcome
	Money      map[string]json.Number `json:"money"` // total amount by outcome
	Currency   string                 `json:"currency,omitempty"`
	ControlSum json.Number            `json:"control_sum"`
	// Daily is the number of the bank's rows kept on each day. It has a single entry if days are
	// unknown or span more than a year.
	Daily   []float64         `json:"daily"`
	Figures map[string]Figure `json:"figures"`
	Alarms  []Alarm           `json:"alarms"` // suspicious differences from last month; nil without --previous

	Sources map[string]SourceTotals `json:"sources,omitempty"` // totals by source, if the mapping declares sources
	Caveats []Caveat                `json:"caveats,omitempty"`
	Written Written                 `json:"written"` // zero in releases up to 0.5.0
}

// Written describes a bank's input files, so that readers can detect a change.
type Written struct {
	Bytes int64       `json:"bytes"` // size of the transactions file as it was converted
	Money json.Number `json:"money"` // total amount of that file, excluding withdrawals
	// Hashes has the hash of each of [InputFiles] that exists; see describeLines. It is nil in
	// releases up to 0.10.0, and in the folders of "riskprop monthly", whose record has the hashes.
	Hashes map[string]string `json:"hashes,omitempty"`
}

// Caveat is a suspected problem with the export that would affect the result. The investigators'
// report shows it at the top.
type Caveat struct {
	Kind    string `json:"kind"`
	Message string `json:"message"` // description of the problem, without account ids
}

// Figure is a statistic for month-to-month comparison, averaged over a bank's rows, days or
// accounts.
type Figure struct {
	Value float64 `json:"value"`
	// Weight is the effective sample size. Value's relative standard error is about 1/√Weight.
	Weight float64 `json:"weight"`
}

// Alarm describes a suspicious result of comparing an export with last month's, usually a large
// change.
type Alarm struct {
	Figure   string      `json:"figure"`
	Previous float64     `json:"previous"`
	Now      float64     `json:"now"`
	Value    alarm.Alarm `json:"message"` // stored as its text
}

// SourceTotals holds one source's totals.
type SourceTotals struct {
	Files       int         `json:"files"`
	Rows        int         `json:"rows"`
	Money       json.Number `json:"money"`
	RowsPerDay  Figure      `json:"rows_per_day"`
	MoneyPerRow Figure      `json:"money_per_row"`
}

// errInvalidTotals describes a totals file that exists but cannot be decoded.
var errInvalidTotals = errors.New("is damaged, or from a later release")

// DecodeTotals reads the totals file in the data folder dir. It refuses a later version, whose keys
// may have other meanings. On error, the totals are zero.
func DecodeTotals(dir string) (Totals, error) {
	path := filepath.Join(dir, TotalsFile)
	text, err := disk.ReadText(path)
	if err != nil {
		return Totals{}, err
	}
	var t Totals
	if disk.DecodeJSON(text, &t, maxValues) != nil || t.Version > 1 {
		return Totals{}, fmt.Errorf("%s %w", path, errInvalidTotals)
	}
	return t, nil
}

// ReadTotals returns the totals in the data folder dir. The file is optional, so the result is zero
// if dir is empty, or if the file is missing or invalid.
func ReadTotals(dir string) (t Totals) {
	if dir != "" {
		t, _ = DecodeTotals(dir)
	}
	return t
}

// SealedTotals returns the totals file of the data folder dir, with the present hashes of its input
// files. If accounts is not nil, it takes the place of the accounts file.
func SealedTotals(dir string, accounts []byte) ([]byte, error) {
	t, err := DecodeTotals(dir)
	if err != nil {
		return nil, err
	}
	t.Written.Hashes = make(map[string]string)
	for _, name := range InputFiles {
		table, ok := describeTable(filepath.Join(dir, name))
		if !ok {
			return nil, fmt.Errorf("%s is not a readable file", filepath.Join(dir, name))
		}
		if name == AccountsFile && accounts != nil {
			table = describeLines(bytes.NewReader(accounts))
		}
		if table.Hash != "" {
			t.Written.Hashes[name] = table.Hash
		}
	}
	text, err := json.Marshal(t)
	return append(text, '\n'), err
}

// Seal records the present hashes of dir's input files in its totals file.
func Seal(dir string) error {
	text, err := SealedTotals(dir, nil)
	if err != nil {
		return err
	}
	return disk.Output{Dir: dir, Private: true}.Write(disk.File{Path: TotalsFile, Data: text})
}
