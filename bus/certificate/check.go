// Package certificate validates servers' TLS certificates. It also generates certificates where no
// external CA is needed: for connections between a consortium's servers, and for development.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package certificate

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"
)

// soon is how long before a certificate's expiry [Use.Check] starts warning that it must be
// renewed.
const soon = 14 * 24 * time.Hour

// ErrUseless means that a server cannot use its certificate.
var ErrUseless = errors.New("unusable certificate")

// Use describes the intended use of a certificate.
type Use struct {
	Hosts []string       // server names or addresses; if any are given, the certificate must match one
	Roots *x509.CertPool // CAs that the peer trusts; nil if unknown
	Route bool           // whether the certificate is also a client certificate for server-to-server links
}

// Check returns an error wrapping ErrUseless if c is unsuitable for u. It returns warnings if c
// expires soon or might not be trusted by every peer. Both errors and warnings suggest a remedy.
func (u Use) Check(c tls.Certificate, now time.Time) (warnings []string, err error) {
	leaf := c.Leaf
	if err := u.checkLeaf(leaf, now); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUseless, err)
	}
	intermediates := x509.NewCertPool()
	for _, der := range c.Certificate[1:] {
		if intermediate, err := x509.ParseCertificate(der); err == nil {
			intermediates.AddCert(intermediate)
		}
	}
	_, err = leaf.Verify(x509.VerifyOptions{Roots: u.Roots, Intermediates: intermediates, CurrentTime: now})
	const chain = "append the intermediate certificates to the server's certificate file"
	switch {
	case err != nil && u.Roots != nil:
		return nil, fmt.Errorf("%w: it does not chain to the CA (%w): %s, or specify the CA that issued it",
			ErrUseless, err, chain)
	case err != nil:
		warnings = append(warnings, fmt.Sprintf("it does not chain to a CA that this machine trusts (%v): %s, "+
			"or give all parties the CA's certificate (ca)", err, chain))
	}
	if leaf.NotAfter.Sub(now) < soon {
		warnings = append(warnings,
			fmt.Sprintf("it expires at %s: renew it, then send SIGHUP to the server", date(leaf.NotAfter)))
	}
	return warnings, nil
}

// checkLeaf checks leaf's validity period, host name and key usages, but not its issuer.
func (u Use) checkLeaf(leaf *x509.Certificate, now time.Time) error {
	var wrongName error
	for _, host := range u.Hosts {
		wrongName = leaf.VerifyHostname(host)
		if wrongName == nil {
			break
		}
	}
	switch {
	case now.After(leaf.NotAfter):
		return fmt.Errorf("it expired at %s: renew it", date(leaf.NotAfter))
	case now.Before(leaf.NotBefore):
		return fmt.Errorf("it is not valid until %s: check this machine's clock, or wait", date(leaf.NotBefore))
	case wrongName != nil:
		return fmt.Errorf("%w: get one with the server's name or address (subjectAltName)", wrongName)
	case leaf.KeyUsage != 0 && leaf.KeyUsage&x509.KeyUsageDigitalSignature == 0:
		return errors.New("its key usage does not allow signing, which TLS 1.3 requires: " +
			"get one with the key usage digitalSignature")
	case u.Route && !permits(leaf, x509.ExtKeyUsageClientAuth):
		return errors.New("connections between servers require the extended key usage clientAuth: " +
			"run riskprop server-config again to generate suitable certificates")
	case !permits(leaf, x509.ExtKeyUsageServerAuth):
		return errors.New("it is not a server certificate: get one with the extended key usage serverAuth")
	}
	return nil
}

// permits reports whether c allows the given extended key usage. A certificate that lists none
// allows all.
func permits(c *x509.Certificate, use x509.ExtKeyUsage) bool {
	return len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) == 0 ||
		slices.Contains(c.ExtKeyUsage, use) || slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
}

func date(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }
