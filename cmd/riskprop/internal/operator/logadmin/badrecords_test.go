package logadmin_test

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

var badSeeds = flag.Int("bad-seeds", long.Count(6), "number of seeds for TestBadRecords")

// Whatever bob stores with his own login, every command that reads the log ends and blames nobody
// else. The finished month can still be audited and exported, the next one can run, and the log can
// be backed up, restored and deleted.
func TestBadRecords(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	for seed := range uint64(*badSeeds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			newVandalSite(t, 1).survive(seed)
		})
	}
	t.Run("cluster", func(t *testing.T) {
		long.Test(t)
		t.Parallel()
		newVandalSite(t, 3).survive(1 << 32)
	})
}

// vandalSite is a consortium with an account for each party. Its log RISK covers two past months,
// of which the first is done. In the second, dave replaces bob, whose own party would refuse to run
// after his bad records.
type vandalSite struct {
	folder
	site         *testbed.Site
	first, later string
	servers      int
	stops        []func()
	metrics      string // address at which log watch serves metrics
}

func newVandalSite(t *testing.T, servers int) *vandalSite {
	s := &vandalSite{folder: folder{t, t.TempDir()}, servers: servers}
	s.site = testbed.NewSiteIn(t, s.dir)
	last := dates.LastMonth(time.Now())
	s.first, s.later = dates.AddMonths(last, -1), last
	dave, err := config.NewIdentity("dave", config.Member, rand.NewChaCha8([32]byte{1}))
	s.must(err)
	s.site.IDs["dave"] = dave
	s.site.Mkdir("dave")
	s.must(testbed.WriteIdentity(s.path("dave/identity.yaml"), dave, nil))
	s.write("consortium.yaml", string(s.consortiumWithout("").Marshal()))
	port := clitest.FreePorts(t, 2*servers+1)
	s.metrics = fmt.Sprint("127.0.0.1:", port+2*servers)
	out := s.mustRun("server-config", "--consortium=consortium.yaml", "--out=servers", "--dev-ca", "--monitor-port=0",
		fmt.Sprint("--servers=", servers), fmt.Sprint("--port=", port), fmt.Sprint("--route-port=", port+servers),
		"--max-store="+clitest.MaxStore)
	s.write("template.yaml", "version: 4\nkind: propagate\nsession: run-MONTH\ncovers: MONTH\nkey_bits: 256\n"+
		"periods: 1\niterations: 1\ndelta: 0.5\n")
	s.write("mapping.yaml", "version: 1\naccounts: {id: account, score: score}\n"+
		"time: {layout: YYYY-MM-DD, period: month}\n"+
		"transactions: {source: payer, source_bank: from, destination: payee, "+
		"destination_bank: to, amount: amount, time: date}\n")
	v, err := new(config.Invitation).Amend(config.Amendment{From: s.first, Consortium: s.site.Consortium,
		Servers: []string{"nats://127.0.0.1:1"}, Session: s.path("template.yaml")})
	s.must(err)
	v, err = v.Amend(config.Amendment{From: s.later, Consortium: s.consortiumWithout("bob")})
	s.must(err)
	v, err = v.Amend(config.Amendment{From: dates.AddMonths(last, 1), Log: "NEXT"})
	s.must(err)
	s.write("invitation.txt", string(v.Marshal()))
	for name, id := range s.site.IDs {
		fields := []string{"consortium:", "invitation: invitation.txt", "ca: servers/ca.pem",
			regexp.MustCompile(`servers: \[.*\]`).FindString(out)}
		switch id.Role {
		case config.Member:
			fields = append(fields, "data: data/MONTH/"+name,
				fmt.Sprintf("monthly: {exports: %s/exports, mapping: mapping.yaml, labels: %[1]s/labels.csv}", name))
		case config.Operator:
			fields = append(fields, "metrics: "+s.metrics)
		}
		s.site.Configure(name, fields...)
	}
	s.serve()
	s.want("oscar", "log create --quota=0.05 --patience=2m")
	s.runMonth(s.first, "alice", "bob", "charlie")
	return s
}

