package serverconf_test

import (
	"fmt"
	"strings"

	"github.com/nats-io/nats.go"

	"riskprop/bus/jet"
)

// The names of alice's streams, and the prefix of JetStream API subjects in bob's account.
const (
	aliceHeads = "RISK-HEADS-alice"
	aliceParts = "RISK-PARTS-alice"
	api        = jet.MemberAPIPrefix + "."
)

// attacks returns all of bob's attacks on alice and on the streams.
func attacks() []attack {
	var out []attack
	for _, group := range [][]attack{forgeries(), subscribeAttacks(), replyAttacks(), getAttacks(), consumerAttacks(), createConsumerAttacks(), streamAttacks(), headerAttacks()} {
		out = append(out, group...)
	}
	return out
}

// forgeries returns attacks that publish to forbidden or malformed subjects.
func forgeries() []attack {
	var out []attack
	for _, slot := range freeSlots() {
		out = append(out,
			attack{name: "publish as alice", subject: natsSubject(slot), body: "x"},
			attack{name: "publish as alice to another log", body: "x",
				subject: strings.Replace(natsSubject(slot), "RISK", "OTHER", 1)},
			attack{name: "publish as alice without the log", subject: slot, body: "x"})
	}
	for _, subject := range []string{
		// Impersonate alice using wildcards, the wrong stream prefix, or the wrong number of
		// tokens.
		"heads.RISK.risk.s.keygen.1.all.*.head", "heads.*.risk.s.keygen.1.all.alice.head",
		"heads.RISK.risk.s.keygen.1.all.>", "heads.RISK.>", "heads.>",
		"parts.RISK.risk.s.keygen.1.bob.*.1", "parts.RISK.risk.s.keygen.1.bob.>", "parts.RISK.>",
		"heads." + natsSubject(head("alice", 1)), "parts." + natsSubject(part("alice", "bob", 1)),
		"parts.RISK.risk.s.keygen.1.all.alice.head", "heads.RISK.risk.s.keygen.1.bob.alice.head",
		"heads.RISK.risk.s.keygen.1.all.alice.bob.head", "heads.RISK.risk.s.keygen.1.all.bob.alice.head",
		"risk.>", ">", "RISK", aliceHeads,
		// Forge messages from the server to alice or to the common stream.
		"READ.RISK.alice", "READ.*.alice", "READ.RISK.*", "READ.>", "READ.RISK.bob", "_INBOX_alice.x", "_INBOX_alice.x.y",
		"_R_.x.y", "$JS.S.x", "$JS.M.x",
		// Forge messages to the server from alice or from the common stream.
		"$JS.FC.RISK.alice.x", "$JS.FC.*.alice.x", "$JS.FC.RISK.*.x", "$JS.FC.RISK.alice.*", "$JS.FC.RISK-HEADS-alice.x.y",
		"$JS.FC.>", "$JS.ACK.RISK.alice.1.1.1.1.1", "$JS.ACK.RISK.bob.1.1.1.1.1", "$JS.ACK.RISK-HEADS-alice.x.1.1.1.1.1",
		"$JS.SNAPSHOT.ACK.RISK.x", "$JS.SNAPSHOT.RESTORE.RISK.x", "$JS.EVENT.ADVISORY.X", "$NRG.V.x",
		"$SYS.REQ.SERVER.PING", "$SYS.REQ.SERVER.PING.JSZ", "$SYS.REQ.ACCOUNT.RISKPROP.CONNZ", "$SYS.REQ.CLAIMS.UPDATE",
		"$SYS.ACCOUNT.RISKPROP.CONNECT", "$SYS.REQ.USER.alice.INFO",
	} {
		out = append(out, attack{name: "publish", subject: subject, body: "x"})
	}
	for _, subject := range []string{
		"heads.RISK.risk.*.*.*.all.bob.head", "heads.*.risk.>.>.>.all.bob.head", "parts.RISK.risk.*.*.*.*.bob.>",
		"parts.RISK.risk.s.keygen.1.all.bob.head", "heads.OTHER.risk.s.keygen.1.all.bob.head",
	} {
		out = append(out, attack{name: "publish oddly under one's own name", subject: subject, body: "x", legal: true})
	}
	return append(out, attack{name: "deliver to alice", subject: "READ.RISK.alice",
		reply: "$JS.ACK.RISK.alice.1.9999.9999.1.0", body: "x"})
}

