package jet_test

import (
	"crypto/tls"
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"riskprop/bus/certificate"
	"riskprop/bus/jet"
	"riskprop/bus/linktest"
)

// A party configured with one server fails over to an advertised one only if discovery is enabled
// and that server meets the same TLS requirements.
func TestDiscovery(t *testing.T) {
	t.Parallel()
	ca, pairs, err := certificate.Development([]string{"localhost", "other.example"}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	var configs []*tls.Config
	for _, pair := range pairs {
		loaded, err := tls.X509KeyPair(pair.Cert, pair.Key)
		if err != nil {
			t.Fatal(err)
		}
		configs = append(configs, &tls.Config{Certificates: []tls.Certificate{loaded}})
	}
	named, misnamed := configs[0], configs[1]
	for name, c := range map[string]struct {
		tls    [2]*tls.Config
		host   string // host advertised by the second server
		first  bool   // the TLS handshake precedes the server's greeting
		fixed  bool   // server discovery is disabled
		follow bool   // the client is expected to fail over
	}{
		"on this machine":          {host: "127.0.0.1", follow: true},
		"a fixed list":             {host: "127.0.0.1", fixed: true},
		"elsewhere without TLS":    {host: "0.0.0.0"},
		"the same name":            {tls: [2]*tls.Config{named, named}, host: "127.0.0.1", follow: true},
		"the same name, TLS first": {tls: [2]*tls.Config{named, named}, host: "127.0.0.1", first: true, follow: true},
		"another name":             {tls: [2]*tls.Config{named, misnamed}, host: "127.0.0.1"},
		"another name, TLS first":  {tls: [2]*tls.Config{named, misnamed}, host: "127.0.0.1", first: true},
		"a downgrade":              {tls: [2]*tls.Config{named, nil}, host: "127.0.0.1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			port, err := linktest.FreePorts(4)
			if err != nil {
				t.Fatal(err)
			}
			var servers []*server.Server
			for i, host := range []string{"localhost", c.host} {
				s, err := server.NewServer(&server.Options{
					Host: "127.0.0.1", Port: port + i, ClientAdvertise: fmt.Sprint(host, ":", port+i), NoSigs: true,
					TLSConfig: c.tls[i], TLSTimeout: 20, TLSHandshakeFirst: c.first,
					Cluster: server.ClusterOpts{Name: "c", Host: "127.0.0.1", Port: port + 2 + i},
					Routes:  server.RoutesFromStr(fmt.Sprint("nats://127.0.0.1:", port+2)),
				})
				if err != nil {
					t.Fatal(err)
				}
				s.Start()
				t.Cleanup(s.Shutdown)
				servers = append(servers, s)
			}
			waitUntil(t, func() bool { return servers[0].NumRoutes() > 0 })
			address := fmt.Sprint("nats://localhost:", port)
			if c.tls[0] != nil {
				address = fmt.Sprint("tls://localhost:", port)
			}
			nc, err := jet.Dial(t.Context(), []string{address}, jet.Credentials{Name: "a", SharedAccount: true,
				Discover: !c.fixed, CA: func() ([]byte, error) { return ca, nil }})
			if err != nil {
				t.Fatal(err)
			}
			defer nc.Close()
			waitUntil(t, func() bool { return c.fixed || len(nc.DiscoveredServers()) > 0 })
			servers[0].Shutdown()
			moved := func() bool { return nc.ConnectedServerId() == servers[1].ID() }
			if c.follow {
				waitUntil(t, moved)
				return
			}
			time.Sleep(2 * time.Second) // long enough for several reconnect attempts
			if moved() {
				t.Error("the party has connected to the advertised server")
			}
		})
	}
}
