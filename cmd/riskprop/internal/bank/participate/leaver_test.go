package participate_test

import (
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
)

// Dora is about to replace charlie. While charlie's final month is open, bob loses his identity
// file.
func TestLeaverFinishesWithABankThatHasNewKeys(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	last := dates.LastMonth(time.Now())
	login := func(name string) string {
		p, err := config.Load(l.path(name+"/"+name+".pub.yaml"), config.ParsePublic)
		clitest.Check(t, err)
		return p.NKey
	}
	clitest.MustRun(t, "init", "dora", "--dir", l.path("dora"))
	l.join(l.invite(l.roster("alice", "bob", "dora")...), l.banks...)
	lost := login("bob")
	clitest.MustRun(t, "init", "bob", "--dir", l.path("new"))
	for _, file := range []string{"identity.yaml", "bob.pub.yaml"} {
		l.write("bob/"+file, l.read("new/"+file))
	}
	l.join(l.invite("--from", last, "--accounts", l.path("nats"), l.path("bob/bob.pub.yaml")), l.banks...)
	for _, format := range []string{"conf", "nsc"} {
		clitest.MustRun(t, "server-config", "--accounts", format, "--out", l.path("theirs"),
			"--consortium", l.path("operator/invitation.txt"))
	}
	for _, file := range []string{"nats/accounts.conf", "theirs/accounts.conf", "theirs/accounts.sh"} {
		for _, bank := range l.banks {
			if text := l.read(file); !strings.Contains(text, login(bank)) || strings.Contains(text, lost) {
				t.Errorf("%s lacks %s, or has the lost login", file, bank)
			}
		}
	}
	l.serve()
	l.export(last, 4, founders()...)
	l.runTogether(last, founders()...)

	expel := []string{"server-config", "--accounts=conf", "--out", l.path("nats")}
	clitest.MustRun(t, append(expel, l.publicFiles("alice", "bob", "dora")...)...)
	l.invite("--accounts", l.path("nats"))
	if strings.Contains(l.read("nats/accounts.conf"), login("charlie")) {
		t.Error("charlie cannot be removed for good")
	}
}
