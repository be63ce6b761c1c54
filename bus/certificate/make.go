package certificate

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// Certificate lifetimes, in years. Certificates are backdated by clockSkew to tolerate slow clocks.
const (
	developmentYears = 1
	routeYears       = 30
	clockSkew        = 5 * time.Minute
)

// Pair is a certificate and its private key, both in PEM.
type Pair struct{ Cert, Key []byte }

// Development creates a CA and one server certificate per host. A host is a DNS name or an IP
// address. The certificates are valid for one year from now.
func Development(hosts []string, now time.Time) (ca []byte, pairs []Pair, err error) {
	return issue("riskprop development CA", hosts, now, developmentYears, x509.ExtKeyUsageServerAuth)
}

// Routes returns one PEM file per host for mutual TLS between servers. Each file contains the
// host's certificate, a shared CA certificate and the host's private key. The CA is used only for
// these connections and is the only one trusted on them, so a certificate from another CA cannot be
// used to join as a server. The certificates are valid for 30 years.
func Routes(hosts []string, now time.Time) (files [][]byte, err error) {
	ca, pairs, err := issue("riskprop routes", hosts, now, routeYears,
		x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth)
	for _, p := range pairs {
		files = append(files, slices.Concat(p.Cert, ca, p.Key))
	}
	return files, err
}

// issue creates a CA and one certificate per host, using ECDSA P-256 keys. The CA's private key is
// discarded so that nobody can issue further certificates; renewal requires a new CA.
func issue(
	name string, hosts []string, now time.Time, years int, uses ...x509.ExtKeyUsage,
) (ca []byte, pairs []Pair, err error) {
	root := template(name, now, years)
	root.IsCA = true
	root.BasicConstraintsValid = true
	root.MaxPathLenZero = true
	root.KeyUsage = x509.KeyUsageCertSign
	rootKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("create the CA's key: %w", err)
	}
	if ca, err = sign(root, root, &rootKey.PublicKey, rootKey); err != nil {
		return nil, nil, err
	}
	for _, host := range hosts {
		leaf := template(host, now, years)
		leaf.KeyUsage, leaf.ExtKeyUsage = x509.KeyUsageDigitalSignature, uses
		if address, err := netip.ParseAddr(host); err == nil {
			leaf.IPAddresses = append(leaf.IPAddresses, address.AsSlice())
		} else {
			leaf.DNSNames = []string{host}
		}
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			return nil, nil, fmt.Errorf("create the key of %s: %w", host, err)
		}
		cert, err := sign(leaf, root, &key.PublicKey, rootKey)
		if err != nil {
			return nil, nil, err
		}
		der, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			return nil, nil, fmt.Errorf("encode the key of %s: %w", host, err)
		}
		pairs = append(pairs, Pair{cert, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})})
	}
	return ca, pairs, nil
}

// template returns the fields that all certificates have in common. x509.CreateCertificate chooses
// the serial number.
func template(name string, now time.Time, years int) *x509.Certificate {
	return &x509.Certificate{
		Subject:   pkix.Name{CommonName: name},
		NotBefore: now.Add(-clockSkew),
		NotAfter:  now.AddDate(years, 0, 0),
	}
}

// sign creates a certificate and returns it in PEM.
func sign(c, parent *x509.Certificate, public *ecdsa.PublicKey, signer *ecdsa.PrivateKey) ([]byte, error) {
	der, err := x509.CreateCertificate(rand.Reader, c, parent, public, signer)
	if err != nil {
		return nil, fmt.Errorf("create the certificate of %s: %w", c.Subject.CommonName, err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), nil
}
