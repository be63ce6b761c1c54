package logadmin_test

import (
	"crypto/ed25519"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"strings"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/dates"
	"riskprop/schema"
)

// vandal generates the bad records that bob can store with his own login.
type vandal struct {
	*rand.Rand
	key      ed25519.PrivateKey
	roster   *schema.Roster
	month    string              // a month that is done
	session  string              // the session of that month
	manifest schema.Announcement // bob's announcement in that session
	heads    []bus.Record        // everyone's heads in that session
}

func pick[T any](v *vandal, choices ...T) T { return choices[v.IntN(len(choices))] }

// records returns some messages, which may depend on each other.
func (v *vandal) records() []rawRecord {
	records := v.signed()
	if v.IntN(3) == 0 {
		records = []rawRecord{v.noise()}
	}
	if v.IntN(8) == 0 { // the first message, which may be a listed part, looks like a reply of the server
		status := pick(v, "503", "503", "408", "100")
		records[0].headers = "NATS/1.0\r\nStatus: " + status + "\r\n" + pick(v, "\r\n", "\r\n\r\n")
		records[0].data = nil
	}
	return records
}

func (v *vandal) otherMonth() string {
	return pick(v, v.month, "0000-01", "9999-12", dates.AddMonths(v.month, -1-v.IntN(600)))
}

func (v *vandal) sessionID() string {
	return pick(v, v.session, v.session+"-try2", v.session+"-try9999", "run-"+v.otherMonth(),
		v.otherMonth()+"_"+v.otherMonth(), fmt.Sprint("s", v.Uint32()), fmt.Sprintf("note-%012x", v.Uint32()),
		"retire-RISK", strings.Repeat("s", schema.MaxSession))
}

func (v *vandal) round() int { return pick(v, 0, 0, 0, 1, v.IntN(300), schema.MaxRound) }

// noise returns an unsigned message with an odd subject, header block or body.
func (v *vandal) noise() rawRecord {
	token := func(usual string) string {
		if v.IntN(5) > 0 {
			return usual
		}
		return pick(v, "*", "\xff", "\x1b[2J", "ä", "$JS", "-1", "007", "1-0", "99999999999999999999",
			strings.Repeat("x", pick(v, 65, 600, 1200)))
	}
	address := fmt.Sprintf("RISK.risk.%s.%s.%s.", token(v.sessionID()), token(pick(v, schema.Keygen, schema.Propagate)),
		token(fmt.Sprint(v.round())))
	subject := pick(v, jet.HeadsPrefix+address+"all.bob.head",
		jet.PartsPrefix+address+pick(v, "all", "alice", "nobody")+".bob."+token("0"))
	return rawRecord{subject, v.headers(), v.body()}
}

func (v *vandal) body() []byte {
	head := pick(v, v.heads...).Data
	return pick(v, nil, nil, []byte("x"), head, head[:len(head)/2], make([]byte, bus.MaxHead+1),
		[]byte("\x93\x07\xc6\xff\xff\xff\xff"), []byte(strings.Repeat("\x91", 5000)), []byte(`{"error":{"code":503}}`))
}

// headers returns a header block that imitates the server's, or is malformed, or "".
func (v *vandal) headers() string {
	if v.IntN(4) == 0 {
		return ""
	}
	block := pick(v, "NATS/1.0", "NATS/1.0", "NATS/1.0", "NATS/1.0 503", "NATS/1.0 100 Idle Heartbeat", "HTTP/1.1")
	block += "\r\n"
	for range 1 + v.IntN(3) {
		block += pick(v,
			"Status: "+pick(v, "503", "503", "408", "404", "409", "100", "204", "x"),
			"Description: Consumer Deleted",
			"Nats-Subject: heads.RISK."+pick(v, pick(v, v.heads...).Subject, "risk.none.keygen.0.all.bob.head", ">"),
			"Nats-Sequence: "+pick(v, "0", "-1", "18446744073709551615"),
			"Nats-Stream: RISK-HEADS-alice", "Nats-Time-Stamp: never",
			"Nats-Last-Stream: 99999", "Nats-Last-Consumer: 99999",
			"Nats-Consumer-Stalled: $JS.API.STREAM.DELETE.RISK", "Nats-TTL: 1s", "Nats-Expected-Stream: RISK-HEADS-bob",
			"X: "+strings.Repeat("x", 20_000), "no colon", "\xff: \x00", "",
		) + "\r\n"
	}
	return block + pick(v, "\r\n", "\r\n", "\r\n", "..", "\r\n\r\n")
}

