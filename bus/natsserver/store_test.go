package natsserver_test

import (
	"errors"
	"fmt"
	"testing"

	stock "github.com/nats-io/nats-server/v2/server"
	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/natsserver"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

// StartFile rejects a single server's store in a cluster, and vice versa. The store must remain
// usable with its original configuration.
func TestStoreOfAnotherTopology(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	for from, to := range map[int]int{1: 3, 3: 1} {
		t.Run(fmt.Sprint(from, " to ", to), func(t *testing.T) {
			old, next := servertest.New(t, from, false, "alice"), servertest.New(t, to, false, "alice")
			old.StartAll(t)
			if err := old.Open(t, "alice").Append(t.Context(), slot("alice", 1), []byte("x")); err != nil {
				t.Fatal(err)
			}
			i := leader(t, old)
			old.Servers[i].Shutdown()
			next.Config.Servers[0].StoreDir = old.Config.Servers[i].StoreDir
			server, err := natsserver.StartFile(next.Write(t, 0), zerolog.Nop())
			if err == nil {
				server.Shutdown()
			}
			if !errors.Is(err, natsserver.ErrConfig) {
				t.Fatalf("StartFile = %v", err)
			}
			old.Start(t, i)
			if err := old.Open(t, "alice").Append(t.Context(), slot("alice", 1), []byte("y")); !errors.Is(err, bus.ErrTaken) {
				t.Errorf("the record is gone: Append = %v", err)
			}
		})
	}
}

// StartFile must reject a single server's store in a cluster even if a stock nats-server, which has
// no such check, has already added cluster metadata to it.
func TestSingleServerStoreWithClusterMetadata(t *testing.T) {
	t.Parallel()
	old, next := servertest.New(t, 1, false, "alice"), servertest.New(t, 3, false, "alice")
	old.StartAll(t)
	old.Servers[0].Shutdown()
	next.Config.Servers[0].StoreDir = old.Config.Servers[0].StoreDir
	opts, err := stock.ProcessConfigFile(next.Write(t, 0))
	if err != nil {
		t.Fatal(err)
	}
	opts.NoSigs = true
	unguarded, err := stock.NewServer(opts)
	if err != nil {
		t.Fatal(err)
	}
	unguarded.Start()
	unguarded.Shutdown()
	server, err := natsserver.StartFile(next.Write(t, 0), zerolog.Nop())
	if err == nil {
		server.Shutdown()
	}
	if !errors.Is(err, natsserver.ErrConfig) {
		t.Fatalf("StartFile = %v", err)
	}
	old.Start(t, 0)
	old.Settle(t) // fails if the streams were lost
}
