package serverconf_test

import (
	"fmt"
	"strings"
	"testing"

	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

// widening is one additional permission, service or stream for bob.
type widening struct {
	publish   string // a subject to which bob may publish; may be empty
	subscribe string // a subject to which bob may subscribe; may be empty
	service   string // a subject of the streams' account to which bob can send; may be empty
	stream    string // a subject of the streams' account to which bob can listen; may be empty
	caughtBy  string // the name of the first attack that succeeds
}

// apply returns a function that adds the widening to a configuration. bob is bob's key.
func (w widening) apply(t *testing.T, bob string) func(string) string {
	insert := func(text, after, more string) string {
		if strings.Count(text, after) != 1 {
			t.Errorf("the configuration has %q %d times, want once", after, strings.Count(text, after))
		}
		return strings.Replace(text, after, after+more, 1)
	}
	return func(text string) string {
		if w.publish != "" {
			text = insert(text, fmt.Sprintf(`{nkey: "%s", permissions: {publish: [`, bob), fmt.Sprintf(`"%s", `, w.publish))
		}
		if w.subscribe != "" {
			text = insert(text, `subscribe: ["_INBOX_bob.>"`, fmt.Sprintf(`, "%s"`, w.subscribe))
		}
		exports, imports, _ := strings.Cut(text, `"RISKPROP-bob": {`)
		if w.service != "" {
			exports = insert(exports, "exports: [", fmt.Sprintf(`{service: "%s", accounts: ["RISKPROP-bob"]}`, w.service))
			imports = strings.Replace(imports, "imports: [",
				fmt.Sprintf(`imports: [{service: {account: RISKPROP, subject: "%s"}, to: "%s"}`, w.service, local(w.service)), 1)
		}
		if w.stream != "" {
			exports = insert(exports, "exports: [", fmt.Sprintf(`{stream: "%s", accounts: ["RISKPROP-bob"]}`, w.stream))
			imports = strings.Replace(imports, "imports: [",
				fmt.Sprintf(`imports: [{stream: {account: RISKPROP, subject: "%s"}}`, w.stream), 1)
		}
		return exports + `"RISKPROP-bob": {` + imports
	}
}

// local returns the subject as which bob imports a service, with $1, $2, … for wildcards.
func local(service string) string {
	service = strings.Replace(service, jet.DefaultAPIPrefix, jet.MemberAPIPrefix, 1)
	for n := 1; strings.Contains(service, "*"); n++ {
		service = strings.Replace(service, "*", fmt.Sprint("$", n), 1)
	}
	return service
}

// If bob has any additional permission, one of the attacks is not refused. So the attacks would
// detect such a mistake in the configuration.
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
			if got := permitted(t, newAttacker(t, s)); got != w.caughtBy {
				t.Errorf("detected by %q, want %q", got, w.caughtBy)
			}
		})
	}
}

// permitted returns the name of the first illegal attack that the server permits, or "".
func permitted(t *testing.T, bob *attacker) string {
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

// If bob's account can use any additional subject of the account that owns the streams, one of the
// attacks succeeds, even if he has all permissions.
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
		{service: "$JS.API.CONSUMER.CREATE.*.bob", caughtBy: "push consumer to $JS.API.STREAM.DELETE.RISK"},
		{service: "$JS.API.STREAM.DELETE.*", caughtBy: "stream DELETE"},
		{service: "$JS.API.STREAM.UPDATE.*", caughtBy: "stream UPDATE"},
		{stream: "READ.*.alice", caughtBy: "subscribe"},
	} {
		t.Run(w.service+w.stream, func(t *testing.T) {
			t.Parallel()
			err := try(t, newVictims(t, false, withoutPermissions, w), false)
			if err == nil || !strings.HasPrefix(err.Error(), w.caughtBy+" (") {
				t.Errorf("detected by %v, want %s", err, w.caughtBy)
			}
		})
	}
}