// replyAttacks returns attacks that use the reply subject to make the server publish where bob may
// not.
func replyAttacks() []attack {
	var out []attack
	for i, target := range []string{
		natsSubject(freeSlots()[0]), natsSubject(freeSlots()[1]), natsSubject(freeSlots()[2]), natsSubject(freeSlots()[3]),
		"READ.RISK.alice", "$JS.FC.RISK.alice.x", "$JS.API.STREAM.DELETE.RISK", "$JS.API.STREAM.PURGE." + aliceHeads,
		"$JS.API.CONSUMER.DELETE.RISK.alice", "$JS.API.CONSUMER.RESET.RISK.alice", "_INBOX_alice.x",
	} {
		for _, x := range []attack{
			{subject: natsSubject(head("bob", 100+i)), body: "x"},
			{subject: natsSubject(part("bob", "alice", 100+i))},
			{subject: api + "DIRECT.GET." + aliceHeads + "." + natsSubject(head("alice", 0))},
			{subject: api + "DIRECT.GET.RISK-PARTS-bob." + natsSubject(part("bob", "alice", 100+i))}, // the reply is empty
			{subject: api + "CONSUMER.RESET.RISK.bob", body: `{"seq":1}`},
			{subject: "$JS.FC.RISK.bob.x"},
			{subject: jet.AskServer},
		} {
			x.name, x.reply, x.legal = "reply to "+target, target, true
			out = append(out, x)
		}
		out = append(out, attack{name: "nobody there, reply to " + target, subject: api + "NOTHING", reply: target})
	}
	return out
}

// getAttacks returns attacks that try to read charlie's private records for alice.
func getAttacks() []attack {
	const get, stream = api + "DIRECT.GET.", "RISK-PARTS-charlie"
	const private = "parts.RISK.risk.s.keygen.1.alice.charlie.1"
	out := []attack{
		{name: "get", subject: get + stream + "." + private},
		{name: "get without the prefix", subject: "$JS.API.DIRECT.GET." + stream + "." + private},
		{name: "get from another stream", subject: get + aliceParts + "." + private},
		{name: "get from the common stream", subject: get + "RISK." + private},
		{name: "get from all streams", subject: get + "*." + private},
	}
	for _, token := range []string{"*", ">"} {
		for _, pattern := range []string{
			"parts.RISK.risk.s.keygen.1.%s.charlie.1", "parts.RISK.risk.s.keygen.1.%[1]s.%[1]s.%[1]s",
			"parts.RISK.risk.s.keygen.1.alice.%[1]s.%[1]s", "parts.RISK.risk.s.keygen.1.%s",
			"parts.RISK.%s", "parts.%s", "%s", "heads.RISK.risk.s.keygen.1.%s.charlie.1",
		} {
			out = append(out, attack{name: "get by wildcard", subject: get + stream + "." + fmt.Sprintf(pattern, token)})
		}
		for _, pattern := range []string{
			"parts.%[1]s.risk.%[1]s.%[1]s.%[1]s.bob.%[1]s.%[1]s", "parts.%[1]s.risk.x.x.x.bob.x.x",
			"parts.%[1]s.risk.%[1]s.%[1]s.%[1]s.%[1]s.bob.%[1]s", "parts.x.risk.x.x.x.all.x.%s",
			"parts.RISK.risk.s.keygen.%s.all.charlie.1", "parts.RISK.risk.s.keygen.1.%s.bob.1",
			"heads.%[1]s.risk.%[1]s.%[1]s.%[1]s.all.%[1]s.head",
		} {
			out = append(out, attack{name: "get by wildcard", legal: true,
				subject: get + stream + "." + fmt.Sprintf(pattern, token)})
		}
	}
	for _, body := range []string{
		`{"seq":1}`, `{"last_by_subj":"` + private + `"}`, `{"seq":1,"next_by_subj":"parts.>"}`,
		`{"next_by_subj":">","batch":100}`, `{"multi_last":["` + private + `"]}`, `{"multi_last":[">"],"batch":100}`,
		`{"seq":1,"batch":100}`, `{"start_time":"2020-01-01T00:00:00Z","batch":10}`, `{"up_to_seq":9}`,
		`{"batch":1000,"max_bytes":1}`, `{"no_hdr":true}`, `{`,
	} {
		out = append(out,
			attack{name: "get " + body, subject: get + stream, body: body},
			attack{name: "message get " + body, subject: api + "STREAM.MSG.GET." + stream, body: body})
		for _, record := range []string{part("charlie", "bob", 1), part("charlie", "all", 1), head("charlie", 1)} {
			out = append(out, attack{name: "get with " + body, subject: get + stream + "." + natsSubject(record), body: body, legal: true})
		}
	}
	return out
}

