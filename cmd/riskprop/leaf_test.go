package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// leafSite runs the hub and the leaf node that docs/nats.md configures. Only alice uses the leaf.
type leafSite struct {
	*terminal
	hubPort, linkPort, leafPort string
	leaf                        *exec.Cmd
}

func newLeafSite(t *testing.T) *leafSite {
	port := clitest.FreePorts(t, 3)
	s := &leafSite{terminal: newTerminal(t),
		hubPort: strconv.Itoa(port), linkPort: strconv.Itoa(port + 1), leafPort: strconv.Itoa(port + 2)}
	copyProjectFolder(t, s.dir, "exampledata")
	s.script(`for bank in alice bob charlie; do riskprop init $bank; done
		riskprop init auditor --role auditor
		riskprop init operator --role operator
		riskprop server-config --out nats --dev-ca --monitor-port 0 --max-store 100GB \
			--port ` + s.hubPort + ` */*.pub.yaml
		echo '{version: 4, kind: propagate, session: run, periods: 3, delta: [0.5], key_bits: 256}' >run.yaml`)
	return s
}

func (s *leafSite) write(name, text string) {
	clitest.Check(s, os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600))
}

func (s *leafSite) script(text string) {
	s.Helper()
	s.write("script", shellPrelude+text+"\n")
	s.run("bash script")
}

// fromManual returns a configuration from a section of docs/nats.md, with this site's values.
func (s *leafSite) fromManual(section string, block int) string {
	text := codeBlocks(pageSection(s.T, "docs/nats.md", section), "conf")[block]
	return strings.NewReplacer("port: 7422", "listen: 127.0.0.1:"+s.linkPort, ":7422", ":"+s.linkPort,
		":4222", ":"+s.leafPort, "nats.example.com", "127.0.0.1",
		"NKEY", s.nkey("alice")).Replace(text)
}

func (s *leafSite) nkey(name string) string {
	return captures(`nkey: (\w+)`, s.run(fmt.Sprintf("cat %s/%[1]s.pub.yaml", name)))[0]
}

// serve starts the given nats-server binaries, and waits until they are linked. The leaf's user on
// the hub belongs to account.
func (s *leafSite) serve(hub, leaf, account string) {
	s.write("hub.conf", strings.Replace(s.fromManual("## Leaf nodes", 0), "RISKPROP-alice", account, 1))
	s.start(hub + " -c hub.conf -l hub.log")
	s.startLeaf(leaf)
}

func (s *leafSite) startLeaf(binary string, replacements ...string) {
	s.write("leaf.conf", strings.NewReplacer(replacements...).Replace(s.fromManual("## Leaf nodes", 1)))
	s.write("leaf.log", "")
	s.leaf = s.start(binary + " -c leaf.conf -l leaf.log")
	s.script("until grep -qs 'JetStream using domains' leaf.log; do sleep 0.1; done")
}

// runSession runs a session and audits it. settings are added to every party's configuration.
func (s *leafSite) runSession(settings string) {
	for _, name := range []string{"alice", "bob", "charlie", "auditor", "operator"} {
		connection := "servers: [tls://127.0.0.1:" + s.hubPort + "]\nca: ../nats/ca.pem"
		if name == "alice" {
			connection = "servers: [nats://127.0.0.1:" + s.leafPort + "]"
		}
		s.write(name+"/config.yaml", fmt.Sprintf("version: 1\nname: %s\nidentity: identity.yaml\n"+
			"consortium: ../consortium.yaml\n%s\n%s\n", name, connection, settings))
	}
	s.script(`riskprop consortium */*.pub.yaml >consortium.yaml
		riskprop log create -c operator --quota 0.02
		for bank in alice bob charlie; do
			printf '%s\n' "data: ../exampledata/$bank" 'scores: scores' >>$bank/config.yaml
			riskprop party -q -c $bank --session run.yaml & pids+=" $!"
		done
		wait $pids
		riskprop audit -c alice --session run --as alice --scores alice/scores/run/scores.csv`)
}

// runWithSeparateAccounts runs a session in the accounts that server-config generates.
func (s *leafSite) runWithSeparateAccounts(hub, leaf string) {
	s.serve(hub, leaf, "RISKPROP-alice")
	s.runSession("")
	type finding struct{ Check, Verdict string }
	var report struct{ Findings []finding }
	clitest.Check(s, json.Unmarshal([]byte(s.run("riskprop doctor -c alice --json 2>/dev/null")), &report))
	if !slices.Contains(report.Findings, finding{"rights", "unknown"}) {
		s.Errorf("doctor judges the hub's permissions by the leaf's: %v", report.Findings)
	}
}

