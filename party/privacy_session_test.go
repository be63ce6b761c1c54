package party_test

import (
	"fmt"
	"iter"
	"math/big"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"

	"riskprop/crypto/biprime"
	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// The privacy tests check what banks can learn, where other tests check what they compute. They
// record honest sessions of every version that schema.VersionFeatures knows, and recover each
// secret random value from the messages, without pinned bytes. PROTOCOL.md, section 6.1, lists the
// values.
//
// A value can look random and still be public. The tests therefore repeat a bank's Round.Send with
// one input changed: a secret value changes with the bank's root key, and a fresh one with the
// transcript.

// A mailing holds the plaintext of one bank's messages in one round, by recipient.
type mailing map[int][]byte

// A turn is one bank's part in one round.
type turn struct {
	bank    int
	round   party.Round
	plan    party.Plan
	secrets *party.Secrets
	sent    mailing
	inbox   party.Inbox
}

func (u *turn) String() string { return fmt.Sprintf("bank %d in %s", u.bank, u.plan.Name) }

// resend returns the messages that the bank would have sent with the given secrets.
func (u *turn) resend(s *party.Secrets) mailing {
	sent := mailing{}
	for chunk, err := range u.round.Send(s) {
		if err != nil {
			panic(err)
		}
		sent[chunk.To] = append(sent[chunk.To], chunk.Data...)
	}
	return sent
}

// width returns the size of the elements that the bank sends to a recipient, or 0 if it sends none.
func (u *turn) width(to int) int {
	for _, m := range u.plan.Messages {
		if m.From == u.bank && m.To == to {
			return m.Width
		}
	}
	return 0
}

// numbers decodes the message in sent for a recipient as a list of unsigned integers.
func (u *turn) numbers(sent mailing, to int) (numbers []*big.Int) {
	for element := range slices.Chunk(sent[to], max(u.width(to), 1)) {
		numbers = append(numbers, new(big.Int).SetBytes(element))
	}
	return numbers
}

// firstElements returns the first element of each message in sent.
func (u *turn) firstElements(sent mailing) mailing {
	first := mailing{}
	for to, data := range sent {
		first[to] = data[:u.width(to)]
	}
	return first
}

// kind returns the round's name without its counters, such as "scores" for "scores.0.1".
func (u *turn) kind() string {
	kind, _, _ := strings.Cut(u.plan.Name, ".")
	return kind
}

// recordedRound wraps a round and its successors, and appends a turn for each to turns.
type recordedRound struct {
	party.Round
	turn  *turn
	turns *[]*turn
}

func recordRound(round party.Round, bank int, turns *[]*turn) party.Round {
	return recordedRound{round, &turn{bank: bank, round: round, plan: round.Plan(), sent: mailing{}}, turns}
}

func (r recordedRound) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	r.turn.secrets = s
	*r.turns = append(*r.turns, r.turn)
	return func(yield func(party.Chunk, error) bool) {
		for chunk, err := range r.Round.Send(s) {
			r.turn.sent[chunk.To] = append(r.turn.sent[chunk.To], chunk.Data...)
			if !yield(chunk, err) {
				return
			}
		}
	}
}

func (r recordedRound) Next(in party.Inbox) (party.Round, error) {
	r.turn.inbox = in
	next, err := r.Round.Next(in)
	if err != nil || next.Plan().Final {
		return next, err
	}
	return recordRound(next, r.turn.bank, r.turns), nil
}

// A recordedSetting describes a session to record.
type recordedSetting struct {
	version       uint8
	banks         int
	alerts        bool
	neighbourhood bool
	accounts      int // number of accounts of bank 0; see readBooks
	keyBits       int
}

func (s recordedSetting) String() string {
	return fmt.Sprintf("version %d, %d banks, alerts %t, neighbourhood %t",
		s.version, s.banks, s.alerts, s.neighbourhood)
}

// A recording holds an honest propagation, including its key generation.
type recording struct {
	recordedSetting
	threshold int
	manifest  schema.PropagateManifest
	ledgers   []*ledger.Ledger
	turns     []*turn // in the order in which the banks sent
	log       *partytest.Log
	form      *biprime.Form
	key       *paillier.Key
	shares    []*big.Int // the banks' key shares
}

