package trial

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
)

func operatorFile(dir string) string { return filepath.Join(dir, operatorName, configFile) }

func isTrial(p *config.Party) bool {
	return p.SharedAccount && p.Invitation == nil && strings.HasPrefix(p.Log, logPrefix)
}

// IsName reports whether trial, the argument of --teardown, is a log name rather than a folder.
func IsName(trial string) bool {
	_, err := os.Stat(operatorFile(trial))
	return err != nil && jet.IsTrialName(trial)
}

// Teardown deletes a trial's log, but keeps its folder and reports. trial is either the folder or
// the log's name; servers is used only with a name.
func Teardown(ctx context.Context, u *ui.UI, trial string, servers Servers) error {
	if !IsName(trial) {
		return teardownFolder(ctx, u, trial)
	}
	p, err := servers.operatorConfig(u, trial)
	if err != nil {
		return err
	}
	o, err := connectWithoutFolder(ctx, *p)
	if err != nil {
		return err
	}
	defer o.connection.Close()
	return o.deleteLog(ctx, u, nil, "")
}

func teardownFolder(ctx context.Context, u *ui.UI, dir string) error {
	c, err := client.Load(ctx, operatorFile(dir), u.Hooks(zerolog.Nop()))
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%v: specify the folder created by riskprop demo --setup, or the trial's log name, "+
			"such as TRIAL-ZWALBR (see nats stream ls)", err)
	}
	if err != nil {
		return err
	}
	defer c.Wipe()
	if !isTrial(c.Config) {
		return fmt.Errorf("%s was not created by riskprop demo --setup: "+
			"to delete a consortium's logs, see docs/retention.md",
			operatorFile(dir))
	}
	o, err := connect(ctx, *c.Config, c.Identity)
	if err != nil {
		return err
	}
	defer o.connection.Close()
	return o.deleteLog(ctx, u, client.Owner(c.Consortium), " The folder "+dir+" and its reports were kept.")
}

// deleteLog deletes the log and prints a confirmation with remark appended. owner identifies the
// log's consortium, and is nil if that is unknown.
func (o *operator) deleteLog(ctx context.Context, u *ui.UI, owner *jet.Owner, remark string) error {
	log := o.party.Log
	size, err := jet.DeleteTrial(ctx, o.connection, jet.LogConfig{Name: log, Owner: owner}, sessionName)
	switch {
	case err == nil:
		u.Say("Deleted the log %s (%s).%s", log, human.Size(size), remark)
	case errors.Is(err, bus.ErrNone):
		u.Say("Nothing to delete: this NATS account on %s has no log %s.",
			o.connection.ConnectedUrl(), log)
	default:
		return fmt.Errorf("delete the log %s: %w", log, err)
	}
	return u.Report(struct {
		Log     string `json:"log"`
		Deleted bool   `json:"deleted"`
	}{log, err == nil})
}
