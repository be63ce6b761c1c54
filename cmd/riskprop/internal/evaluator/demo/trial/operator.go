package trial

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/engine/logspec"
	"riskprop/party/client"
	"riskprop/party/config"
)

// patience is how long to wait for a server that is starting.
const patience = 5 * time.Second

// operator is a trial's operator, connected to the servers.
type operator struct {
	party      *config.Party
	consortium *config.Consortium
	connection *jet.Conn
	login      string // where its login comes from, or empty
	close      func()
}

// connect connects as the operator of the trial in a folder. It refuses any other consortium.
func connect(ctx context.Context, u *ui.UI, dir string) (*operator, error) {
	file := filepath.Join(dir, operatorName, configFile)
	c, err := client.Load(ctx, file, u.Hooks(zerolog.Nop()))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%v: name the folder that riskprop demo --setup has written", err)
	}
	if err != nil {
		return nil, err
	}
	o := &operator{party: c.Config, consortium: c.Consortium}
	if p := o.party; !p.SharedAccount || p.Invitation != nil || !strings.HasPrefix(p.Log, logPrefix) {
		c.Wipe()
		return nil, fmt.Errorf("%s is not from riskprop demo --setup: to delete a consortium's logs, see "+
			"docs/retention.md", file)
	}
	credentials, err := client.Credentials(c.Config, c.Identity)
	if err == nil {
		o.connection, err = logspec.Dial(ctx, c.Config.Servers, credentials, patience, zerolog.Nop())
	}
	if errors.Is(err, jet.ErrUnreachable) {
		err = fmt.Errorf("%w; to start one on this machine, run nats-server -js or riskprop server", err)
	}
	if errors.Is(err, jet.ErrCertificate) && o.party.CA == "" {
		err = fmt.Errorf("%w; no CA is configured: name a private one with --ca or NATS_CA", err)
	}
	if err != nil {
		c.Wipe()
		return nil, err
	}
	o.login = credentials.Source
	o.close = func() {
		o.connection.Close()
		c.Wipe()
	}
	return o, nil
}
