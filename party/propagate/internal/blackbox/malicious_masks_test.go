package blackbox_test

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// The attacks in this file make two honest helpers decrypt residues whose quotient is the residue
// of a ciphertext that the cheats have chosen. The masks cancel, and t cheats read its plaintext.
// Each attack succeeds in protocol 6, and protocol 7 stops it before any partial decryption.

const (
	heistAccounts  = 20 // number of accounts of each bank
	heistPerPacked = 10 // number of stolen scores in one ciphertext
	heistSlotBits  = 25 // size of a stolen score, which has 24 fractional bits
)

// A heist is a session with an honest key, in which the first t banks try to read the scores that
// bank 0 receives from the last bank. Each bank's budget is one alert.
type heist struct {
	*session6
	shared  *partytest.Log
	all     []*partytest.Reader // the cheats, the honest banks and an auditor
	cheats  int
	key     *paillier.Key
	shares  []*big.Int      // the cheats' key shares
	secrets []int           // the last bank's scores in ascending order, in units of 2^-24
	loot    *modular.Vector // those scores, encrypted and packed
}

// newHeist runs the session up to the final round. Bank 0 applies alter to its messages.
func newHeist(t *testing.T, version uint8, banks int, alter alteration) *heist {
	h := &heist{cheats: (banks - 1) / 2}
	var ledgers []*ledger.Ledger
	ledgers, h.secrets = heistLedgers(t, banks)
	h.session6 = newSeededSession(t, version, ledgers, func(m *schema.PropagateManifest) { m.AlertShare = 20_000 })
	alterations := make([]alteration, banks)
	for cheat := range h.cheats {
		alterations[cheat] = unaltered
	}
	alterations[0] = alter
	alterations[banks-1] = tamper("scores.0.0", 0, func(data []byte) []byte { // captures bank 0's input
		h.loot = mustDecode(t, h.key.Ring(), data).Horner(heistPerPacked, heistSlotBits)
		return data
	})
	h.shared = h.log(t)
	h.all = h.readers(h.shared, alterations...)
	advanceTo(t, "scores.0.0", h.all...)
	for cheat := range h.cheats {
		// A cheat's round is wrapped, so its share comes from a replay.
		replay := h.reader(h.shared, cheat, nil)
		advanceTo(t, "scores.0.0", replay)
		key, share := keyIn(replay.Machine.Round())
		h.key = key
		h.shares = append(h.shares, share)
	}
	advanceTo(t, "final", h.all...)
	return h
}

// heistLedgers returns ledgers in which each account of the last bank pays bank 0, and that bank's
// scores in ascending order.
func heistLedgers(t *testing.T, count int) (ledgers []*ledger.Ledger, scores []int) {
	var names []string
	for i := range count {
		names = append(names, fmt.Sprintf("bank%02d", i))
	}
	var harmless, risky, payments string
	for a := range heistAccounts {
		scores = append(scores, 12345+a*777_777)
		harmless += fmt.Sprintf("a%02d,0\n", a)
		risky += fmt.Sprintf("a%02d,%.12f\n", a, float64(scores[a])/(1<<24))
		payments += fmt.Sprintf("a%02d,%s,a00,%s,50,0\n", a, names[count-1], names[0])
	}
	banks := map[string]bank{names[0]: {harmless, payments}, names[count-1]: {risky, payments}}
	for _, name := range names[1 : count-1] {
		banks[name] = bank{accounts: harmless}
	}
	return readWith(t, ledger.Rules{OwnFunds: true, Reconcile: true}, "", banks, names), scores
}

// An opening identifies the partial decryptions that an honest helper publishes for an owner.
type opening struct {
	log           *partytest.Log
	witness       *party.Machine // an unwrapped machine that has read log up to the open round
	owner, helper int
	earlier       int // number of owners whose partial decryptions precede these in helper's broadcast
}

// residues decodes count residues of a bank's broadcast of one part, starting at index first.
func (h *heist) residues(log *partytest.Log, round, from, first, count int) *modular.Vector {
	slot := h.headSlot(round, from)
	slot.Part = 0
	body, err := schema.Decode[schema.PartBody](log.Records[slot.Subject()], schema.MaxRecord)
	if err != nil {
		h.t.Fatalf("%s: %v", slot.Subject(), err)
	}
	ring := h.key.ResidueRing()
	return mustDecode(h.t, ring, body.Data[first*ring.Width():][:count*ring.Width()])
}

