// Package setup does what a consortium does once, before its first session: it makes identities,
// invitations, the consortium's file and the servers' configuration.
package setup

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
)

// ConsortiumOptions are those of the command consortium.
type ConsortiumOptions struct {
	Files       []string `arg:"" name:"file" help:"Public files of all parties, as riskprop init wrote them: 3 to 31 members, one operator, and at most one auditor."`
	Threshold   *int     `placeholder:"T" help:"So many members together cannot decrypt, any one more can (default: as many as possible, just below half of them)."`
	Fingerprint bool     `help:"Print the fingerprint of a consortium's file, which is then the only file, and nothing else."`
	ui.Format
}

// Validate returns an error for options that do not go together.
func (c *ConsortiumOptions) Validate() error {
	switch {
	case c.Fingerprint && (len(c.Files) != 1 || c.Threshold != nil):
		return errors.New("--fingerprint takes one file, that of a consortium, and no threshold")
	case c.Threshold != nil && *c.Threshold < 1:
		return fmt.Errorf("--threshold is %d: choose at least 1", *c.Threshold)
	}
	return nil
}

// Run prints the file of a consortium, or its fingerprint.
func (c *ConsortiumOptions) Run(u *ui.UI) error {
	if c.Fingerprint {
		agreed, err := config.Load(c.Files[0], config.ParseConsortium)
		if err != nil {
			return err
		}
		u.Answer("%s", agreed.Fingerprint())
		threshold := agreed.Threshold
		if v := agreed.Invitation; v != nil { // its template may set another
			all := v.Thresholds()
			threshold = all[len(all)-1].Threshold
		}
		return reportConsortium(u, agreed, threshold)
	}
	agreed, err := combine(c.Files, *cmp.Or(c.Threshold, new(0)))
	if err != nil {
		return err
	}
	u.Verbatim(strings.TrimSuffix(string(agreed.Marshal()), "\n"))
	u.Note("fingerprint: %s", agreed.Fingerprint())
	u.Note("every party compares it with the others by telephone (riskprop consortium --fingerprint FILE), " +
		"before it uses the file")
	return reportConsortium(u, agreed, agreed.Threshold)
}

func reportConsortium(u *ui.UI, c *config.Consortium, threshold int) error {
	return u.Report(map[string]any{
		"fingerprint": c.Fingerprint(),
		"threshold":   threshold,
		"members":     c.Roster().Names(),
		"yaml":        string(c.Marshal()),
	})
}

// combine makes a consortium of the public files, one for each party.
func combine(paths []string, threshold int) (*config.Consortium, error) {
	var all []config.Public
	files := map[string]string{}
	for _, file := range paths {
		public, err := config.Load(file, config.ParsePublic)
		if err != nil {
			return nil, err
		}
		if first, twice := files[public.Name]; twice {
			return nil, fmt.Errorf(
				"%s and %s are both for %s: leave one out, or let one of the two parties choose another name",
				first, file, public.Name)
		}
		files[public.Name] = file
		all = append(all, public)
	}
	return config.NewConsortium(all, threshold)
}