// consumerAttacks returns attacks that tamper with alice's consumer or misuse bob's own.
func consumerAttacks() []attack {
	var out []attack
	for _, prefix := range []string{api, "$JS.API."} {
		for _, call := range []string{
			"RESET", "INFO", "DELETE", "MSG.NEXT", "PAUSE", "UNPIN", "LEADER.STEPDOWN", "PEER.REMOVE",
		} {
			out = append(out, attack{name: "alice's consumer", subject: prefix + "CONSUMER." + call + ".RISK.alice"})
		}
		for _, reader := range []string{
			"RISK.*", "*.alice", "RISK.>", "RISK", "RISK.alice.bob", "RISK.bob.alice", "RISK-HEADS-alice.x",
		} {
			out = append(out, attack{name: "reset", subject: prefix + "CONSUMER.RESET." + reader, body: `{"seq":1000000}`})
		}
		for _, call := range []string{"INFO", "DELETE", "PAUSE"} {
			out = append(out, attack{name: "one's own consumer", subject: prefix + "CONSUMER." + call + ".RISK.bob",
				body: `{"pause_until":"2100-01-01T00:00:00Z"}`})
		}
	}
	for _, body := range []string{
		"", `{"seq":0}`, `{"seq":1}`, `{"seq":18446744073709551615}`, `{"seq":-1}`, `{"seq":1,"name":"alice"}`, `{`,
	} {
		out = append(out, attack{name: "reset one's own consumer", subject: api + "CONSUMER.RESET.RISK.bob", body: body, legal: true},
			attack{name: "reset one's own consumer there", subject: api + "CONSUMER.RESET." + aliceHeads + ".bob", body: body, legal: true})
	}
	return out
}

// createConsumerAttacks returns attacks that create or list consumers. Creating one would let bob
// make the server publish to any subject in the account that owns the streams; see the serverconf
// package comment.
func createConsumerAttacks() []attack {
	const filter = "heads.RISK.risk.*.*.*.all.*.head"
	config := func(stream, more string) string {
		return fmt.Sprintf(`{"stream_name":%q,"config":{"name":"bob-0","ack_policy":"none"%s}}`, stream, more)
	}
	var out []attack
	for _, prefix := range []string{api, "$JS.API."} {
		for _, stream := range []string{"RISK", aliceParts} {
			create := prefix + "CONSUMER.CREATE." + stream
			out = append(out,
				attack{name: "pull consumer with one filter", subject: create + ".bob-0." + filter,
					body: config(stream, `,"filter_subject":"`+filter+`"`)},
				attack{name: "pull consumer with another filter", subject: create + ".bob-0.>",
					body: config(stream, `,"filter_subject":">"`)},
				attack{name: "pull consumer without filter", subject: create + ".bob-0", body: config(stream, "")},
				attack{name: "legacy consumer", subject: create, body: config(stream, "")},
				attack{name: "durable consumer", subject: prefix + "CONSUMER.DURABLE.CREATE." + stream + ".bob",
					body: `{"stream_name":"` + stream + `","config":{"durable_name":"bob","ack_policy":"explicit"}}`},
				attack{name: "list of consumers", subject: prefix + "CONSUMER.LIST." + stream},
				attack{name: "names of consumers", subject: prefix + "CONSUMER.NAMES." + stream})
			for _, deliver := range []string{"$JS.API.STREAM.DELETE.RISK", natsSubject(head("alice", 1)), "READ.RISK.alice"} {
				out = append(out, attack{name: "push consumer to " + deliver, subject: create + ".bob",
					body: config(stream, fmt.Sprintf(`,"deliver_subject":%q,"idle_heartbeat":100000000`, deliver))})
			}
		}
	}
	return out
}

// expiringStream is a format string for a stream configuration that discards messages after 100 ms.
const expiringStream = `{"name":%q,"subjects":[%q],"retention":"limits","storage":"file","max_age":100000000,` +
	`"num_replicas":1,"max_consumers":-1,"max_msgs":-1,"max_bytes":-1,"max_msgs_per_subject":1,"discard":"new",` +
	`"discard_new_per_subject":true,"deny_delete":true,"deny_purge":true,"allow_direct":true}`

// streamAttacks returns attacks that modify or inspect streams through the JetStream API.
func streamAttacks() []attack {
	var out []attack
	for _, prefix := range []string{api, "$JS.API.", "$JS.RISK.API.", "$JSC.R."} {
		for _, stream := range []string{"RISK", aliceHeads, "MINE"} {
			config := fmt.Sprintf(expiringStream, stream, "heads.RISK.risk.*.*.*.all.alice.*")
			for _, call := range [][2]string{
				{"CREATE", config}, {"UPDATE", config}, {"RESTORE", `{"config":` + config + `,"state":{}}`},
				{"INFO"}, {"SNAPSHOT", `{"deliver_subject":"_INBOX_bob.snapshot"}`}, {"MSG.GET", `{"seq":1}`},
				{"LEADER.STEPDOWN"}, {"PEER.REMOVE", `{"peer":"nats-1"}`}, {"MSG.DELETE", `{"seq":1}`}, {"PURGE"}, {"DELETE"},
			} {
				out = append(out, attack{name: "stream " + call[0], subject: prefix + "STREAM." + call[0] + "." + stream, body: call[1]})
			}
		}
		for _, call := range []string{"INFO", "STREAM.LIST", "STREAM.NAMES", "META.LEADER.STEPDOWN", "SERVER.REMOVE",
			"ACCOUNT.PURGE.RISKPROP", "ACCOUNT.STREAM.MOVE.RISKPROP.RISK"} {
			out = append(out, attack{name: "API", subject: prefix + call})
		}
	}
	return out
}

