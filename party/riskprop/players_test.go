package riskprop_test

import (
	"context"
	"math"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"golang.org/x/sync/errgroup"

	"riskprop/bus/linktest"
	"riskprop/bus/natsserver"
	"riskprop/party/config"
	"riskprop/party/node"
	"riskprop/party/riskprop"
)

var playerNames = []string{"alice", "bob", "charlie"}

// players is a test consortium that uses the library API with caller-supplied NATS connections.
type players struct {
	*testing.T
	dir        string
	consortium *config.Consortium
	parameters riskprop.Parameters
	conns      map[string]*nats.Conn
	server     *natsserver.Server
	port       int
}

// newPlayers creates the identities and the consortium file.
func newPlayers(t *testing.T) *players {
	s := &players{T: t, dir: t.TempDir(), conns: make(map[string]*nats.Conn),
		parameters: riskprop.Parameters{KeyBits: 256, Delta: []float64{0.5, 0.5}}}
	publics := []config.Public{must(config.CreateIdentity(s.path("op/identity.yaml"), "op", config.Operator, nil))}
	for _, name := range playerNames {
		publics = append(publics, must(config.CreateIdentity(s.path(name+"/identity.yaml"), name, config.Member, nil)))
	}
	s.consortium = must(config.NewConsortium(publics, 0))
	check(os.WriteFile(s.path("consortium.yaml"), s.consortium.Marshal(), 0o600))
	return s
}

// startPlayers is like newPlayers, but also starts a server without authentication, connects each
// player and creates the log.
func startPlayers(t *testing.T, options ...nats.Option) *players {
	s := newPlayers(t)
	s.port = must(linktest.FreePorts(1))
	s.startServer()
	for _, name := range playerNames {
		s.conns[name] = s.connect(s.server.URL(), options...)
	}
	check(riskprop.CreateLog(t.Context(), s.conns["alice"], s.consortium, "", 0))
	return s
}

func (s *players) path(name string) string { return filepath.Join(s.dir, name) }

func (s *players) startServer() {
	s.server = must(natsserver.Start(natsserver.Config{Name: "test", StoreDir: s.path("store"), Port: s.port}))
	s.Cleanup(s.server.Shutdown)
}

func (s *players) connect(url string, options ...nats.Option) *nats.Conn {
	nc := must(nats.Connect(url, options...))
	s.Cleanup(nc.Close)
	return nc
}

// party returns the named player's Party. In the test data, alice pays bob, who pays charlie.
func (s *players) party(name, session string) *riskprop.Party {
	ab := riskprop.Payment{FromBank: "alice", From: "x", ToBank: "bob", To: "x", Amount: 9000}
	bc := riskprop.Payment{FromBank: "bob", From: "x", ToBank: "charlie", To: "x", Amount: 8800}
	data := map[string]riskprop.Records{
		"alice":   {Accounts: []riskprop.Account{{ID: "x", Score: 0.8}}, Payments: []riskprop.Payment{ab}},
		"bob":     {Accounts: []riskprop.Account{{ID: "x"}}, Payments: []riskprop.Payment{ab, bc}},
		"charlie": {Accounts: []riskprop.Account{{ID: "x"}}, Payments: []riskprop.Payment{bc}},
	}
	return &riskprop.Party{
		Conn: s.conns[name], Data: data[name], Session: must(s.parameters.Session(session, 1)),
		Config: &config.Party{
			Name: name, Identity: s.path(name + "/identity.yaml"), Consortium: s.path("consortium.yaml"),
			SharedAccount: true,
		},
	}
}

// context returns a context with a timeout, in case a run hangs.
func (s *players) context() context.Context {
	ctx, cancel := context.WithTimeout(s.Context(), 9*time.Minute)
	s.Cleanup(cancel)
	return ctx
}

// try runs all players after applying changes to each, and returns the first error.
func (s *players) try(session string, changes ...func(*riskprop.Party)) ([]*riskprop.Outcome, error) {
	outcomes := make([]*riskprop.Outcome, len(playerNames))
	group, ctx := errgroup.WithContext(s.context())
	for i, name := range playerNames {
		p := s.party(name, session)
		for _, change := range changes {
			change(p)
		}
		group.Go(func() (err error) {
			outcomes[i], err = p.Run(ctx)
			return err
		})
	}
	return outcomes, group.Wait()
}

// run is like try, but fails the test on an error or a wrong score. It returns alice's outcome.
func (s *players) run(session string, changes ...func(*riskprop.Party)) *riskprop.Outcome {
	s.Helper()
	outcomes, err := s.try(session, changes...)
	if err != nil {
		s.Fatal(err)
	}
	for i, want := range []float64{0.8, 0.6, 0.2} {
		if got := outcomes[i].Result.Accounts[0].Final; !(math.Abs(got-want) < 1e-8) {
			s.Errorf("%s has the score %v, want %v", playerNames[i], got, want)
		}
	}
	return outcomes[0]
}

// inRound returns a Party modifier that makes alice call f at the start of round, before she writes
// any of its records.
func inRound(round int, f func()) func(*riskprop.Party) {
	return func(p *riskprop.Party) {
		p.Trace.Observe = func(e node.Event) {
			if p.Config.Name == "alice" && e.Kind == node.Began && e.Round == round {
				f()
			}
		}
	}
}
