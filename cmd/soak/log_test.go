package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nkeys"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/crypto/seal"
	"riskprop/party"
	"riskprop/schema"
)

// reader reads the whole log with the identities of all members.
type reader struct {
	logs   map[string]*jet.Log
	roster *schema.Roster
	votes  []string // subjects of the votes that were read
}

func newReader(t *testing.T, s *soak) *reader {
	t.Helper()
	r := &reader{logs: make(map[string]*jet.Log)}
	ca := func() ([]byte, error) { return os.ReadFile(s.Path("nats", "ca.pem")) }
	var members []schema.Member
	for _, bank := range banks() {
		seed := readSeed(t, s.Path("identities", bank, "identity.yaml"))
		id, err := party.NewIdentity(bank, seed)
		if err != nil {
			t.Fatal(err)
		}
		members = append(members, id.Public())
		raw := seal.Derive(seed[:], "riskprop/v1 nats key")
		pair, err := nkeys.FromRawSeed(nkeys.PrefixByteUser, raw[:])
		if err != nil {
			t.Fatal(err)
		}
		nkey, err := pair.PublicKey()
		if err != nil {
			t.Fatal(err)
		}
		connection, err := jet.Dial(t.Context(), s.Addresses, jet.Credentials{Name: bank, NKey: nkey, Sign: pair.Sign, CA: ca})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(connection.Close)
		if r.logs[bank], err = jet.New(t.Context(), connection, jet.Config{Stream: "RISK", Party: bank, APIPrefix: jet.MemberAPIPrefix}); err != nil {
			t.Fatal(err)
		}
	}
	var err error
	if r.roster, err = schema.NewRoster(members); err != nil {
		t.Fatal(err)
	}
	return r
}

func readSeed(t *testing.T, path string) [32]byte {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(text), "\nseed: ")
	seed, err := hex.DecodeString(strings.TrimSpace(rest))
	if err != nil || len(seed) != 32 {
		t.Fatalf("%s: a seed of %d bytes, %v", path, len(seed), err)
	}
	return [32]byte(seed)
}

// unfinishedSlots returns the slots of the parts that members may have written, or withheld, in the
// two rounds that an abort has left unfinished.
func unfinishedSlots(abort schema.Slot) (slots []schema.Slot) {
	const maxParts = 4 // per message, with the test's short keys
	for _, slot := range []schema.Slot{abort, {Session: abort.Session, Proto: abort.Proto, Round: abort.Round - 1}} {
		for _, slot.From = range banks() {
			for _, slot.To = range append(banks(), schema.All) {
				for slot.Part = range schema.Part(maxParts) {
					slots = append(slots, slot)
				}
			}
		}
	}
	return slots
}

// records returns the digests of all heads, of the parts that they list, and of the parts that
// precede an abort, by subject.
func (r *reader) records(ctx context.Context) (map[string][32]byte, error) {
	records := make(map[string][32]byte)
	recipients := make(map[string]string) // recipient of each part, by subject
	optional := make(map[string]bool)     // subjects of the parts that an abort may have prevented
	caughtUp := errors.New("caught up")
	err := r.logs["alice"].Tail(ctx, 0, bus.Heads, func(record bus.Record) error {
		records[record.Subject] = sha256.Sum256(record.Data)
		event, err := schema.Open(record.Subject, record.Data, r.roster)
		if err != nil {
			return err
		}
		if event.Head.Kind == schema.Vote {
			r.votes = append(r.votes, record.Subject)
		}
		for slot := range event.Listed() {
			recipients[slot.Subject()] = slot.To
		}
		if event.Head.Abort != nil {
			for _, slot := range unfinishedSlots(event.Slot) {
				recipients[slot.Subject()] = slot.To
				optional[slot.Subject()] = true
			}
		}
		return nil
	}, func() error { return caughtUp })
	if !errors.Is(err, caughtUp) {
		return nil, err
	}
	for subject, to := range recipients {
		if to == schema.All {
			to = "alice"
		}
		data, err := r.logs[to].Get(ctx, subject)
		if errors.Is(err, bus.ErrNone) && optional[subject] {
			continue
		}
		if err != nil {
			return nil, err
		}
		records[subject] = sha256.Sum256(data)
	}
	return records, nil
}

// wholeLog checks that the log holds only signed heads and their parts, retrying while replicas
// lag, and returns the digests by subject. Votes are omitted, since a member may skip its vote once
// the others have voted.
func (s *soak) wholeLog(t *testing.T) map[string][32]byte {
	t.Helper()
	r := newReader(t, s)
	limit, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for {
		records, err := r.records(limit)
		state, stateErr := s.state(limit)
		if err == nil && stateErr == nil && len(records) == state.records {
			for _, vote := range r.votes {
				delete(records, vote)
			}
			return records
		}
		if !pause(limit, 100*time.Millisecond) {
			t.Fatalf("%d records are signed by members, %d are on the log (%v, %v)", len(records), state.records, err, stateErr)
		}
	}
}

// logState is the log's status, parsed from the operator's command output.
type logState struct {
	records int
	leader  int // index of the server that leads the common stream
}

// state returns the log's status, retrying until it is available or ctx is done.
func (s *soak) state(ctx context.Context) (logState, error) {
	written := regexp.MustCompile(`(?m)^\w+ +heads: (\d+), .*; parts: (\d+), `)
	led := regexp.MustCompile(`(?m)^RISK .* led by nats-(\d)$`)
	for {
		text, err := s.Stream(ctx)
		leader := led.FindStringSubmatch(text)
		if err == nil && leader != nil {
			number, _ := strconv.Atoi(leader[1]) // cannot fail: the pattern matches one digit
			state := logState{leader: number - 1}
			for _, match := range written.FindAllStringSubmatch(text, -1) {
				heads, _ := strconv.Atoi(match[1])
				parts, _ := strconv.Atoi(match[2])
				state.records += heads + parts
			}
			return state, nil
		}
		if !pause(ctx, 100*time.Millisecond) {
			return logState{}, fmt.Errorf("the log cannot be described (%w): %s", err, text)
		}
	}
}

// differences lists up to ten subjects under which two logs differ.
func differences(a, b map[string][32]byte) []string {
	var all []string
	for subject, digest := range a {
		if other, there := b[subject]; !there || other != digest {
			all = append(all, subject)
		}
	}
	for subject := range b {
		if _, there := a[subject]; !there {
			all = append(all, subject)
		}
	}
	return all[:min(len(all), 10)]
}