// read returns the scores that the cheats read from the log in ascending order, given that the
// residues of marked are those of plain times those of h.loot. It returns nil if a helper has not
// come to the open round.
func (h *heist) read(marked, plain opening) (scores []int) {
	if marked.witness.Name() != "open" || plain.witness.Name() != "open" {
		return nil
	}
	// Any number below N is a ciphertext that equals its own residue.
	residues := mustDecode(h.t, h.key.ResidueRing(), openedFor(plain.witness.Round(), plain.owner))
	cover := h.key.Ring().Vector(residues.Ints()[:h.loot.Len()])
	sums, covers := h.decrypt(cover.Mul(h.loot), marked), h.decrypt(cover, plain)
	for i, packed := range sums {
		packed.Sub(packed, covers[i])
		packed.Mod(packed, h.key.N)
		for range heistPerPacked {
			scores = append(scores, int(packed.Uint64()%(1<<heistSlotBits)))
			packed.Rsh(packed, heistSlotBits)
		}
	}
	slices.Sort(scores)
	return scores
}

// decrypt decrypts ciphertexts with the cheats' shares and the partial decryptions of o.
func (h *heist) decrypt(ciphertexts *modular.Vector, o opening) []*big.Int {
	perOwner := len(openedFor(o.witness.Round(), o.owner)) / h.key.ResidueRing().Width() // all banks are equally large
	first := o.earlier * perOwner
	points := []int{o.helper + 1}
	partials := []*modular.Vector{h.residues(o.log, o.witness.Number(), o.helper, first, ciphertexts.Len())}
	for cheat, share := range h.shares {
		points = append(points, cheat+1)
		partials = append(partials, h.key.PartialDecrypt(share, h.key.Residues(ciphertexts)))
	}
	plaintexts, err := h.key.Decrypt(ciphertexts, points, partials)
	if err != nil {
		h.t.Fatal(err)
	}
	return plaintexts
}

// isHonest reports whether slot belongs to an honest bank.
func (h *heist) isHonest(slot schema.Slot) bool {
	member, _ := h.roster.Index(slot.From)
	return member >= h.cheats
}

// checkNothingDecrypted fails the test if log has a part that an honest bank wrote after the round
// with the number mask. The first such parts are partial decryptions.
func (h *heist) checkNothingDecrypted(log *partytest.Log, mask int) {
	h.t.Helper()
	for _, subject := range log.Order {
		slot, err := schema.ParseSubject(subject)
		if err != nil || (h.isHonest(slot) && slot.Round > mask && slot.Part != schema.HeadPart) {
			h.t.Fatalf("the log has %s", subject)
		}
	}
}

// stopBeforeOpen makes each reader fail with errCrash before it sends or reads anything in the open
// round. The cheats need not take part in it.
func stopBeforeOpen(readers ...*partytest.Reader) {
	for _, r := range readers {
		r.Fault = func(partytest.Step) error {
			if r.Machine.Name() == "open" {
				return errCrash
			}
			return nil
		}
	}
}

// unaltered marks a bank as a cheat, whose verdict is not replayed, without changing its messages.
func unaltered(_ string, chunk party.Chunk) party.Chunk { return chunk }

// fork returns a reader of log with a copy of r's machine, which must be at the start of a round.
func fork(t *testing.T, r *partytest.Reader, log *partytest.Log) *partytest.Reader {
	forked := partytest.NewReader(log, new(*r.Machine))
	t.Cleanup(forked.Close)
	return forked
}

func (s *session6) headSlot(round, member int) schema.Slot {
	session := party.Session{Proto: schema.Propagate, ID: s.configs[0].Manifest.Session}
	return session.HeadSlot(round, s.roster.Member(member).Name)
}

func mustEvent(t *testing.T, log *partytest.Log, slot schema.Slot) schema.Event {
	t.Helper()
	event, err := log.Event(slot.Subject())
	if err != nil {
		t.Fatal(err)
	}
	return event
}

