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

// A store is refused under a different number of servers, and keeps working under its own.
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

// A brief start in a cluster, by a server without the guard, leaves cluster metadata in a single
// server's store. It is still refused.
func TestSingleStoreOnceInACluster(t *testing.T) {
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
	old.Settle(t) // fails without the streams
}
