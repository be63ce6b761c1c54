package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"riskprop/bus/linktest"
)

// operator is the name of the party that creates the log.
const operator = "operator"

// writeFiles creates the identities, the consortium file, and the server and operator
// configurations.
func (c *Cluster) writeFiles(ctx context.Context) error {
	consortium := []string{"consortium"}
	for _, name := range append([]string{operator}, c.Banks...) {
		role := "member"
		if name == operator {
			role = operator
		}
		if _, err := c.Run(ctx, "init", name, "--role", role, "--dir", c.Home(name)); err != nil {
			return err
		}
		consortium = append(consortium, c.Home(name, name+".pub.yaml"))
	}
	text, err := c.Run(ctx, consortium...)
	if err != nil {
		return err
	}
	if err := os.WriteFile(c.Path("consortium.yaml"), []byte(text), 0o600); err != nil {
		return err
	}
	port, err := linktest.FreePorts(2 * c.ServerCount)
	if err != nil {
		return err
	}
	for i := range c.ServerCount {
		c.Addresses = append(c.Addresses, fmt.Sprintf("tls://127.0.0.1:%d", port+i))
	}
	_, err = c.Run(ctx, "server-config", "--consortium", c.Path("consortium.yaml"), "--out", c.Path("nats"), "--dev-ca",
		"--servers", strconv.Itoa(c.ServerCount),
		"--port", strconv.Itoa(port), "--route-port", strconv.Itoa(port+c.ServerCount),
		"--monitor-port", "0")
	if err != nil {
		return err
	}
	if c.Network != nil {
		if err := errors.Join(c.divertBanks(), c.divertRoutes(port+c.ServerCount)); err != nil {
			return err
		}
	}
	return c.configure("nats", operator, "")
}

// divertBanks routes the banks' connections through c.Network.
func (c *Cluster) divertBanks() error {
	c.via = make(map[string][]string)
	for _, bank := range c.Banks {
		for i, url := range c.Addresses {
			address, err := c.Network.Via(bank, ServerName(i), strings.TrimPrefix(url, "tls://"))
			if err != nil {
				return err
			}
			c.via[bank] = append(c.via[bank], "tls://"+address)
		}
	}
	return nil
}

// divertRoutes routes connections between servers through c.Network. Each server advertises an
// unresponsive address, so that the other servers cannot learn its real address and bypass the
// proxy.
func (c *Cluster) divertRoutes(firstPort int) error {
	for i := range c.ServerCount {
		path := c.Path("nats", ServerName(i)+".conf")
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for j := range c.ServerCount {
			direct := fmt.Sprintf("127.0.0.1:%d", firstPort+j)
			prefix, diverted := `advertise: "`, c.Network.Blackhole()
			if j != i {
				prefix = "@"
				if diverted, err = c.Network.Via(ServerName(i), ServerName(j), direct); err != nil {
					return err
				}
			}
			if !bytes.Contains(text, []byte(prefix+direct)) {
				return fmt.Errorf("%s is missing %s%s", path, prefix, direct)
			}
			text = bytes.ReplaceAll(text, []byte(prefix+direct), []byte(prefix+diverted))
		}
		if err := os.WriteFile(path, text, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// configure writes a party's configuration to folder/name.yaml, with extraYAML appended.
func (c *Cluster) configure(folder, name, extraYAML string) error {
	servers, diverted := c.via[name]
	if !diverted {
		servers = c.Addresses
	}
	text := fmt.Sprintf("version: 1\nname: %[1]s\nidentity: ../identities/%[1]s/identity.yaml\n"+
		"consortium: ../consortium.yaml\nca: ../nats/ca.pem\nservers: [%[2]s]\n%[3]s",
		name, strings.Join(servers, ", "), extraYAML)
	return os.WriteFile(c.Path(folder, name+".yaml"), []byte(text), 0o600)
}
