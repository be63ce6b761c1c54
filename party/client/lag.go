package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/human"
	"riskprop/schema"
)

// AnySession makes CheckLag cover the whole log.
const AnySession = "*"

// A head missing from the common stream is rechecked up to lagChecks times, lagPause apart.
const (
	lagChecks = 6
	lagPause  = 500 * time.Millisecond
)

// ErrLagging means that readers do not see every head that the members have signed.
var ErrLagging = errors.New("this view of the log may be incomplete")

// CheckLag verifies that each member's last signed head in each of the given sessions has reached
// the common stream, which merges all members' heads. It warns about missing heads, and returns an
// error wrapping ErrLagging unless all their senders are listed in ignore.
func (c *Client) CheckLag(ctx context.Context, log *jet.Log, ignore []string, sessions ...string) error {
	var lagging []string
	for _, session := range sessions {
		v, err := readView(ctx, log, session)
		if err != nil {
			return err
		}
		for _, name := range c.roster().Names() {
			ignored := slices.Contains(ignore, name)
			lags, err := v.lags(ctx, c, name, !ignored)
			if err != nil {
				return err
			}
			if lags && !ignored && !slices.Contains(lagging, name) {
				lagging = append(lagging, name)
			}
		}
	}
	if len(lagging) > 0 {
		return fmt.Errorf("%w: ask the operator to run riskprop log watch and log check, "+
			"or accept it with --ignore-lag %s",
			ErrLagging, strings.Join(lagging, ","))
	}
	return nil
}

// Lags reports whether the log's common stream may be missing the last signed head of any of the
// given members, and warns if so.
func (c *Client) Lags(ctx context.Context, log *jet.Log, members []string) (bool, error) {
	v, err := readView(ctx, log, AnySession)
	if err != nil {
		return false, err
	}
	for _, name := range members {
		if lags, err := v.lags(ctx, c, name, true); err != nil || lags {
			return lags, err
		}
	}
	return false, nil
}

// hasLeft reports whether a bank is not a member under the latest edition of the invitation.
func (c *Client) hasLeft(name string) bool {
	v := c.Config.Invitation
	return v != nil && !slices.Contains(v.Consortium().Roster().Names(), name)
}

// view records which heads of a session have reached the common stream, and who sent them.
type view struct {
	log            *jet.Log
	session        string
	heads, senders map[string]bool
}

func readView(ctx context.Context, log *jet.Log, session string) (*view, error) {
	v := &view{log: log, session: session, heads: make(map[string]bool), senders: make(map[string]bool)}
	return v, v.update(ctx)
}

func (v *view) update(ctx context.Context) error {
	return bus.ReadAll(ctx, v.log, 0, "risk."+v.session+".*.*.all.*.head", func(r bus.Record) error {
		v.heads[r.Subject] = true
		v.senders[strings.Split(r.Subject, ".")[5]] = true
		return nil
	})
}

// lags reports whether v may be missing heads from the named member, and emits a warning with the
// reason. If wait is set, it first waits briefly for the member's last head, provided that its
// signature is valid.
func (v *view) lags(ctx context.Context, c *Client, name string, wait bool) (bool, error) {
	subject, data, err := v.log.LastHead(ctx, name, v.session)
	switch {
	case ctx.Err() != nil:
		return false, context.Cause(ctx)
	case errors.Is(err, bus.ErrNone):
		return false, nil
	case err != nil && len(v.heads) == 0 && c.hasLeft(name): // newer logs have no stream for a former member
		return false, nil
	case err != nil:
		c.Notify(Warning, "cannot verify that the log delivers all heads of %s: %v", name, err)
		// Report a lag only if the member is known to have sent heads, since a new member has no
		// stream until "riskprop log create" is run.
		return v.senders[name], nil
	}
	if v.heads[subject] {
		return false, nil
	}
	// The subject comes from a header, so the member may have stored the head under another one.
	if _, err := v.log.Get(bus.Speculative(ctx), subject); errors.Is(err, bus.ErrNone) {
		return false, nil
	}
	_, verifyErr := schema.Open(subject, data, c.roster())
	for i := 0; wait && verifyErr == nil && i < lagChecks && !v.heads[subject]; i++ {
		select {
		case <-time.After(lagPause):
		case <-ctx.Done():
			return false, context.Cause(ctx)
		}
		if err := v.update(ctx); err != nil {
			return false, err
		}
	}
	if v.heads[subject] {
		return false, nil
	}
	c.Notify(Warning, "%s has written %s, but it is missing from the common stream", name, human.Printable(subject))
	return verifyErr == nil, nil
}
