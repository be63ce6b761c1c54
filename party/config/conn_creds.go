package config

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"github.com/nats-io/nkeys"
)

// Patterns that extract the JWT and the seed from a .creds file, ignoring surrounding text.
var (
	jwtPattern  = regexp.MustCompile(`eyJ[\w-]+\.[\w-]+\.[\w-]+`)
	seedPattern = regexp.MustCompile(`\bSU[A-Z2-7]{56}\b`)
)

// login returns the callbacks for logging in to NATS servers that use JWT authentication (operator
// mode). nkey is the public NATS key of the party's identity.
//
// The callbacks reread the file p.JWT or p.Creds on each call. If no file is configured, both
// callbacks are nil. If the identity's key is to sign instead of a key from the file, sign is nil.
func (p *Party) login(nkey string) (jwt func() (string, error), sign func(nonce []byte) ([]byte, error), err error) {
	creds := p.Creds
	if p.JWT != "" {
		jwt = func() (string, error) { return readJWT(p.JWT) }
		token, err := jwt()
		if err != nil {
			return nil, nil, err
		}
		if jwtUser(token) != nkey && hasSeed(p.JWT) {
			creds = p.JWT
		}
	}
	if creds == "" {
		return jwt, nil, nil
	}
	jwt = func() (string, error) {
		token, key, err := readCreds(creds)
		if err == nil {
			key.Wipe()
		}
		return token, err
	}
	sign = func(nonce []byte) ([]byte, error) {
		_, key, err := readCreds(creds)
		if err != nil {
			return nil, err
		}
		defer key.Wipe()
		return key.Sign(nonce)
	}
	_, err = jwt()
	return jwt, sign, err
}

// readCreds returns the user JWT and key from a NATS .creds file, which must not be accessible to
// other users. The caller must wipe the key.
func readCreds(path string) (string, nkeys.KeyPair, error) {
	data, err := readFile(path, checkPrivate)
	if err != nil {
		return "", nil, err
	}
	defer clear(data)
	return parseCreds(path, data)
}

func parseCreds(path string, data []byte) (string, nkeys.KeyPair, error) {
	const remedy = "use the .creds file unchanged, as the servers' provider issued it"
	jwt := string(jwtPattern.Find(data))
	user := jwtUser(jwt)
	if user == "" {
		return "", nil, fmt.Errorf("%s: there is no JWT in this file, or it is not UTF-8 text: %s", path, remedy)
	}
	key, err := nkeys.FromSeed(seedPattern.Find(data))
	if err != nil {
		return "", nil, fmt.Errorf("%s: there is no valid user seed (SU…) in this file: %s", path, remedy)
	}
	if public, err := key.PublicKey(); err != nil || public != user {
		key.Wipe()
		return "", nil, fmt.Errorf("%s: the seed and the JWT belong to different users: %s", path, remedy)
	}
	return jwt, key, nil
}

// jwtUser returns the public key that jwt was issued for, or "" if jwt is malformed. Verifying the
// signature is left to the server.
func jwtUser(jwt string) string {
	_, rest, _ := strings.Cut(jwt, ".")
	payload, _, _ := strings.Cut(rest, ".")
	var claims struct{ Sub string }
	if data, err := base64.RawURLEncoding.DecodeString(payload); err != nil || json.Unmarshal(data, &claims) != nil {
		return ""
	}
	return claims.Sub
}

// hasSeed reports whether a file contains a user seed, as a .creds file does.
func hasSeed(path string) bool {
	data, _ := readFile(path, nil)
	defer clear(data)
	return seedPattern.Match(data)
}