// runInSharedAccount runs a session in one account, in which the auditor has the manual's read-only
// login.
func (s *leafSite) runInSharedAccount(hub, leaf string) {
	users := s.fromManual("## Subjects", 0)
	for _, name := range []string{"bob", "charlie", "operator"} {
		users += fmt.Sprintf("{nkey: %s}\n", s.nkey(name))
	}
	s.write("nats/nats-1.conf", fmt.Sprintf(`listen: 127.0.0.1:%s
		tls {cert_file: nats/nats-1.pem, key_file: nats/nats-1-key.pem}
		jetstream {store_dir: store, domain: hub}
		accounts {ALL {jetstream: enabled, users: [%s]}}`, s.hubPort, users))
	s.serve(hub, leaf, "ALL")
	s.runSession("shared_account: true")
	s.write("auditor/password", "PASSWORD")
	s.script(`riskprop doctor -c alice
		printf '%s\n' 'user: auditor' 'password_file: password' >>auditor/config.yaml
		riskprop doctor -c auditor
		riskprop audit sessions -c auditor
		riskprop status -c auditor --session run
		riskprop replay -c auditor --session run --follow
		riskprop audit export -c auditor --session run --file run.rplog
		riskprop audit run.rplog
		if grep Violation hub.log; then exit 1; fi`)
	s.checkAuditorPermissions()
}

// wantAdvice restarts the leaf with the given replacements in its configuration, and checks that
// alice's command fails with a reference to a section of the manual.
func (s *leafSite) wantAdvice(binary, command, section string, replacements ...string) {
	s.Helper()
	clitest.Check(s, s.leaf.Process.Kill())
	_ = s.leaf.Wait() // reports the signal
	s.startLeaf(binary, replacements...)
	out, err := s.command("riskprop " + command + " -c alice").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "docs/nats.md#"+section) {
		s.Errorf("%s: got %v, want a failure that refers to %s:\n%s", command, err, section, out)
	}
}

func (s *leafSite) checkAuditorPermissions() {
	quiet := nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {})
	nc, err := nats.Connect("tls://auditor:PASSWORD@127.0.0.1:"+s.hubPort,
		nats.RootCAs(filepath.Join(s.dir, "nats/ca.pem")), quiet)
	clitest.Check(s, err)
	defer nc.Close()
	const api = jetstream.DefaultAPIPrefix
	subjects := []string{"heads.RISK.risk.x.keygen.0.all.bob.head", "parts.RISK.risk.x.keygen.0.all.bob.0"}
	for _, call := range []string{"STREAM.DELETE.RISK", "STREAM.PURGE.RISK", "STREAM.UPDATE.RISK", "STREAM.CREATE.NEW",
		"STREAM.MSG.DELETE.RISK", "CONSUMER.DELETE.RISK.bob", "CONSUMER.RESET.RISK.bob", "CONSUMER.CREATE.RISK.bob"} {
		subjects = append(subjects, api+call)
	}
	for _, subject := range subjects {
		clitest.Check(s, errors.Join(nc.Publish(subject, nil), nc.Flush()))
		err := nc.LastError()
		if !errors.Is(err, nats.ErrPermissionViolation) || !strings.Contains(err.Error(), subject) {
			s.Errorf("the auditor may publish to %s", subject)
		}
	}

	// The manual states this limit: the server publishes a reply even to the subject of a record.
	const slot = "parts.RISK.risk.x.keygen.0.all.bob.0"
	clitest.Check(s, nc.PublishRequest(api+"STREAM.INFO.RISK", slot, nil))
	s.script("until grep -rqF " + slot + " store/jetstream/ALL/streams/RISK-PARTS-bob/msgs; do sleep 0.1; done")
}

func TestLeafNodeOfTheManual(t *testing.T) {
	long.Test(t)
	t.Parallel()
	server := clitest.Build(t, clitest.StockServer)
	newLeafSite(t).runWithSeparateAccounts(server, server)
	s := newLeafSite(t)
	s.runInSharedAccount(server, server)

	const mapping = `mappings: {"$JS.API.>": "$JS.hub.API.>"}`
	s.wantAdvice(server, "party --session run.yaml", "leaf-nodes",
		mapping, "jetstream: enabled", "accounts {", "jetstream {store_dir: branch, domain: branch}\naccounts {")
	s.wantAdvice(server, "doctor", "subjects", "{nkey:", `{permissions: {publish: ["$JS.API.>", "$SYS.>"]}, nkey:`)
}

func TestOldServerAsLeafOrHub(t *testing.T) {
	if *serverBinary == "" {
		t.Skip("needs -nats-server: see the stage nats_versions of .ci/run")
	}
	t.Parallel()
	old, current := *serverBinary, clitest.Build(t, clitest.StockServer)
	newLeafSite(t).runWithSeparateAccounts(current, old)
	newLeafSite(t).runInSharedAccount(current, old)
	newLeafSite(t).runInSharedAccount(old, current)
}
