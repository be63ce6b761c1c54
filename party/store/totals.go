package store

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"

	"riskprop/bus/disk"
)

// errInvalidTotals describes a totals file that exists but cannot be decoded.
var errInvalidTotals = errors.New("is damaged, or from a later release")

// DecodeTotals decodes the totals file in the data folder dir into v, like [json.Unmarshal]. It
// refuses a later version, whose keys may have other meanings.
func DecodeTotals(dir string, v any) error {
	path := filepath.Join(dir, TotalsFile)
	text, err := disk.ReadText(path)
	if err != nil {
		return err
	}
	var header struct{ Version int }
	if json.Unmarshal(text, &header) != nil || header.Version > 1 || json.Unmarshal(text, v) != nil {
		return fmt.Errorf("%s %w", path, errInvalidTotals)
	}
	return nil
}

// Totals is the part of the totals file that the library uses. "riskprop prepare" writes the file.
type Totals struct {
	Currency string
	Rows     struct{ Kept, Outside int } // rows of the whole export that were used, or out of the date range
	Money    struct{ Kept float64 }      // total amount of the rows that were used
	Daily    []float64                   // number of this bank's rows on each day
	Caveats  []struct{ Message string }
	// Written describes the transactions file as it was written. It is zero in releases up to 0.5.0.
	Written struct {
		Bytes int64
		Money float64
	}
}

// ReadTotals returns the totals in the data folder dir. The file is optional, so the result is zero
// if dir is empty, or if the file is missing or invalid.
func ReadTotals(dir string) Totals {
	var totals Totals
	if dir == "" || DecodeTotals(dir, &totals) != nil {
		return Totals{}
	}
	return totals
}
