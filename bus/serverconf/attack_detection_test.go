package serverconf_test

import (
	"fmt"
	"strings"
	"testing"

	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

// widening is a deliberate misconfiguration that gives bob one extra permission or import. Empty
// subjects are ignored.
type widening struct {
	publish   string // extra subject that bob may publish to
	subscribe string // extra subject that bob may subscribe to
	service   string // service subject that bob imports from the owner account
	stream    string // stream subject that bob imports from the owner account
	caughtBy  string // name of the first attack that is expected to succeed
}

// apply returns a function that adds w to a server configuration. bobKey is bob's public nkey.
func (w widening) apply(t *testing.T, bobKey string) func(string) string {
	insert := func(text, after, more string) string {
		if strings.Count(text, after) != 1 {
			t.Errorf("the configuration has %q %d times, want once", after, strings.Count(text, after))
		}
		return strings.Replace(text, after, after+more, 1)
	}
	return func(text string) string {
		if w.publish != "" {
			text = insert(text, fmt.Sprintf(`{nkey: "%s", permissions: {publish: [`, bobKey), fmt.Sprintf(`"%s", `, w.publish))
		}
		if w.subscribe != "" {
			text = insert(text, `subscribe: ["_INBOX_bob.>"`, fmt.Sprintf(`, "%s"`, w.subscribe))
		}
		exports, imports, _ := strings.Cut(text, `"RISKPROP-bob": {`)
		if w.service != "" {
			exports = insert(exports, "exports: [", fmt.Sprintf(`{service: "%s", accounts: ["RISKPROP-bob"]}`, w.service))
			imports = strings.Replace(imports, "imports: [",
				fmt.Sprintf(`imports: [{service: {account: RISKPROP, subject: "%s"}, to: "%s"}`, w.service, localSubject(w.service)), 1)
		}
		if w.stream != "" {
			exports = insert(exports, "exports: [", fmt.Sprintf(`{stream: "%s", accounts: ["RISKPROP-bob"]}`, w.stream))
			imports = strings.Replace(imports, "imports: [",
				fmt.Sprintf(`imports: [{stream: {account: RISKPROP, subject: "%s"}}`, w.stream), 1)
		}
		return exports + `"RISKPROP-bob": {` + imports
	}
}

// localSubject returns the subject under which bob's account imports service, with $1, $2, … in
// place of wildcards.
func localSubject(service string) string {
	service = strings.Replace(service, jet.DefaultAPIPrefix, jet.MemberAPIPrefix, 1)
	for n := 1; strings.Contains(service, "*"); n++ {
		service = strings.Replace(service, "*", fmt.Sprint("$", n), 1)
	}
	return service
}

// The attack suite must detect overly broad permissions: each extra permission given to bob here
// must let an attack through.
func TestAttacksDetectPermissions(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, w := range []widening{
		{publish: "heads.>", caughtBy: "publish as alice"},
		{publish: "heads.*.risk.*.*.*.all.*.head", caughtBy: "publish as alice"},
		{publish: "parts.>", caughtBy: "publish as alice"},
		{publish: "parts.*.risk.*.*.*.bob.*.*", caughtBy: "publish as alice"},
		{publish: "risk.>", caughtBy: "publish as alice without the log"},
		{publish: "READ.*.alice", caughtBy: "publish"},
		{publish: "READ.*.bob", caughtBy: "publish"},
		{publish: "_INBOX_alice.*", caughtBy: "publish"},
		{publish: "$JS.FC.*.alice.*", caughtBy: "publish"},
		{publish: "$JS.ACK.>", caughtBy: "publish"},
		{publish: "$SYS.REQ.SERVER.PING", caughtBy: "publish"},
		{publish: "RISK.API.DIRECT.GET.>", caughtBy: "get"},
		{publish: "RISK.API.DIRECT.GET.*", caughtBy: `get {"seq":1}`},
		{publish: "RISK.API.DIRECT.GET.*.parts.*.risk.*.*.*.alice.*.*", caughtBy: "get"},
		{publish: "RISK.API.STREAM.MSG.GET.*", caughtBy: `message get {"seq":1}`},
		{publish: "RISK.API.CONSUMER.>", caughtBy: "alice's consumer"},
		{publish: "RISK.API.CONSUMER.RESET.*.*", caughtBy: "alice's consumer"},
		{publish: "RISK.API.CONSUMER.*.*.bob", caughtBy: "one's own consumer"},
		{publish: "RISK.API.CONSUMER.CREATE.RISK.*.heads.>", caughtBy: "pull consumer with one filter"},
		{publish: "RISK.API.CONSUMER.CREATE.*.bob", caughtBy: "push consumer to $JS.API.STREAM.DELETE.RISK"},
		{publish: "RISK.API.STREAM.DELETE.*", caughtBy: "stream DELETE"},
		{publish: "RISK.API.STREAM.UPDATE.*", caughtBy: "stream UPDATE"},
		{publish: "RISK.API.STREAM.PURGE.*", caughtBy: "stream PURGE"},
		{publish: "$JS.API.>", caughtBy: "get without the prefix"},
		{subscribe: "heads.>", caughtBy: "subscribe"},
		{subscribe: "parts.>", caughtBy: "subscribe"},
		{subscribe: "READ.*.alice", caughtBy: "subscribe"},
		{subscribe: "_INBOX_alice.>", caughtBy: "subscribe"},
		{subscribe: "$SYS.>", caughtBy: "subscribe"},
		{subscribe: ">", caughtBy: "subscribe"},
	} {
		t.Run(w.publish+w.subscribe, func(t *testing.T) {
			t.Parallel()
			s := servertest.New(t, 1, false, "alice", "bob", "charlie")
			s.Edit = w.apply(t, s.Credentials("bob").NKey)
			s.Start(t, 0)
			if got := firstPermitted(t, newAttacker(t, s)); got != w.caughtBy {
				t.Errorf("detected by %q, want %q", got, w.caughtBy)
			}
		})
	}
}

// firstPermitted returns the name of the first attack that the server should deny but permits, or
// "" if there is none.
func firstPermitted(t *testing.T, bob *attacker) string {
	t.Helper()
	for _, x := range attacks() {
		if x.legal {
			continue
		}
		if _, violation, err := bob.send(x); err != nil {
			t.Fatal(err)
		} else if !violation {
			return x.name
		}
	}
	return ""
}

// The attack suite must detect overly broad imports: each extra subject that bob imports from the
// owner account here must let an attack succeed. The permission lists are removed so that they do
// not mask the import.
func TestAttacksDetectServices(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, w := range []widening{
		{service: "heads.*.risk.*.*.*.all.alice.head", caughtBy: "publish as alice"},
		{service: "parts.*.risk.*.*.*.*.alice.*", caughtBy: "publish as alice"},
		{service: "$JS.FC.*.alice.*", caughtBy: "publish"},
		{service: "$JS.API.DIRECT.GET.*", caughtBy: `get {"seq":1}`},
		{service: "$JS.API.DIRECT.GET.*.parts.*.risk.*.*.*.alice.*.*", caughtBy: "get"},
		{service: "$JS.API.STREAM.MSG.GET.*", caughtBy: `message get {"seq":1}`},
		{service: "$JS.API.CONSUMER.RESET.*.alice", caughtBy: "alice's consumer"},
		{service: "$JS.API.CONSUMER.INFO.*.*", caughtBy: "alice's consumer"},
		{service: "$JS.API.CONSUMER.DELETE.*.alice", caughtBy: "alice's consumer"},
		{service: "$JS.API.CONSUMER.CREATE.*.bob",
			caughtBy: "push consumer to heads.RISK.risk.s.keygen.1.all.alice.head"},
		{service: "$JS.API.STREAM.DELETE.*", caughtBy: "stream DELETE"},
		{service: "$JS.API.STREAM.UPDATE.*", caughtBy: "stream UPDATE"},
		{stream: "READ.*.alice", caughtBy: "subscribe"},
	} {
		t.Run(w.service+w.stream, func(t *testing.T) {
			t.Parallel()
			err := runAttacks(t, newVictims(t, false, withoutPermissions, w), false)
			if err == nil || !strings.HasPrefix(err.Error(), w.caughtBy+" (") {
				t.Errorf("detected by %v, want %s", err, w.caughtBy)
			}
		})
	}
}
