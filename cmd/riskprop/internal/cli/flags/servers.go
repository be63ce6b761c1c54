package flags

import (
	"cmp"
	"encoding/pem"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"riskprop/party/client"
	"riskprop/party/config"
)

// ServerAddresses validates and returns the --server addresses. If there are none, it uses the
// addresses in env with their credentials removed, or else a local server. As in other NATS
// clients, env.TLS or a single tls:// address enables TLS for every nats:// address.
func ServerAddresses(given []string, env config.Environment, allowNonTLS bool) ([]string, error) {
	source, list := "--server", strings.Join(given, ",")
	if given == nil {
		source, list = env.URLSource, cmp.Or(env.URL, "nats://127.0.0.1:4222")
	}
	urls, err := config.ParseServerURLs(list)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	secure := env.TLS || slices.ContainsFunc(urls, func(u *url.URL) bool { return u.Scheme == "tls" })
	var addresses []string
	for _, address := range urls {
		if address.User != nil && given != nil {
			return nil, errors.New("--server contains credentials, which other users of this machine can see: " +
				"use NATS_USER and NATS_PASSWORD, or NATS_TOKEN")
		}
		address.User = nil
		if secure && address.Scheme == "nats" {
			address.Scheme = "tls"
		}
		if err := config.CheckServer(address.String(), allowNonTLS); err != nil {
			return nil, fmt.Errorf("%s: %w", source, err)
		}
		addresses = append(addresses, address.String())
	}
	return addresses, nil
}

// ReadCertificates returns the PEM certificates in a CA file, omitting other blocks such as private
// keys.
func ReadCertificates(file string) (certificates []byte, err error) {
	data, err := client.ReadRoots(file)
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			certificates = append(certificates, pem.EncodeToMemory(block)...)
		}
	}
	return certificates, err
}
