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

// ServerAddresses returns the addresses given with --server, or else those of env without their
// logins. As in other NATS clients, env.TLS or one tls:// address turns on TLS for all.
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

// ReadCertificates returns the certificates of a CA's file, without any private key beside them.
func ReadCertificates(file string) (certificates []byte, err error) {
	data, err := client.ReadRoots(file)
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			certificates = append(certificates, pem.EncodeToMemory(block)...)
		}
	}
	return certificates, err
}