// copyWithheld plays the readers' current round, in which each bank withholds a broadcast of one
// part. Bank i, for each index of sources, copies the broadcast of the honest bank sources[i]: it
// signs that bank's digest unseen, and publishes the part once that bank has. Its sealed messages
// are genuine. copyWithheld returns each reader's error, once none can continue.
func (s *session6) copyWithheld(log *partytest.Log, readers []*partytest.Reader, sources ...int) []error {
	t, round, honest := s.t, readers[0].Machine.Number(), readers[len(sources):]
	draft := s.copyOf(log)
	run(t, honest...)
	part := func(member int) string {
		slot := s.headSlot(round, member)
		slot.Part = 0
		return slot.Subject()
	}
	for cheat, source := range sources {
		if log.Records[part(source)] != nil {
			t.Fatalf("%s is not withheld", part(source))
		}
		slot := s.headSlot(round, cheat)
		sendHead(t, draft, fork(t, readers[cheat], draft), round)
		isSealed := func(other schema.Slot) bool { return other.From == slot.From && other.To != schema.All }
		relay(t, draft, log, isSealed)
		head := mustEvent(t, draft, slot).Head
		copy(head.For(schema.All), mustEvent(t, log, s.headSlot(round, source)).Head.For(schema.All))
		if err := log.Put(slot.Subject(), partytest.SignHead(slot, *head)); err != nil {
			t.Fatal(err)
		}
	}
	run(t, honest...)
	for cheat, source := range sources {
		if err := log.Put(part(cheat), log.Records[part(source)]); err != nil {
			t.Fatal(err)
		}
	}
	return runErrors(readers...)
}

// checkCopierBlamed fails t unless every error publicly blames one of copiers for the mark of a
// withheld part in the given round.
func checkCopierBlamed(t *testing.T, errs []error, round int, copiers ...string) {
	t.Helper()
	for i, err := range errs {
		blame, ok := errors.AsType[*party.Blame](err)
		if !ok || !slices.Contains(copiers, blame.Party) || blame.Slot.Round != round || blame.Private ||
			!strings.Contains(blame.Err.Error(), "part 0 was made for another subject") {
			t.Errorf("honest reader %d: %v, want one of %v blamed for a mark in round %d", i, err, copiers, round)
		}
	}
}

// Of five banks, bank 0 copies the masks of bank 2, and bank 1 those of bank 4. Banks 0 and 3 then
// have the same product of masks. Bank 0 has published the residues of bank 3 times the loot's.
func TestCopiedMasks(t *testing.T) {
	long.Test(t)
	forEachOwnKeyVersion(t, func(t *testing.T, version uint8) {
		var chosen *modular.Vector
		h := newHeist(t, version, 5, tamper("final", party.Everybody, func(data []byte) []byte {
			copy(data, chosen.Append(nil))
			return data
		}))
		final := h.all[0].Machine.Number()
		sendHead(t, h.shared, h.all[3], final)
		chosen = h.residues(h.shared, final, 3, 0, h.loot.Len()).Mul(h.key.Residues(h.loot))
		advanceTo(t, "mask", h.all...)

		stopBeforeOpen(h.all[:h.cheats]...)
		errs := h.copyWithheld(h.shared, h.all, 2, 4)[h.cheats:]
		auditor := h.all[5].Machine
		read := h.read(opening{h.shared, auditor, 0, 2, 0}, opening{h.shared, auditor, 3, 4, 1})
		if version == schema.ManifestVersion3 {
			if err := errors.Join(errs...); err != nil || !slices.Equal(read, h.secrets) {
				t.Errorf("the cheats read %v, want %v; the others have %v", read, h.secrets, err)
			}
			return
		}
		if read != nil {
			t.Errorf("the cheats read %v of %v", read, h.secrets)
		}
		checkCopierBlamed(t, errs, final+1, "bank00", "bank01")
		h.checkNothingDecrypted(h.shared, final+1)
	})
}

// The first bank copies the second's withheld part in a round of the key generation. Protocol 6
// reads the copy, and cannot tell who has spoiled the moduli.
func TestCopiedPartsInKeyGeneration(t *testing.T) {
	long.NoRace(t)
	for _, test := range []struct {
		version uint8
		round   string
	}{{3, "moduli"}, {4, "moduli"}, {4, "challenge"}} {
		t.Run(fmt.Sprintf("version %d, %s", test.version, test.round), func(t *testing.T) {
			s := newSeededSession(t, test.version, randomLedgers(t, 3, 2, false), nil)
			log := s.log(t)
			readers := s.readers(log, unaltered)
			advanceTo(t, test.round, readers...)
			round := readers[0].Machine.Number()
			errs := s.copyWithheld(log, readers, 1)[1:]
			if test.version != schema.ManifestVersion3 {
				checkCopierBlamed(t, errs, round, "bank00")
				return
			}
			for i, err := range errs {
				if failed, ok := errors.AsType[*party.RoundError](err); !ok || failed.Round != round {
					t.Errorf("honest reader %d: %v, want an error without a culprit in round %d", i, err, round)
				}
			}
		})
	}
}

