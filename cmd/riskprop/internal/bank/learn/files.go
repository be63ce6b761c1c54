package learn

import (
	"fmt"
	"maps"
	"slices"

	"riskprop/party/bank/learn"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// Size limits for model and experience files, in bytes.
const (
	maxModel      = 8 << 20
	maxExperience = 64 << 10
)

// readStored loads the files named by --model and --experience.
func (j *job) readStored(bank string) (err error) {
	for _, path := range j.Experience {
		x, err := load(path, maxExperience, learn.ParseExperience)
		if err != nil {
			return err
		}
		j.experience = append(j.experience, x)
	}
	if j.Model == "" {
		return nil
	}
	if j.stored, err = load(j.Model, maxModel, learn.ParseModel); err != nil {
		return err
	}
	j.TrainOn = slices.AppendSeq(j.TrainOn, maps.Keys(j.stored.Trained))
	if config.CheckPrivate(j.Model) != nil {
		j.Warn("other users have access to %s, which discloses who is reported: run chmod 600 on it", j.Model)
	}
	if j.stored.Bank != bank {
		j.Warn("%s was trained for bank %s, not %s", j.Model, ledger.Quote(j.stored.Bank), bank)
	}
	return nil
}

// load reads and parses a file of at most limit bytes.
func load[T any](path string, limit int, parse func(ledger.File) (*T, error)) (*T, error) {
	data, err := config.ReadFile(path, limit)
	if err != nil {
		return nil, fmt.Errorf("%w: --model takes a file from --save-model, "+
			"and --experience one from --save-experience", err)
	}
	return parse(ledger.File{Name: path, Data: data})
}
