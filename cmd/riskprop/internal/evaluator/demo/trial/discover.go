package trial

import (
	"cmp"
	"context"
	"net"
	"net/url"
	"slices"
	"sync"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
)

// maxDiscovered limits how many advertised addresses are tried. A configuration allows at most 16
// servers, and already has one.
const maxDiscovered = 15

// addDiscovered adds the cluster's other servers to a configuration that lists only one, so that a
// party can start even while the listed server is down. A server is added if the operator can
// connect to it with the same TLS settings. If none can be added, addDiscovered prints a warning.
func (o *operator) addDiscovered(ctx context.Context, u *ui.UI) {
	if len(o.party.Servers) > 1 || !jet.InCluster(o.connection) {
		return
	}
	addresses := append([]string{o.party.Servers[0]}, o.advertised()...)
	ids, errs := make([]string, len(addresses)), make([]error, len(addresses))
	credentials := o.credentials
	credentials.Discover = false
	var dialing sync.WaitGroup
	for i, address := range addresses {
		dialing.Go(func() {
			var nc *jet.Conn
			if nc, errs[i] = jet.Dial(ctx, []string{address}, credentials); errs[i] == nil {
				ids[i] = nc.ConnectedServerId()
				nc.Close()
			}
		})
	}
	dialing.Wait()
	known := []string{"", ids[0]} // one server can have several addresses
	for i, id := range ids {
		if !slices.Contains(known, id) {
			known = append(known, id)
			o.party.Servers = append(o.party.Servers, addresses[i])
		}
	}
	if len(o.party.Servers) > 1 {
		return
	}
	cause := "the cluster advertises no other server, or uses TLS on a nats-server before 2.12, which hides them"
	if err := cmp.Or(errs...); err != nil {
		cause = err.Error()
	}
	u.Warn("the trial depends on one address, %s: unless it reaches several servers, "+
		"list every server under servers in each config.yaml (%s)", o.party.Servers[0], cause)
}

// advertised returns the addresses that the cluster advertises, with the configured scheme.
func (o *operator) advertised() (addresses []string) {
	configured, err := url.Parse(o.party.Servers[0])
	if err != nil {
		return nil
	}
	onLoopback := configured.Hostname() == "localhost" || net.ParseIP(configured.Hostname()).IsLoopback()
	for _, text := range o.connection.DiscoveredServers() {
		address, err := url.Parse(text)
		if err != nil {
			continue
		}
		address.Scheme = configured.Scheme
		// A server that listens on all interfaces does not advertise its loopback address. If it
		// runs on this machine, reach it through the configured loopback host.
		if onLoopback && isOwnAddress(net.ParseIP(address.Hostname())) {
			address.Host = net.JoinHostPort(configured.Hostname(), address.Port())
		}
		addresses = append(addresses, address.String())
	}
	slices.Sort(addresses)
	addresses = slices.Compact(addresses)
	return addresses[:min(len(addresses), maxDiscovered)]
}

// isOwnAddress reports whether ip belongs to a local network interface.
func isOwnAddress(ip net.IP) bool {
	own, _ := net.InterfaceAddrs() // on error, the address is tried as advertised
	return slices.ContainsFunc(own, func(address net.Addr) bool {
		network, ok := address.(*net.IPNet)
		return ok && network.IP.Equal(ip)
	})
}
