package certificate

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"strings"
	"testing"
	"time"
)

var now = time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)

// rootsOf parses PEM-encoded CA certificates into a pool.
func rootsOf(t *testing.T, data []byte) *x509.CertPool {
	t.Helper()
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(data) {
		t.Fatal("no CA")
	}
	return roots
}

func load(t *testing.T, cert, key []byte) tls.Certificate {
	t.Helper()
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	return pair
}

// Like certificates from a public CA, development certificates are valid only for server
// authentication.
func TestDevelopment(t *testing.T) {
	hosts := []string{"127.0.0.1", "nats.example.com"}
	ca, pairs, err := Development(hosts, now)
	if err != nil || len(pairs) != 2 {
		t.Fatal(err)
	}
	for i, host := range hosts {
		pair := load(t, pairs[i].Cert, pairs[i].Key)
		use := Use{Hosts: []string{host}, Roots: rootsOf(t, ca)}
		for _, at := range []time.Time{now.Add(-time.Minute), now, now.AddDate(0, 11, 0)} {
			if warnings, err := use.Check(pair, at); err != nil || len(warnings) > 0 {
				t.Errorf("%s at %v: %v, %v", host, at, warnings, err)
			}
		}
		use.Route = true
		if _, err := use.Check(pair, now); !errors.Is(err, ErrUseless) {
			t.Errorf("%s is also for a client: %v", host, err)
		}
	}
	if _, again, _ := Development(hosts, now); string(again[0].Key) == string(pairs[0].Key) {
		t.Error("two calls create the same key")
	}
	block, _ := pem.Decode(ca)
	if root, err := x509.ParseCertificate(block.Bytes); err != nil || root.MaxPathLen != 0 || !root.MaxPathLenZero {
		t.Error("the CA can issue certificates for other CAs")
	}
}

// Each route file holds a server's key, certificate and CA, and stays valid for decades.
func TestRoutes(t *testing.T) {
	files, err := Routes([]string{"a.example.com", "b.example.com"}, now)
	if err != nil || len(files) != 2 {
		t.Fatal(err)
	}
	a, b := load(t, files[0], files[0]), load(t, files[1], files[1])
	use := Use{Hosts: []string{"b.example.com"}, Roots: rootsOf(t, files[0]), Route: true}
	if warnings, err := use.Check(b, now.AddDate(29, 0, 0)); err != nil || len(warnings) > 0 {
		t.Errorf("a does not know b: %v, %v", warnings, err)
	}
	if _, err := use.Check(a, now); !errors.Is(err, ErrUseless) {
		t.Errorf("a passes for b: %v", err)
	}
	others, err := Routes([]string{"b.example.com"}, now)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := use.Check(load(t, others[0], others[0]), now); !errors.Is(err, ErrUseless) {
		t.Errorf("the server of another consortium passes for b: %v", err)
	}
}

// newCertificate creates a certificate from a template modified by change. It is signed by parent,
// or self-signed if parent is nil.
func newCertificate(t *testing.T, parent *tls.Certificate, change func(*x509.Certificate)) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	c := template("test", now, 1)
	c.DNSNames = []string{"nats.example.com"}
	c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	change(c)
	issuer, signer := c, key
	if parent != nil {
		issuer, signer = parent.Leaf, parent.PrivateKey.(*ecdsa.PrivateKey)
	}
	der, err := x509.CreateCertificate(rand.Reader, c, issuer, &key.PublicKey, signer)
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
}

// Check rejects unusable certificates with a suggested remedy, and warns of imminent expiry or a CA
// that the system does not trust.
func TestCheck(t *testing.T) {
	authority := func(c *x509.Certificate) {
		c.IsCA, c.BasicConstraintsValid, c.KeyUsage, c.ExtKeyUsage = true, true, x509.KeyUsageCertSign, nil
	}
	root := newCertificate(t, nil, authority)
	intermediate := newCertificate(t, &root, authority)
	roots := x509.NewCertPool()
	roots.AddCert(root.Leaf)
	full := newCertificate(t, &intermediate, func(*x509.Certificate) {})
	leafOnly := full
	full.Certificate = append(full.Certificate[:1:1], intermediate.Certificate...)
	signed := func(change func(*x509.Certificate)) tls.Certificate { return newCertificate(t, &root, change) }
	use := Use{Hosts: []string{"nats.example.com"}, Roots: roots}
	route := use
	route.Route = true
	for name, c := range map[string]struct {
		use           Use
		certificate   tls.Certificate
		at            time.Time
		refused, warn string
	}{
		"as it should be":       {use, full, now, "", ""},
		"no usages at all":      {route, signed(func(c *x509.Certificate) { c.ExtKeyUsage = nil }), now, "", ""},
		"for anything":          {route, signed(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageAny} }), now, "", ""},
		"one of several hosts":  {Use{Hosts: []string{"a", "nats.example.com"}, Roots: roots}, full, now, "", ""},
		"ends soon":             {use, full, now.AddDate(0, 11, 25), "", "renew it, then send SIGHUP"},
		"ended":                 {use, full, now.AddDate(1, 0, 1), "it expired at 2027-03-04 05:06 UTC: renew it", ""},
		"not yet":               {use, full, now.AddDate(0, 0, -1), "check this machine's clock", ""},
		"another host":          {Use{Hosts: []string{"example.com"}, Roots: roots}, full, now, "subjectAltName", ""},
		"no intermediate":       {use, leafOnly, now, "append the intermediate certificates to", ""},
		"a CA that is not said": {Use{Hosts: use.Hosts}, full, now, "", "give all parties the CA's certificate (ca)"},
		"for clients": {use, signed(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }), now,
			"extended key usage serverAuth", ""},
		"for no routes":    {route, full, now, "run riskprop server-config again", ""},
		"for no handshake": {use, signed(func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageKeyEncipherment }), now, "digitalSignature", ""},
	} {
		warnings, err := c.use.Check(c.certificate, c.at)
		wantRefusal := c.refused != ""
		refusalMatches := errors.Is(err, ErrUseless) && strings.Contains(err.Error(), c.refused)
		if (!wantRefusal && err != nil) || (wantRefusal && !refusalMatches) {
			t.Errorf("%s: %v, want %q", name, err, c.refused)
		}
		if got := strings.Join(warnings, "; "); (c.warn == "" && got != "") || !strings.Contains(got, c.warn) {
			t.Errorf("%s: warnings %q, want %q", name, got, c.warn)
		}
	}
}
