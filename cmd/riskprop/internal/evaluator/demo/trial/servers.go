package trial

import (
	"cmp"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"

	"riskprop/party/client"
	"riskprop/party/config"
)

// Servers has the flags that say where a trial's log is.
type Servers struct {
	Server      []string `placeholder:"URL" help:"With --setup: the NATS servers (default: NATS_URL, or else nats://127.0.0.1:4222). A login comes from NATS_USER and NATS_PASSWORD, NATS_TOKEN, NATS_NKEY or NATS_CREDS."`
	CA          string   `name:"ca" placeholder:"FILE" help:"With --setup: the servers' CA (default: NATS_CA, or else the system's)."`
	AllowNonTLS bool     `name:"allow-non-tls" help:"With --setup: accept nats:// for another machine, on a private network."`
}

// Given reports whether any of the flags is set.
func (s Servers) Given() bool { return s.Server != nil || s.CA != "" || s.AllowNonTLS }

func (s Servers) ca() string { return cmp.Or(s.CA, os.Getenv("NATS_CA")) }

// addresses returns those of the servers, without any login that NATS_URL has.
func (s Servers) addresses() ([]string, error) {
	source, list := "--server", strings.Join(s.Server, ",")
	if s.Server == nil {
		source, list = "NATS_URL", cmp.Or(os.Getenv("NATS_URL"), "nats://127.0.0.1:4222")
	}
	urls, err := config.ParseServerURLs(list)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	var addresses []string
	for _, address := range urls {
		if address.User != nil && s.Server != nil {
			return nil, errors.New("--server has a login, which other users of this machine can see: " +
				"move it to NATS_USER and NATS_PASSWORD, or to NATS_TOKEN")
		}
		address.User = nil
		if err := config.CheckServer(address.String(), s.AllowNonTLS); err != nil {
			return nil, fmt.Errorf("%s: %w", source, err)
		}
		addresses = append(addresses, address.String())
	}
	return addresses, nil
}

// readCertificates returns the certificates of a CA's file, without any private key beside them.
func readCertificates(file string) (certificates []byte, err error) {
	data, err := client.ReadRoots(file)
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			certificates = append(certificates, pem.EncodeToMemory(block)...)
		}
	}
	return certificates, err
}
