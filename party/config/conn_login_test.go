package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestServerSettings(t *testing.T) {
	const head = "version: 1\nname: alice\nidentity: i\nconsortium: c\n"
	const local = "servers: [nats://127.0.0.1:4222]\n"
	for settings, refused := range map[string]string{
		"servers: [nats://10.0.0.1:4222]\nallow_non_tls: true":  "",
		"servers: [nats://10.0.0.1:4222]\nshared_account: true": "allow_non_tls",
		"servers: [nats://10.0.0.1:4222]\nallow_non_tls: yes":   "allow_non_tls",
		local + "user: team":                     "add password_file",
		local + "password_file: p":               "add user",
		local + "creds: c\nnkey_file: k":         "remove one",
		local + "token_file: t\nnkey_file: k":    "",
		local + "creds: c\nuser: u\npassword: p": "password",
	} {
		_, err := ParseParty("p.yaml", []byte(head+settings))
		if (err == nil) != (refused == "") || !strings.Contains(fmt.Sprint(err), refused) {
			t.Errorf("%q: %v", settings, err)
		}
	}
}

func TestParseServerURLs(t *testing.T) {
	for list, want := range map[string]string{
		"localhost":                       "[nats://localhost:4222]",
		" a:1, tls://b/ ,[::1]":           "[nats://a:1 tls://b:4222 nats://[::1]:4222]",
		"wss://a/nats":                    "[wss://a/nats]",
		"u:p%40@a":                        "[nats://u:p%40@a:4222]",
		"nats://u:s3cret%@a":              "",
		"nats://u:s3cret/x@a, nats://b:1": "",
		"a,,b":                            "",
		"nats://host:,[::1]:":             "[nats://host:4222 nats://[::1]:4222]",
	} {
		got, err := ParseServerURLs(list)
		if (err != nil) != (want == "") || (err == nil && fmt.Sprint(got) != want) ||
			strings.Contains(fmt.Sprint(err), "s3cret") {
			t.Errorf("%q: %v, %v", list, got, err)
		}
	}
}

func FuzzParseServerURLs(f *testing.F) {
	f.Fuzz(func(t *testing.T, list string) {
		addresses, err := ParseServerURLs(list)
		if (err == nil) == (addresses == nil) {
			t.Fatalf("%v, %v", addresses, err)
		}
		for _, address := range addresses {
			if address.Hostname() == "" {
				t.Errorf("%q has no host", address)
			}
		}
	})
}

// The invitation determines whether the NATS account is shared and whether TLS is optional. While
// either is the case, every join warns about it.
func TestInvitationChoosesTheAccount(t *testing.T) {
	private := []string{"nats://10.0.0.1:4222"}
	editions := []Amendment{firstEdition(t)}
	for _, c := range []struct {
		change Amendment
		want   string // Term fields of the expected warnings, space-separated
	}{
		{Amendment{}, ""},
		{Amendment{SharedAccount: new(true)}, "shared_account"},
		{Amendment{Servers: private, AllowNonTLS: true}, "servers shared_account allow_non_tls"},
		{Amendment{From: "2030-01", Session: templateNamed(t, "new")}, "shared_account allow_non_tls"},
		{Amendment{SharedAccount: new(false)}, "allow_non_tls"},
		{Amendment{Servers: []string{invitedServer}}, "servers"},
	} {
		accepted := buildInvitation(t, editions...)
		editions = append(editions, c.change)
		v := buildInvitation(t, editions...)
		warnings, err := Review{Self: testPublic(t, "alice", Member), Accepted: accepted,
			Now: time.Unix(18e8, 0)}.Check(v)
		var terms []string
		for _, w := range warnings {
			terms = append(terms, w.Term)
		}
		if err != nil || strings.Join(terms, " ") != c.want {
			t.Errorf("%+v: %v, %v", c.change, warnings, err)
		}
		p, err := invitedParty(t, v, "")
		if err != nil || p.SharedAccount != slices.Contains(terms, "shared_account") ||
			p.AllowNonTLS != slices.Contains(terms, "allow_non_tls") {
			t.Errorf("%+v: %+v, %v", c.change, p, err)
		}
	}
	v := buildInvitation(t, firstEdition(t))
	if _, err := invitedParty(t, v, "shared_account: true\n"); err == nil {
		t.Error("one party chooses a shared account")
	}
	for _, a := range []Amendment{{Servers: private}, {AllowNonTLS: true},
		{Repeat: "2026-01", SharedAccount: new(true)}} {
		if _, err := v.Amend(a); err == nil {
			t.Errorf("%+v is accepted", a)
		}
	}
}