// A view is one of the histories that a dishonest log shows, with the banks that read it.
type view struct {
	log            *partytest.Log
	cheats, honest []*partytest.Reader
}

// newView returns a copy of the session so far, which copies of cheats and of the banks with the
// indexes in honest continue.
func (h *heist) newView(cheats []*partytest.Reader, honest []int) view {
	v := view{log: partytest.NewLog(h.roster)} // no replay: the verdicts depend on two logs
	relay(h.t, h.shared, v.log, func(schema.Slot) bool { return true })
	for _, r := range cheats {
		v.cheats = append(v.cheats, fork(h.t, r, v.log))
	}
	stopBeforeOpen(v.cheats...)
	for _, member := range honest {
		v.honest = append(v.honest, fork(h.t, h.all[member], v.log))
	}
	return v
}

// playViews runs the banks of both views as far as they get, and returns the honest banks' errors.
// The log copies the honest banks' records up to round last from each view to the other. A bank
// that waits votes to continue without the others, if it can.
func (h *heist) playViews(views [2]view, last int) (errs []error) {
	isShown := func(slot schema.Slot) bool { return h.isHonest(slot) && slot.Round <= last }
	for records := -1; records < len(views[0].log.Order)+len(views[1].log.Order); {
		records = len(views[0].log.Order) + len(views[1].log.Order)
		errs = nil
		for i, v := range views {
			relay(h.t, views[1-i].log, v.log, isShown)
			readers := slices.DeleteFunc(slices.Concat(v.cheats, v.honest), func(r *partytest.Reader) bool {
				return r.Err() != nil
			})
			for k, err := range runErrors(readers...) {
				if _, votes := readers[k].Machine.Vote(true); votes && err == nil {
					_, _ = readers[k].Settle() // an error stays in the reader
				}
			}
			for _, r := range v.honest {
				errs = append(errs, r.Err())
			}
		}
	}
	return errs
}

// Three of seven banks collude with the log. Bank 2 signs two lists of masks, of which the first
// includes the loot. The log shows that one to bank 3, and the other to bank 4. All three banks are
// helpers of bank 1. The cheats take part in both views, and each honest bank in only one.
func TestTwoViewsOfMasks(t *testing.T) {
	long.Test(t)
	forEachOwnKeyVersion(t, func(t *testing.T, version uint8) {
		h := newHeist(t, version, 7, unaltered)
		advanceTo(t, "mask", h.all...)
		mask := h.all[0].Machine.Number()
		marking := h.reader(h.shared, 2, tamper("mask", party.Everybody, func(data []byte) []byte {
			masks := mustDecode(t, h.key.ResidueRing(), data).Slice(0, h.loot.Len())
			copy(data, masks.Mul(h.key.Residues(h.loot)).Append(nil))
			return data
		}))
		advanceTo(t, "mask", marking)
		cheats := [2][]*partytest.Reader{{h.all[0], h.all[1], marking}, h.all[:h.cheats]}

		// In each split, both views have a majority.
		for _, split := range [][2][]int{{{3}, {4, 5, 6}}, {{3, 5}, {4, 6}}, {{3, 5, 6}, {4}}} {
			views := [2]view{h.newView(cheats[0], split[0]), h.newView(cheats[1], split[1])}
			errs := h.playViews(views, mask) // the log hides all that would expose it
			if err := errors.Join(errs...); err != nil {
				t.Fatalf("split %v: %v", split, err)
			}
			read := h.read(opening{views[0].log, views[0].honest[0].Machine, 1, 3, 1},
				opening{views[1].log, views[1].honest[0].Machine, 1, 4, 0})
			if version == schema.ManifestVersion3 {
				if !slices.Equal(read, h.secrets) {
					t.Errorf("split %v: the cheats read %v, want %v", split, read, h.secrets)
				}
				continue
			}
			if read != nil {
				t.Errorf("split %v: the cheats read %v of %v", split, read, h.secrets)
			}
			// Each honest bank waits for the heads of the other view, so the log must show them.
			for i, err := range h.playViews(views, math.MaxInt) {
				if !errors.Is(err, party.ErrSplit) || party.Culprit(err) != "" {
					t.Errorf("split %v: honest bank %d: %v, want a split view without a culprit", split, i, err)
				}
			}
			h.checkNothingDecrypted(views[0].log, mask)
			h.checkNothingDecrypted(views[1].log, mask)
		}
	})
}
