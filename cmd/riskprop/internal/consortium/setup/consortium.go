// Package setup implements the commands that create and update a consortium's identities,
// invitations, consortium file and server configuration.
package setup

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
)

// ConsortiumOptions holds the options of the consortium command.
type ConsortiumOptions struct {
	Files       []string `arg:"" name:"file" help:"Public files of all parties, as riskprop init wrote them: 3 to 31 members, one operator, and at most one auditor."`
	Threshold   *int     `placeholder:"T" help:"Any T+1 members can decrypt together, and T that follow the protocol cannot (default: the maximum, just under half the members)."`
	Fingerprint bool     `help:"Print only the fingerprint of the given consortium file."`
	ui.Format
}

// Validate rejects invalid or conflicting options.
func (c *ConsortiumOptions) Validate() error {
	switch {
	case c.Fingerprint && (len(c.Files) != 1 || c.Threshold != nil):
		return errors.New("--fingerprint takes exactly one consortium file and no --threshold")
	case c.Threshold != nil && *c.Threshold < 1:
		return fmt.Errorf("--threshold must be at least 1, got %d", *c.Threshold)
	}
	return nil
}

// Run prints a new consortium file or, with --fingerprint, the fingerprint of an existing one.
func (c *ConsortiumOptions) Run(u *ui.UI) error {
	if c.Fingerprint {
		agreed, err := config.Load(c.Files[0], config.ParseConsortium)
		if err != nil {
			return err
		}
		u.Answer("%s", agreed.Fingerprint())
		threshold := agreed.Threshold
		if v := agreed.Invitation; v != nil { // an invitation's session template may override agreed.Threshold
			all := v.Thresholds()
			threshold = all[len(all)-1].Threshold
		}
		return reportConsortium(u, agreed, threshold)
	}
	agreed, err := combinePublicFiles(c.Files, *cmp.Or(c.Threshold, new(0)))
	if err != nil {
		return err
	}
	u.Verbatim(strings.TrimSuffix(string(agreed.Marshal()), "\n"))
	warnOfSimilarNames(u, agreed.Roster().Names())
	u.Note("consortium fingerprint: %s", agreed.Fingerprint())
	u.Note("before using the file, " +
		"all parties must compare this fingerprint by telephone (riskprop consortium --fingerprint FILE)")
	return reportConsortium(u, agreed, agreed.Threshold)
}

// warnOfSimilarNames warns of members whose names differ only in case.
func warnOfSimilarNames(u *ui.UI, members []string) {
	for i, name := range members {
		for _, other := range members[:i] {
			if strings.EqualFold(name, other) {
				u.Warn("the member names %s and %s differ only in case: check that they are two different banks",
					other, name)
			}
		}
	}
}

func reportConsortium(u *ui.UI, c *config.Consortium, threshold int) error {
	return u.Report(map[string]any{
		"fingerprint": c.Fingerprint(),
		"threshold":   threshold,
		"members":     c.Roster().Names(),
		"yaml":        string(c.Marshal()),
	})
}

// combinePublicFiles builds a consortium from the public files at paths, one per party.
func combinePublicFiles(paths []string, threshold int) (*config.Consortium, error) {
	var all []config.Public
	files := map[string]string{}
	for _, file := range paths {
		public, err := config.Load(file, config.ParsePublic)
		if err != nil {
			return nil, err
		}
		if first, twice := files[public.Name]; twice {
			return nil, fmt.Errorf(
				"%s and %s are both for %s: omit one, or have one of the two parties choose another name",
				first, file, public.Name)
		}
		files[public.Name] = file
		all = append(all, public)
	}
	return config.NewConsortium(all, threshold)
}