// verifiesKey reports whether the session verifies its modulus, as protocol 7 does.
func (s recordedSetting) verifiesKey() bool { return schema.VersionFeatures(s.version).VerifiedKey }

// recordedNoise is the standard deviation of the noise, in sessions that allow it. It is too small
// to change the order of bank 0's scores.
const recordedNoise = 0.0001

// newestVersion returns the highest manifest version.
func newestVersion() uint8 {
	version := uint8(schema.ManifestVersion1)
	for schema.VersionFeatures(version+1).Protocol != 0 {
		version++
	}
	return version
}

// recordings caches the result of recordSession.
var recordings = make(map[recordedSetting]*recording)

// forEachRecording runs test on sessions of three banks in every version, with and without alerts
// where the version has them. Further sessions in the oldest and the newest version have the other
// method, larger thresholds, and a bank that is not among the first 2t+1. With slow tests, so has
// the oldest version with alerts. A sample has only three banks in the newest version.
func forEachRecording(t *testing.T, test func(*testing.T, *recording)) {
	long.NoRace(t)
	for version := uint8(schema.ManifestVersion1); version <= newestVersion(); version++ {
		if long.Sampled() && version != newestVersion() {
			continue
		}
		settings := []recordedSetting{{banks: 3}}
		hasAlerts := schema.VersionFeatures(version).OwnKey
		if hasAlerts {
			settings = append(settings, recordedSetting{banks: 3, alerts: true})
		}
		switch {
		case version == schema.ManifestVersion1:
			settings = append(settings, recordedSetting{banks: 8})
		case version == newestVersion(), version == schema.ManifestVersion3 && long.Enabled():
			settings = append(settings, recordedSetting{banks: 3, neighbourhood: true},
				recordedSetting{banks: 6, alerts: true, neighbourhood: true})
		}
		for _, s := range settings {
			if long.Sampled() && s.banks > 3 {
				continue
			}
			s.version = version
			s.accounts = 300
			s.keyBits = 512
			t.Run(s.String(), func(t *testing.T) { test(t, recordSession(t, s)) })
		}
	}
}

// recordSession returns the recording of a session, and seeds the system's randomness for t.
func recordSession(t *testing.T, s recordedSetting) *recording {
	t.Helper()
	cryptotest.SetGlobalRandom(t, 1)
	if recordings[s] == nil {
		r := &recording{recordedSetting: s, threshold: (s.banks - 1) / 2}
		if err := r.run(); err != nil {
			t.Fatal(err)
		}
		recordings[s] = r
	}
	cryptotest.SetGlobalRandom(t, 2) // the test must not draw the recording's values again
	return recordings[s]
}

func bankName(bank int) string { return fmt.Sprint("bank", bank) }

// run runs the key generation, unless it is part of the propagation, and then the propagation.
func (r *recording) run() error {
	var names []string
	for bank := range r.banks {
		names = append(names, bankName(bank))
	}
	roster, ids, err := partytest.Identities(names...)
	if err != nil {
		return err
	}
	newForm := biprime.NewForm
	if r.verifiesKey() {
		newForm = biprime.NewPublicForm
	}
	if r.form, err = newForm(r.keyBits, r.banks); err != nil {
		return err
	}
	r.log = partytest.NewLog(roster) // no replay: no faults are injected
	r.setManifest(roster)
	configs := slices.Repeat([]propagate.Config{{Roster: roster}}, r.banks)
	if !r.manifest.OwnKey() {
		m := schema.KeygenManifest{Version: r.version, Session: r.manifest.KeySession, Roster: roster.Digest(),
			KeyBits: uint32(r.keyBits), Threshold: uint32(r.threshold), Kappa: 80, Batch: 64, TrialTo: 4096}
		session := party.Session{Proto: schema.Keygen, ID: m.Session, Roster: roster}
		ends, err := r.play(session, ids, func(int) (party.Round, [32]byte, error) {
			first, err := keygen.Start(m, roster)
			return first, keygen.Input(m), err
		})
		if err != nil {
			return err
		}
		for bank, end := range ends {
			done := end.(*keygen.Done)
			configs[bank] = propagate.Config{Roster: roster, Key: done.Key, KeyID: done.ID, Share: done.Share}
			r.key, r.manifest.Key = done.Key, done.ID
		}
	}
	if err := r.readBooks(names); err != nil {
		return err
	}
	session := party.Session{Proto: schema.Propagate, ID: r.manifest.Session, Roster: roster}
	ends, err := r.play(session, ids, func(bank int) (party.Round, [32]byte, error) {
		c := configs[bank]
		c.Manifest, c.Ledger = r.manifest, r.ledgers[bank]
		first, err := propagate.Start(c)
		return first, c.Input(), err
	})
	if err != nil {
		return err
	}
	if r.manifest.OwnKey() {
		r.key = ends[0].(*propagate.Done).Key.Key
	}
	r.recoverKeyShares()
	return nil
}

