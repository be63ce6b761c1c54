package config

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"github.com/nats-io/nkeys"
)

// The contents of a .creds file. The lines around them do not matter.
var (
	jwtPattern  = regexp.MustCompile(`eyJ[\w-]+\.[\w-]+\.[\w-]+`)
	seedPattern = regexp.MustCompile(`\bSU[A-Z2-7]{56}\b`)
)

// ReadCreds returns the user JWT and its key from a NATS .creds file, which must be private. The
// caller wipes the key.
func ReadCreds(path string) (string, nkeys.KeyPair, error) {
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
	user := JWTUser(jwt)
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

// JWTUser returns the public key for which a JWT was issued, or "" if it is malformed. The
// signature is for the server to verify.
func JWTUser(jwt string) string {
	_, rest, _ := strings.Cut(jwt, ".")
	payload, _, _ := strings.Cut(rest, ".")
	var claims struct{ Sub string }
	if data, err := base64.RawURLEncoding.DecodeString(payload); err != nil || json.Unmarshal(data, &claims) != nil {
		return ""
	}
	return claims.Sub
}

// HasSeed reports whether a file contains a user seed, as a .creds file does.
func HasSeed(path string) bool {
	data, _ := readFile(path, nil)
	defer clear(data)
	return seedPattern.Match(data)
}
