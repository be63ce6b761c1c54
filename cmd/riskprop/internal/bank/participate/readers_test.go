package participate_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/audit"
	"riskprop/party/partytest/long"
)

// The commands that read sessions handle a month that excluded bob, even when bob runs them.
func TestReadersOfAMonthWithoutABank(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeagueWith(t, append(founders(), "dora"),
		absenceTemplate+"alert_share: 0.25\nmax_accounts: {alice: 20, bob: 30, charlie: 40, dora: 50}\n")
	stop := l.serve()
	run := func(status int, party, line string) string {
		t.Helper()
		c := l.launch(party, strings.Fields(line)...)
		err := c.wait()
		if err := clitest.Exited(err, c.stderr, status); err != nil {
			t.Fatalf("%s: %s: %v: %s%s", party, line, err, &c.stdout, c.stderr)
		}
		return c.stdout.String()
	}
	followers := []*invocation{
		l.launch("bob", strings.Fields("audit -c config.yaml --month 2025-01 --follow --json")...).says("Waiting"),
		l.launch("bob", strings.Fields("status --month 2025-01 --watch")...),
	}
	present := without(l.banks, "bob")
	l.export("2025-01", 28, present...)
	l.runTogether("2025-01", present...)
	for _, c := range followers {
		clitest.Check(t, c.wait())
	}

	l.write("alice/passphrase", "four random words here")
	const grant = " a.grant --passphrase-file passphrase"
	for _, k := range [][2]string{
		{"alice", "audit export -c config.yaml --month 2025-01 --file run.rplog"},
		{"bob", "audit export -c config.yaml --session accepted-invitation.txt@2025-01 --file run.rplog"},
		{"bob", "audit --file run.rplog --compare ../alice/run.rplog"},
		{"alice", "audit grant -c config.yaml --from run.rplog --month 2025-01 --file" + grant},
		{"bob", "status --session run-2025-01 --watch"},
		{"operator", "status --session run-2025-01"},
		{"operator", "log check"},
		{"operator", "log backup --out backups"},
		{"operator", "log check --from backups"},
	} {
		run(cli.StatusOK, k[0], k[1])
	}
	stop()
	clitest.Check(t, os.RemoveAll(l.path("nats/store-1")))
	clitest.Serve(t, l.path("nats/nats-1.conf"))
	run(cli.StatusOK, "operator", "log restore --from backups")

	const scores = " --scores scores/run-2025-01/scores.csv"
	for _, k := range [][2]string{
		{"auditor", "-c config.yaml --month 2025-01"},
		{"bob", "--file run.rplog"},
		{"alice", "-c config.yaml --session run-2025-01 --as alice" + scores},
		{"alice", "--file run.rplog --data data/2025-01/alice --grant" + grant + scores},
	} {
		s := decoded[audit.Report](t, run(cli.StatusOK, k[0], "audit "+k[1]+" --json")).Sessions[0]
		if !s.Holds || !slices.Equal(s.Subset.Absent, []string{"bob"}) || s.Ceilings["dora"] != 50 ||
			s.Accounts["dora"] != leagueAccounts || len(s.Alerts) != len(present) {
			t.Errorf("%s: %+v", k, s)
		}
	}
	listed := decoded[[]audit.Session](t, run(cli.StatusOK, "bob", "audit sessions -c config.yaml --json"))
	if len(listed) != 1 || !listed[0].Holds || listed[0].Subset == nil {
		t.Errorf("%+v", listed)
	}
	run(cli.StatusFailed, "bob", "audit -c config.yaml --month 2025-01 --as bob")
}