// setManifest chooses two iterations. If the session allows noise, it adds that and, for flow, a
// second period. More than three banks use the full randomizer.
func (r *recording) setManifest(roster *schema.Roster) {
	m := schema.PropagateManifest{Version: r.version, Session: "run", Roster: roster.Digest(), Periods: 1,
		OwnFunds: true, ScoreBits: 44, WeightBits: 40, Delta: []uint64{1 << 39, 1 << 39}, MaxEdges: schema.MaxEdges1,
		FullRandomizer: r.banks > 3}
	if m.OwnKey() {
		m.KeyBits, m.Threshold = uint32(r.keyBits), uint32(r.threshold)
	} else {
		m.KeySession = "key"
	}
	if r.alerts {
		m.AlertShare = schema.ShareUnit / 10
	} else if schema.VersionFeatures(r.version).Extended {
		m.Noise = recordedNoise * schema.ShareUnit
		m.Periods = 2
	}
	if r.neighbourhood {
		m.Neighbourhood, m.OwnFunds = true, false
		m.Periods, m.Delta = 1, nil
	}
	r.manifest = m
}

// readBooks sets r.ledgers. Bank 0's accounts all have different scores. The even ones pay bank 1,
// the odd ones bank 2, and every tenth pays both. The other banks have a few accounts, which pay
// the next of these banks. All payments recur in each period, and have the smallest amount, at
// which the neighbourhood method does not scale the noise of an account with one edge.
func (r *recording) readBooks(names []string) error {
	const few = 8
	accounts, payments := make([][]byte, r.banks), make([][]byte, r.banks)
	pay := func(from, account, to int) {
		for _, bank := range []int{from, to} {
			for period := range r.manifest.Periods {
				payments[bank] = fmt.Appendf(payments[bank], "a%05d,%s,a%05d,%s,0.0001,%d\n",
					account, names[from], account%few, names[to], period)
			}
		}
	}
	for account := range r.accounts {
		accounts[0] = fmt.Appendf(accounts[0], "a%05d,%.9f\n", account, float64(account+1)/float64(r.accounts+1))
		pay(0, account, 1+account%2)
		if account%10 == 0 {
			pay(0, account, 2)
		}
	}
	for bank := 1; bank < r.banks; bank++ {
		for account := range few {
			accounts[bank] = fmt.Appendf(accounts[bank], "a%05d,0.%d%d\n", account, bank, account)
			pay(bank, account, 1+bank%(r.banks-1))
		}
	}
	const header = "id_source,bank_source,id_destination,bank_destination,amount,period\n"
	for bank, name := range names {
		l, err := ledgertest.Read(propagate.Rules(r.manifest), name, names,
			ledger.File{Data: append([]byte("id,risk_score\n"), accounts[bank]...)},
			ledger.File{Data: append([]byte(header), payments[bank]...)})
		if err != nil {
			return err
		}
		r.ledgers = append(r.ledgers, l)
	}
	return nil
}

