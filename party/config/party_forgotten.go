package config

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"riskprop/party/dates"
)

// Forgotten is the set of months that a bank has deleted, or begun to delete, with riskprop forget.
type Forgotten struct {
	Before string   `json:"before"`
	Except []string `json:"except,omitempty"`
}

// Has reports whether month is in the set.
func (f Forgotten) Has(month string) bool {
	return dates.IsMonth(month) && month < f.Before && !slices.Contains(f.Except, month)
}

// FirstKept returns the first month in m that is not forgotten, or "" if there is none.
func (f Forgotten) FirstKept(m Months) string {
	kept := append(slices.Clone(f.Except), max(f.Before, m.From))
	slices.Sort(kept)
	if at := slices.IndexFunc(kept, m.Contains); at >= 0 {
		return kept[at]
	}
	return ""
}

// Union returns the set of months that are in f or other.
func (f Forgotten) Union(other Forgotten) Forgotten {
	union := Forgotten{Before: max(f.Before, other.Before)}
	for _, month := range slices.Concat(f.Except, other.Except) {
		if union.Has(month) && !f.Has(month) && !other.Has(month) {
			union.Except = append(union.Except, month)
		}
	}
	slices.Sort(union.Except)
	return union
}

type forgottenFile struct {
	Version int `json:"version"`
	Forgotten
}

// Marshal returns the content of [store.Bank.ForgottenFile].
func (f Forgotten) Marshal() []byte {
	text, _ := json.Marshal(forgottenFile{fileVersion, f}) // cannot fail for strings and an int
	return append(text, '\n')
}

// Forgotten reads [store.Bank.ForgottenFile], returning an empty set if it does not exist.
func (p *Party) Forgotten() (Forgotten, error) {
	text, err := ReadFile(p.Store().ForgottenFile(), fileLimits.bytes)
	if errors.Is(err, fs.ErrNotExist) {
		return Forgotten{}, nil
	}
	if err != nil {
		return Forgotten{}, err
	}
	var f forgottenFile
	err = json.Unmarshal(text, &f)
	invalid := func(month string) bool { return !dates.IsMonth(month) }
	if err != nil || f.Version != fileVersion || invalid(f.Before) || slices.ContainsFunc(f.Except, invalid) {
		return Forgotten{}, fmt.Errorf("%s is damaged, or from a later release: restore it from a backup, "+
			"or remove it and repeat the last riskprop forget", p.Store().ForgottenFile())
	}
	return f.Forgotten, nil
}