func (s *vandalSite) consortiumWithout(name string) *config.Consortium {
	var parties []config.Public
	for _, id := range s.site.IDs {
		if id.Name != name {
			parties = append(parties, id.Public())
		}
	}
	c, err := config.NewConsortium(parties, 0)
	s.must(err)
	return c
}

// export writes a bank's export for a month in which the banks' customers all pay each other.
func (s *vandalSite) export(bank, month string, banks []string) {
	dir := bank + "/exports/" + month
	s.site.Mkdir(dir)
	payments := "date,payer,from,payee,to,amount\n"
	for _, other := range banks {
		if other != bank {
			payments += fmt.Sprintf("%s-15,%s1,%[2]s,%[3]s1,%[3]s,50\n%[1]s-16,%[3]s1,%[3]s,%[2]s1,%[2]s,50\n",
				month, bank, other)
		}
	}
	s.write(dir+"/payments.csv", payments)
	s.write(dir+"/customers.csv", "account,score\n"+bank+"1,0.5"+month[5:]+"\n") // no two months may be alike
	s.write(bank+"/labels.csv", "id,label,date\n")
}

func (s *vandalSite) serve() {
	for i := range s.servers {
		s.stops = append(s.stops, clitest.Serve(s.t, s.path(fmt.Sprintf("servers/nats-%d.conf", i+1))))
	}
}

// commandTimeout detects a command that hangs.
const commandTimeout = 3 * time.Minute

// want runs a command that must succeed as the named party, and returns its standard output. A
// warning that names another honest bank must concern one of bob's records.
func (s *vandalSite) want(party, command string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), commandTimeout)
	defer cancel()
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(ctx, "riskprop", append(strings.Fields(command), "--config="+party+".yaml")...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = s.dir, &stdout, &stderr
	err := cmd.Run()
	blames := false
	for line := range strings.Lines(stderr.String()) {
		line = strings.ReplaceAll(line, party, "")
		namesOther := strings.Contains(line, "alice") || strings.Contains(line, "charlie")
		blames = blames || (namesOther && strings.Contains(line, "warning") && !strings.Contains(line, "bob"))
	}
	if err != nil || blames {
		s.t.Errorf("%s as %s: %v\n%.3000s\n%.3000s", command, party, err, &stdout, &stderr)
	}
	return stdout.String()
}

func (s *vandalSite) runMonth(month string, banks ...string) {
	var running sync.WaitGroup
	for _, bank := range banks {
		s.export(bank, month, banks)
		running.Go(func() { s.want(bank, "monthly --month="+month) })
	}
	running.Wait()
	if s.t.Failed() {
		s.t.FailNow()
	}
}

// vandalize stores bob's bad records, and waits until the common stream has them.
func (s *vandalSite) vandalize(seed uint64) {
	ctx := s.t.Context()
	v := &vandal{Rand: rand.New(rand.NewPCG(seed, 0)), key: clitest.SigningKey(s.t, "bob"),
		roster: s.site.Consortium.Roster(), month: s.first, session: "run-" + s.first}
	log := s.openAs("bob").Sibling("RISK")
	s.must(bus.ReadAll(ctx, log, 0, schema.HeadFilter(v.session, schema.Propagate), func(r bus.Record) error {
		v.heads = append(v.heads, r)
		return nil
	}))
	part, err := log.Get(ctx, schema.Prefix(v.session, schema.Propagate)+"0.all.bob.0")
	s.must(err)
	body, err := schema.Decode[schema.PartBody](part, schema.MaxRecord)
	s.must(err)
	v.manifest, err = schema.Decode[schema.Announcement](body.Data, schema.MaxRecord)
	s.must(err)
	bob, stored := s.dialRaw("bob"), 0
	for range 150 {
		for _, r := range v.records() {
			if bob.store(r) {
				stored++
			}
		}
	}
	if stored < 75 {
		s.t.Fatalf("the servers have stored only %d bad records", stored)
	}
	p, id := s.loadParty("oscar")
	login, err := client.Credentials(p, id)
	s.must(err)
	nc, err := jet.Dial(ctx, p.Servers, login)
	s.must(err)
	defer nc.Close()
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	s.must(jet.Settle(ctx, nc, jet.LogConfig{Name: "RISK", Members: v.roster.Names()}))
}

