package client

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"testing"

	"riskprop/party/config"
	_ "riskprop/party/partytest/hermetic"
)

// TestCredentialsWithJWT checks that the configured JWT file is read again at login time.
func TestCredentialsWithJWT(t *testing.T) {
	id, err := config.NewIdentity("alice", config.Member, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	p := &config.Party{Name: "alice", JWT: filepath.Join(t.TempDir(), "alice.jwt")}
	if _, err := Credentials(p, id); err == nil {
		t.Error("a missing file is no error")
	}
	const jwt = "eyJh.eyJi.Yw"
	write := func(jwt string) {
		if err := os.WriteFile(p.JWT, []byte(jwt), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("eyJh.eyJh.YQ")
	c, err := Credentials(p, id)
	if err != nil {
		t.Fatal(err)
	}
	write(jwt)
	if got, err := c.JWT(); err != nil || got != jwt {
		t.Errorf("the JWT is %q, %v", got, err)
	}
}