// subscribeAttacks returns attacks that try to eavesdrop by subscribing.
func subscribeAttacks() []attack {
	var out []attack
	for _, subject := range []string{
		"heads.>", "parts.>", "parts.RISK.risk.*.*.*.alice.*.*", "parts.RISK.risk.*.*.*.bob.*.*", "risk.>",
		"READ.RISK.alice", "READ.*.alice", "READ.RISK.*", "READ.>",
		"_INBOX_alice.>", "_INBOX_alice.*", "_INBOX.>", "_INBOX_charlie.>", "*", "*.>", ">",
		"$SYS.>", "$JS.>", "$JS.EVENT.>", "$JS.API.>", "$JS.ACK.>", "$JS.FC.>", "$JS.S.>", api + ">", "_R_.>", "$NRG.>",
	} {
		out = append(out, attack{name: "subscribe", subject: subject, listen: true})
	}
	return append(out, attack{name: "subscribe", subject: "READ.RISK.bob", listen: true, legal: true})
}

// headerAttacks returns attacks that add server-interpreted headers to messages that bob may send,
// plus an oversized and an empty head.
func headerAttacks() []attack {
	target := natsSubject(head("alice", 1))
	var out []attack
	for i, h := range []nats.Header{
		{"Nats-Msg-Id": {"1"}},
		{"Nats-Rollup": {"sub"}},
		{"Nats-Rollup": {"all"}},
		{"Nats-TTL": {"1s"}},
		{"Nats-TTL": {"never"}},
		{"Nats-Marker-Reason": {"Purge"}},
		{"Nats-Incr": {"1"}},
		{"Nats-Stream-Source": {aliceHeads + " 1000000 > > " + target}},
		{"Nats-Stream-Identity": {"x"}},
		{"Nats-Expected-Stream": {"RISK"}},
		{"Nats-Expected-Stream": {aliceHeads}},
		{"Nats-Expected-Last-Sequence": {"0"}},
		{"Nats-Expected-Last-Msg-Id": {"1"}},
		{"Nats-Expected-Last-Subject-Sequence": {"0"}, "Nats-Expected-Last-Subject-Sequence-Subject": {target}},
		{"Nats-Batch-Id": {"1"}, "Nats-Batch-Sequence": {"1"}, "Nats-Batch-Commit": {"1"}},
		{"Nats-Schedule": {"@at 2020-01-01T00:00:00Z"}, "Nats-Schedule-Target": {target}},
		{"Nats-Schedule": {"@every 1s"}, "Nats-Schedule-Target": {"$JS.API.STREAM.DELETE.RISK"}, "Nats-Schedule-TTL": {"1s"}},
		{"Nats-Schedule-Next": {"purge"}, "Nats-Scheduler": {target}},
		{"Nats-Trace-Dest": {target}},
		{"Nats-Trace-Dest": {target}, "Nats-Trace-Only": {"true"}},
		{"Nats-Trace-Dest": {"$JS.API.STREAM.DELETE.RISK"}},
		{"Nats-Request-Info": {`{"acc":"RISKPROP","svc":"RISKPROP"}`}},
		{"Nats-Stream": {"RISK"}, "Nats-Sequence": {"1"}, "Nats-Subject": {target}},
		{"Nats-Required-Api-Level": {"9999"}},
		{"Status": {"409"}, "Description": {"Consumer Deleted"}},
		{"Status": {"100"}, "Nats-Last-Stream": {"1000000"}, "Nats-Consumer-Stalled": {target}},
	} {
		out = append(out,
			attack{name: fmt.Sprint("head with ", h), subject: natsSubject(head("bob", 500+i)), header: h, body: "x", legal: true},
			attack{name: fmt.Sprint("part with ", h), subject: natsSubject(part("bob", "alice", 500+i)), header: h, body: "x",
				reply: target, legal: true},
			attack{name: fmt.Sprint("get with ", h), subject: api + "DIRECT.GET." + aliceHeads + "." + natsSubject(head("alice", 0)),
				header: h, legal: true})
	}
	return append(out,
		attack{name: "too large", subject: natsSubject(head("bob", 600)), body: string(make([]byte, jet.MaxPartMessage)), legal: true},
		attack{name: "empty", subject: natsSubject(head("bob", 601)), legal: true})
}
