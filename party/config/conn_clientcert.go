package config

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"os"
	"time"
)

// ClientCertificate loads the configured TLS client certificate, falling back to the one that the
// nats CLI would use. It returns nil if there is none.
func (p *Party) ClientCertificate() (*tls.Certificate, error) {
	if p.CertFile != "" {
		return readKeyPair("cert_file", p.CertFile, "key_file", p.KeyFile)
	}
	s, _ := p.natsSettings() // IgnoredSettings reports this error as a warning
	cert, key := s["cert"], s["key"]
	switch {
	case s.has("cert") && s.has("key"):
		return readKeyPair(cert.source, cert.path(), key.source, key.path())
	case s.has("cert"), s.has("key"):
		return nil, fmt.Errorf("only %s is set: a client certificate needs both NATS_CERT and NATS_KEY",
			cert.source+key.source)
	}
	return nil, nil
}

// readKeyPair reads a certificate chain and its private key. certSetting and keySetting name the
// settings that supplied the paths, for use in error messages.
func readKeyPair(certSetting, certPath, keySetting, keyPath string) (*tls.Certificate, error) {
	// Omit certPath from this error, in case the user entered PEM text with a private key instead
	// of a path.
	if _, err := os.Stat(certPath); err != nil && !os.IsPermission(err) {
		return nil, fmt.Errorf("%s: file not found: set it to the absolute path of the client certificate",
			certSetting)
	}
	cert, err := readFile(certPath, nil)
	if err != nil {
		return nil, err
	}
	// Detect swapped files here, or readSecretFile would report the certificate as an exposed secret.
	if bytes.Contains(cert, []byte("PRIVATE KEY-----")) && !bytes.Contains(cert, []byte("CERTIFICATE-----")) {
		return nil, fmt.Errorf("%s contains a private key instead of a certificate: check whether %s and %s "+
			"are swapped", certPath, certSetting, keySetting)
	}
	key, err := readSecretFile(keySetting, keyPath)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	pair, err := tls.X509KeyPair(withoutByteOrderMarks(cert), bytes.TrimPrefix(key, []byte("\ufeff")))
	if err != nil {
		return nil, fmt.Errorf("cannot use %s with %s (%w): %s must name a PEM certificate, and %s its unencrypted "+
			"PEM key", certPath, keyPath, err, certSetting, keySetting)
	}
	if leaf := pair.Leaf; leaf != nil && time.Now().After(leaf.NotAfter) {
		return nil, fmt.Errorf("%s: the client certificate expired at %s: replace it",
			certPath, leaf.NotAfter.UTC().Format(time.RFC3339))
	}
	return &pair, nil
}

// withoutByteOrderMarks replaces byte order marks with newlines, because package pem skips a block
// that directly follows one.
func withoutByteOrderMarks(pem []byte) []byte {
	return bytes.ReplaceAll(pem, []byte("\ufeff"), []byte("\n"))
}