// play records a session and returns each bank's final round. start returns a bank's first round
// and the digest of its input.
func (r *recording) play(session party.Session, ids []*party.Identity,
	start func(bank int) (party.Round, [32]byte, error)) (ends []party.Round, err error) {
	var machines []*party.Machine
	for bank, id := range ids {
		first, input, err := start(bank)
		if err != nil {
			return nil, err
		}
		m, err := party.NewMachine(session, id, input, recordRound(first, bank, &r.turns))
		if err != nil {
			return nil, err
		}
		machines = append(machines, m)
	}
	err = partytest.Run(r.log, machines...)
	for _, m := range machines {
		ends = append(ends, m.Round())
	}
	return ends, err
}

// turnOf returns a bank's last turn in a round with the given name.
func (r *recording) turnOf(bank int, name string) *turn {
	for _, u := range slices.Backward(r.turns) {
		if u.bank == bank && u.plan.Name == name {
			return u
		}
	}
	panic(fmt.Sprintf("bank %d has no turn in %s", bank, name))
}

// turnAfter returns the bank's turn in the round last, as if change had been applied to each of its
// inboxes from the round first on. The turn keeps the bank's secrets.
func (r *recording) turnAfter(t *testing.T, bank int, first, last string, change func(string, *party.Inbox)) *turn {
	t.Helper()
	round := r.turnOf(bank, first).round
	for name := first; name != last; name = round.Plan().Name {
		in := r.turnOf(bank, name).inbox
		change(name, &in)
		var err error
		if round, err = round.Next(in); err != nil {
			t.Fatal(err)
		}
	}
	u := *r.turnOf(bank, last)
	u.round = round
	return &u
}

// recoverKeyShares computes r.shares from the banks' messages (PROTOCOL.md, section 2.12).
func (r *recording) recoverKeyShares() {
	var sums, published []*big.Int
	for bank := range r.banks {
		sum := new(big.Int)
		for dealer := range 2*r.threshold + 1 {
			u := r.turnOf(dealer, "product.2")
			sum.Add(sum, u.signedNumbers(u.sent, bank)[0])
		}
		sums = append(sums, sum)
		published = append(published, new(big.Int).Mod(sum, r.key.N))
	}
	d := paillier.Derivation{Parties: r.banks, Threshold: r.threshold, Kappa: r.key.Kappa, N: r.key.N}
	for bank, sum := range sums {
		r.shares = append(r.shares, d.KeyShare(bank+1, sum, published))
	}
}

// signedNumbers is like numbers, but for signed integers (PROTOCOL.md, section 2.8).
func (u *turn) signedNumbers(sent mailing, to int) []*big.Int {
	numbers := u.numbers(sent, to)
	for _, x := range numbers {
		x.Sub(x, powerOfTwo(8*u.width(to)-1))
	}
	return numbers
}

func powerOfTwo(bits int) *big.Int { return new(big.Int).Lsh(big.NewInt(1), uint(bits)) }

// decrypt returns the plaintexts of ciphertexts, using t+1 key shares.
func (r *recording) decrypt(ciphertexts []*big.Int) []*big.Int {
	v := r.key.Ring().Vector(ciphertexts)
	var points []int
	var partials []*modular.Vector
	for bank, share := range r.shares[:r.threshold+1] {
		points = append(points, bank+1)
		partials = append(partials, r.key.PartialDecrypt(share, r.key.Residues(v)))
	}
	plaintexts, err := r.key.Decrypt(v, points, partials)
	if err != nil {
		panic(err)
	}
	return plaintexts
}

// ciphertexts returns the ciphertexts that u re-randomizes, in the order of their recipients. A
// score that goes to several banks is listed once.
func (r *recording) ciphertexts(u *turn, sent mailing) (all []*big.Int) {
	switch u.kind() {
	case "scores":
		listed := make(map[string]bool)
		for to := range r.banks {
			for _, c := range u.numbers(sent, to) {
				if to != u.bank && !listed[string(c.Bytes())] {
					listed[string(c.Bytes())] = true
					all = append(all, c)
				}
			}
		}
	case "final":
		all = u.numbers(sent, u.bank)
	case "mask":
		residues := u.numbers(sent, party.Everybody)
		for j := 1; j <= r.threshold; j++ {
			for _, c := range u.numbers(sent, (u.bank+r.banks-j)%r.banks) {
				c.Mul(c, r.key.N)
				all = append(all, c.Add(c, residues[len(all)]))
			}
		}
	}
	return all
}
