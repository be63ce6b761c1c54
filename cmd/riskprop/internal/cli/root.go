package cli

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"

	"github.com/alecthomas/kong"
	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/owner"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
)

// warnOfRoot warns if root is about to write in another user's folder.
func warnOfRoot(u *ui.UI, logger zerolog.Logger, c *kong.Context, line *commandLine) {
	if os.Geteuid() != 0 {
		return
	}
	o := owner.Of(writtenPaths(c, line)...)
	if o == nil {
		return
	}
	repair := o.Repair(0)
	if info, err := os.Stat(o.Folders[0]); err == nil && info.Mode()&fs.ModeSetgid != 0 {
		_, gid := owner.IDs(info) // new files inherit this group
		repair += " && " + o.Repair(gid)
	}
	if flag := flags.Given(c, "json-logs"); flag != nil {
		u.LogWith(logger, ui.LogOptions{JSONLogs: c.FlagValue(flag).(bool)})
	}
	u.Warn("%s belongs to the user %s, who may be unable to read what root writes there: "+
		"run riskprop as that user, with %s riskprop ...; to repair the folder after this command, run %s",
		o.Folders[0], o.Name, o.RunAs(), repair)
}

// writtenPaths returns the paths at or below which the selected command writes a party's files.
func writtenPaths(c *kong.Context, line *commandLine) []string {
	value := func(name string) string {
		for _, flag := range c.Selected().Flags {
			if flag.Name == name {
				return fmt.Sprint(c.FlagValue(flag))
			}
		}
		return ""
	}
	switch command, forget := c.Selected().Path(), line.Forget; command {
	case "monthly", "party", "join", "log retire", "key import": // even a dry run creates folders
		return partyPaths(value("config"))
	case "invite":
		if !line.Invite.DryRun {
			return partyPaths(value("config"))
		}
	case "forget":
		if forget.Yes || len(forget.Hold)+len(forget.Lift) > 0 {
			return partyPaths(value("config"))
		}
	case "report":
		if folder := cmp.Or(value("out"), value("scores")); folder != "" {
			return []string{folder}
		}
		return partyPaths(value("config"))
	case "init":
		return []string{cmp.Or(value("dir"), string(line.Init.Name))}
	case "audit export", "audit grant":
		return []string{value("file")}
	case "demo", "plain", "gen": // their output belongs to no party
	default:
		return []string{value("out"), value("html"), value("save-model"), value("save-experience")}
	}
	return nil
}

// partyPaths returns the folders of the party with the configuration file.
func partyPaths(file string) []string {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return nil
	}
	p, _ := config.Load(file, config.ParseParty) // the command reports any error
	return owner.Paths(file, p)
}