// signed returns a validly signed head with extreme values, preceded by some of its parts.
func (v *vandal) signed() (records []rawRecord) {
	at := schema.Slot{Session: v.sessionID(), Proto: pick(v, schema.Propagate, schema.Propagate, schema.Keygen),
		Round: v.round(), To: schema.All, From: "bob", Part: schema.HeadPart}
	head := schema.Head{Protocol: pick[uint8](v, 4, 5, 6, 7, 7, 7, 255)}
	switch v.IntN(6) {
	case 0:
		at.Session, at.Proto, at.Round = fmt.Sprintf("note-%012x", v.Uint32()), schema.Keygen, 0
		head = schema.Head{Protocol: schema.Protocol6, Kind: schema.Noted, Month: v.event()}
	case 1:
		head.Abort = &schema.Abort{Reason: pick(v, "", strings.Repeat("x", 400), "the deadline has passed")}
	case 2:
		head.Kind, head.Absent = schema.Vote, pick(v, nil, []string{"alice"}, []string{"alice", "charlie"})
	case 3:
		at.Page, head.Kind = pick(v, 1, schema.MaxPage), schema.Page
		head.First = pick[uint32](v, 0, 50, schema.MaxPart-1)
		fallthrough
	default:
		part := at
		part.Page, part.Part = 0, schema.Part(head.First)
		part.To = pick(v, schema.All, schema.All, schema.All, "alice")
		data := v.announcement(at.Session)
		head.Parts = []schema.Ref{schema.NewRef(part.To, data)}
		if stored := pick(v, data, data, v.body()); v.IntN(4) > 0 {
			records = append(records, rawRecord{jet.PartsPrefix + "RISK." + part.Subject(), v.headers(), stored})
		}
	}
	copied, _ := schema.DecodeHead(pick(v, v.heads...).Data)
	head.Transcript = pick(v, copied.Transcript, schema.InitialTranscript(at.Proto, at.Session, v.roster))
	stored := rawRecord{jet.HeadsPrefix + "RISK." + at.Subject(), v.headers(), schema.SignHead(at, head, v.key)}
	if v.IntN(8) == 0 { // only a header names the subject that was signed
		stored.headers = "NATS/1.0\r\nNats-Subject: " + stored.subject + "\r\n\r\n"
		stored.subject = fmt.Sprintf("heads.RISK.risk.%s.%s.%d.all.bob.head",
			at.Session, pick(v, "x", "\xff"), v.Uint32())
	}
	return append(records, stored)
}

func (v *vandal) event() *schema.MonthEvent {
	e := &schema.MonthEvent{Month: v.otherMonth(), Session: v.sessionID(), Edition: pick[uint32](v, 1, 2, 1<<20),
		Time: pick[int64](v, 1, schema.MaxDeadline),
		State: pick(v, schema.MonthReady, schema.MonthStarting, schema.MonthSent, schema.MonthDone, schema.MonthSpent,
			schema.MonthAlive)}
	if e.State == schema.MonthStarting {
		e.Absent = pick[schema.Members](v, 0, 1, 1<<schema.MaxMembers-1)
	}
	return e
}

// announcement returns a first part for session, in which some numbers are extreme.
func (v *vandal) announcement(session string) []byte {
	a := v.manifest
	a.Manifest.Session, a.Manifest.Covers = session, pick(v, v.otherMonth(), "")
	a.Accounts = pick(v, a.Accounts, 0, math.MaxUint32)
	fields := reflect.ValueOf(&a.Manifest).Elem()
	for range v.IntN(6) {
		if field := fields.Field(1 + v.IntN(fields.NumField()-1)); field.CanUint() {
			field.SetUint(pick[uint64](v, 0, 1, 1000, math.MaxUint64>>(64-field.Type().Bits())))
		}
	}
	return schema.Encode(schema.PartBody{Width: pick[uint32](v, 1, 1, 1, 0, math.MaxUint32), Data: schema.Encode(a)})
}