func (s *vandalSite) survive(seed uint64) {
	s.vandalize(seed)
	s.read()
	s.t.Run("log watch", func(t *testing.T) { s.watch(folder{t, s.dir}) })
	for _, party := range []string{"alice", "audrey", "oscar"} {
		s.want(party, "doctor")
	}
	s.want("oscar", "log check")
	s.want("oscar", "log backup --out=backups --keep=1")
	s.runMonth(s.later, "alice", "charlie", "dave")
	s.want("oscar", "log backup --out=backups --keep=1")
	if all, _ := filepath.Glob(s.path("backups/RISK-*")); len(all) != 1 {
		s.t.Errorf("the backups are %q", all)
	}

	for _, stop := range s.stops {
		stop()
	}
	for i := range s.servers {
		s.must(os.RemoveAll(s.path(fmt.Sprint("servers/store-", i+1))))
	}
	s.serve()
	s.want("oscar", "log restore --from=backups")
	s.want("oscar", "log check")
	s.want("oscar", "log backup --out=backups --keep=1")
	s.wantAudit("audrey", "--month="+s.later)

	forget := "forget --json --yes --before=" + dates.AddMonths(s.later, 1)
	for _, step := range []struct{ party, flags, want string }{
		{"alice", "", "released"}, {"charlie", "", "released"}, {"dave", "", "released"},
		{"audrey", "", "saved"}, {"oscar", " --backups=backups", "retired"},
	} {
		if got := s.want(step.party, forget+step.flags); !strings.Contains(got, `"result":"`+step.want) {
			s.t.Errorf("forget as %s: %s", step.party, got)
		}
	}
	s.want("audrey", "audit sessions --register")
}

// read runs the commands that only read the log.
func (s *vandalSite) read() {
	month := " --month=" + s.first
	for _, party := range []string{"alice", "audrey", "oscar"} {
		s.want(party, "status")
		var view struct {
			Phase string
			Banks []struct{ Name, State string }
		}
		_ = json.Unmarshal([]byte(s.want(party, "status --json"+month)), &view) // checked below
		view.Banks = slices.DeleteFunc(view.Banks, func(b struct{ Name, State string }) bool { return b.Name == "bob" })
		if got := fmt.Sprint(view); got != "{done [{alice done} {charlie done}]}" {
			s.t.Errorf("status as %s: %s", party, got)
		}
	}
	s.want("alice", "status --all")
	s.want("alice", "monthly"+month)
	s.want("audrey", "replay"+month)
	s.want("audrey", "audit sessions")
	s.want("alice", "audit sessions --register")
	s.wantAudit("audrey", month)
	s.wantAudit("alice", "--as=alice"+month)
	s.want("audrey", "audit export --file=month.rplog"+month)
	s.wantAudit("audrey", "month.rplog")
}

func (s *vandalSite) wantAudit(party, args string) {
	s.t.Helper()
	if got := s.want(party, "audit --json "+args); !strings.Contains(got, `"holds":true`) {
		s.t.Errorf("audit %s: %.3000s", args, got)
	}
}

// watch runs log watch until its metrics show the next month and no missing heads.
func (s *vandalSite) watch(f folder) {
	f.startCommand("log", "watch", "--config=oscar.yaml").waitFor("Watching the log.")
	wanted := []string{
		fmt.Sprintf(`riskprop_month_phase{month=%q,party="oscar",phase="waiting"} 1`, s.later),
		`riskprop_missing_heads{log="RISK",member="bob"} 0`, "riskprop_log_answers 1", "riskprop_log_mended_total 0",
	}
	var metrics []byte
	missing := func(line string) bool { return !strings.Contains(string(metrics), line) }
	ticks, timeout := time.Tick(50*time.Millisecond), time.After(commandTimeout)
	for slices.ContainsFunc(wanted, missing) {
		select {
		case <-ticks:
		case <-timeout:
			f.t.Fatalf("want %q in\n%s", wanted, metrics)
		}
		answer, err := http.Get("http://" + s.metrics + "/metrics")
		f.must(err)
		metrics, err = io.ReadAll(answer.Body)
		f.must(errors.Join(err, answer.Body.Close()))
	}
}
