package check

import (
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"riskprop/bus"
	"riskprop/bus/archive"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/engine/cost"
	"riskprop/crypto/ladder"
	"riskprop/exampledata"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/local"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// unequalBanks returns the ledgers of three banks holding 60, 30 and 10 % of 1,000 accounts. Most
// accounts pay a hub account at the smallest bank, and a hub at the second bank pays many. Every
// account has own funds and income from a non-member.
func unequalBanks(t *testing.T, rules ledger.Rules, periods int) []*ledger.Ledger {
	const accounts, provider, agency = 1000, 9, 8
	var data []exampledata.Folder
	for _, name := range exampledata.BankNames(3) {
		data = append(data, exampledata.Folder{Bank: name, Accounts: []byte("id,risk_score,own_funds\n"),
			Transactions: []byte("id_source,bank_source,id_destination,bank_destination,amount,period\n")})
	}
	bankOf := func(account int) *exampledata.Folder { return &data[[]int{0, 0, 0, 0, 0, 0, 1, 1, 1, 2}[account%10]] }
	random := rand.New(rand.NewPCG(1, 1))
	pay := func(from, to int, chance float64) {
		if from == to || random.Float64() >= chance {
			return
		}
		row := fmt.Sprintf("A%d,%s,A%d,%s,%d,%d\n",
			from, bankOf(from).Bank, to, bankOf(to).Bank, 1+random.IntN(1000), random.IntN(periods))
		for _, bank := range slices.Compact([]*exampledata.Folder{bankOf(from), bankOf(to)}) {
			bank.Transactions = append(bank.Transactions, row...)
		}
	}
	for account := range accounts {
		bank := bankOf(account)
		bank.Accounts = fmt.Appendf(bank.Accounts, "A%d,%.3f,10\n", account, random.Float64()/2)
		bank.Transactions = fmt.Appendf(bank.Transactions, "X%d,outside,A%[1]d,%s,10,0\n", account, bank.Bank)
		pay(account, provider, 0.7)
		pay(agency, account, 0.3)
		pay(account, random.IntN(accounts), 1)
	}
	in, err := folders.New("unequal banks", "unequal", data, rules)
	if err != nil {
		t.Fatal(err)
	}
	return in.Ledgers
}

// traffic holds, for each bank, the total size of the message parts written by it and addressed to
// it.
type traffic struct {
	written, read map[string]float64
	batches       int // number of batches of candidates that the key search tested
	outcomes      int // bytes of shares that a bank broadcasts in the rank rounds
}

// rankingLuck returns the bytes that a bank writes and reads beyond the mean estimate, given the
// bytes of outcomes that it has broadcast. These tell the number of comparisons, with padding.
func rankingLuck(m schema.PropagateManifest, banks, accounts, outcomes int) (written, read int) {
	passes := float64(8*outcomes) / float64(ladder.Sharing{Parties: banks}.Planes()*accounts)
	written, read = cost.Comparison(m, banks, accounts/banks, passes)
	meanWritten, meanRead := cost.Comparison(m, banks, accounts/banks, cost.MeanPasses)
	return written - meanWritten, read - meanRead
}

func isAddOrRank(round string) bool {
	return strings.HasPrefix(round, "add.") || strings.HasPrefix(round, "rank.")
}

// shareMessages returns the messages of an add or rank round. Parties accept no other sizes.
func shareMessages(plan party.Plan) []party.Message {
	if !isAddOrRank(plan.Name) {
		return nil
	}
	return plan.Messages
}

// outcomeBytes returns the size of the shares that each bank broadcasts if plan is a rank round.
func outcomeBytes(plan party.Plan) int {
	if messages := shareMessages(plan); messages != nil && messages[0].To == party.Everybody {
		return messages[0].Width * messages[0].Max
	}
	return 0
}

// measureTraffic runs a session and returns the propagation and key generation traffic separately.
// It omits heads and the propagation's sealing key exchange, which do not grow with the data. For
// the same reason, it omits the encoding of the many small messages in the add and rank rounds.
func measureTraffic(t *testing.T, m schema.PropagateManifest, ledgers []*ledger.Ledger) (run, key traffic) {
	var banks []string
	for _, l := range ledgers {
		banks = append(banks, l.Bank)
	}
	c, err := local.Start(t.Context(), banks, client.Hooks{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var mu sync.Mutex
	rounds := make(map[int]node.Event)
	c.Observe = func(e node.Event) {
		mu.Lock()
		defer mu.Unlock()
		if e.Kind == node.Began {
			rounds[e.Round] = e
		}
	}
	if _, err := c.Propagate(t.Context(), &m, ledgers); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "evidence")
	if err := c.WriteEvidence(t.Context(), path); err != nil {
		t.Fatal(err)
	}
	run = traffic{written: make(map[string]float64), read: make(map[string]float64)}
	key = traffic{written: make(map[string]float64), read: make(map[string]float64)}
	for _, round := range rounds {
		key.batches = max(key.batches, round.Plan.Attempt)
		run.outcomes += outcomeBytes(round.Plan)
		for _, message := range shareMessages(round.Plan) {
			run.written[banks[message.From]] += float64(message.Width * message.Max)
			for to, bank := range banks {
				if message.To == to || message.To == party.Everybody {
					run.read[bank] += float64(message.Width * message.Max)
				}
			}
		}
	}
	log, err := archive.Open(path, func(r bus.Record) error {
		slot, err := schema.ParseSubject(r.Subject)
		if err != nil || slot.Part != schema.HeadPart {
			return err
		}
		sum := run
		switch round := rounds[slot.Round]; {
		case round.Plan.Phase == schema.Keygen:
			sum = key
		case round.Name == "seal-keys" || round.Name == "seal-secrets" || isAddOrRank(round.Name):
			return nil
		}
		head, err := schema.DecodeHead(r.Data)
		for _, part := range head.Parts {
			sum.written[slot.From] += float64(part.Size)
			for _, bank := range banks {
				if part.To == bank || part.To == schema.All {
					sum.read[bank] += float64(part.Size)
				}
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	log.Close()
	return run, key
}

// Each bank's traffic estimate, made from its own data, is accurate even when the banks differ in
// size.
func TestTrafficOfUnequalBanks(t *testing.T) {
	long.NoRace(t)
	delta := []float64{0.5, 0.5}
	for name, c := range map[string]struct {
		config.Parameters
		periods int
	}{
		"periods":    {config.Parameters{Delta: delta}, 2},
		"open share": {config.Parameters{Method: schema.Neighbourhood, OpenShare: 0.25}, 1},
		"alerts":     {config.Parameters{Delta: delta, AlertShare: 0.02}, 1},
		"hub limit":  {config.Parameters{Method: schema.Neighbourhood, AlertShare: 0.02, HubLimit: 50}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			c.KeyBits, c.Threshold = 256, 1
			m, err := c.Propagate(c.periods)
			if err != nil {
				t.Fatal(err)
			}
			ledgers := unequalBanks(t, propagate.Rules(m).WithHubLimit(c.HubLimit), c.periods)
			run, key := measureTraffic(t, m, ledgers)
			terms := terms{PropagateManifest: m, members: exampledata.BankNames(len(ledgers))}
			moreWritten, moreRead := rankingLuck(m, len(ledgers), 1000, run.outcomes)
			for _, l := range ledgers {
				near := func(what string, estimated int, measured, tolerance float64) {
					if !(math.Abs(float64(estimated)/measured-1) <= tolerance) {
						t.Errorf("%s, %s: %d bytes are estimated, and %.0f measured", l.Bank, what, estimated, measured)
					}
				}
				got := factsOf(l, terms).cost(terms, c.KeyBits)
				near("written", int(got.Written)-got.Key+moreWritten, run.written[l.Bank], 0.1)
				near("read", int(got.Read)-got.KeyRead+moreRead, run.read[l.Bank], 0.1)
				near("read for the key", cost.KeyRead(int(key.written[ledgers[0].Bank])), key.read[l.Bank], 0.2)
			}
		})
	}
}

// Given the number of candidates that a search has needed, the estimate of its bytes is accurate.
func TestCostOfAKey(t *testing.T) {
	long.NoRace(t)
	m, err := config.Parameters{KeyBits: 512}.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	ledgers := unequalBanks(t, propagate.Rules(m), 1)
	_, key := measureTraffic(t, m, ledgers)
	// One more batch is prepared than tested.
	candidate, verification, _ := cost.KeyParts(m.Keygen(), len(ledgers))
	estimated := verification + candidate*(key.batches+1)*int(m.Keygen().Batch)
	if measured := key.written[ledgers[0].Bank]; !(math.Abs(float64(estimated)/measured-1) <= 0.07) {
		t.Errorf("%d batches: %d bytes are estimated, and %.0f measured", key.batches, estimated, measured)
	}
}

// The memory estimate must cover all scores that a party receives in a round, even if it sends few.
func TestMemoryOfASmallBankWithAHub(t *testing.T) {
	m, err := config.Parameters{}.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	small := unequalBanks(t, propagate.Rules(m), 1)[2]
	f := factsOf(small, terms{PropagateManifest: m, members: exampledata.BankNames(3)})
	const payers, ciphertext = 600, 512 // at least 600 accounts at other banks pay the hub
	if got := f.Cost.Memory - cost.Party(0, 0, 0, 0, config.DefaultKeyBits); got < payers*ciphertext {
		t.Errorf("%d bytes do not hold the scores of the hub's payers", got)
	}
}

// A party prefetches if any one message has more than 15 parts, of 1,023 ciphertexts each.
func TestDiskSpaceFollowsTheLongestMessage(t *testing.T) {
	m, err := config.Parameters{}.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		own, bob, charlie int
		prefetches        bool
	}{{15_000, 15_000, 15_000, false}, {15_500, 0, 0, true}, {200, 15_500, 0, true}} {
		f := &facts{Bank: "alice", Accounts: c.own, received: c.bob + c.charlie,
			sources: map[string]int{"alice": c.own, "bob": c.bob, "charlie": c.charlie}}
		want := int64(0)
		if c.prefetches {
			want = 512<<20 + 2*512*int64(c.own+c.bob+c.charlie)
		}
		if got := f.cost(terms{PropagateManifest: m, members: exampledata.BankNames(3)}, 2048).Disk; got != want {
			t.Errorf("%+v: %d bytes, want %d", c, got, want)
		}
	}
}

func TestAssumedAccounts(t *testing.T) {
	sources := map[string]int{"a": 300, "b": 50, "c": 150}
	for name, c := range map[string]struct {
		sources, ceilings map[string]int
		limit             uint32
		previous, all     int
	}{
		"by sources":          {sources, nil, 0, 600, 900},
		"ceilings":            {sources, map[string]int{"a": 70, "b": 100, "c": 5000}, 0, 70, 5070},
		"one limit":           {sources, nil, 400, 400, 700},
		"few own sources":     {map[string]int{"a": 300, "b": 1}, nil, 0, 100, 200},
		"a bank pays nothing": {map[string]int{"b": 50, "c": 150}, nil, 0, 100, 400},
		"no payments":         {nil, nil, 0, 100, 200},
	} {
		f := &facts{Bank: "b", Accounts: 100, sources: c.sources}
		terms := terms{members: []string{"a", "b", "c"}, session: config.Session{Ceilings: c.ceilings}}
		terms.MaxAccounts = c.limit
		previous, _ := f.accountsBefore(terms, 1)
		all, guessed := f.accountsBefore(terms, 2)
		if guessed != (c.ceilings == nil) {
			t.Errorf("%s: guessed: %t", name, guessed)
		}
		if previous != c.previous || all != c.all {
			t.Errorf("%s: %d and %d accounts, want %d and %d", name, previous, all, c.previous, c.all)
		}
	}
}

// If a peer is unknown, as in a month without payments, it is assumed to have this bank's account
// count, not this bank's ceiling.
func TestUnknownMembersAssumedSameSize(t *testing.T) {
	f := &facts{Bank: "b", Accounts: 100}
	terms := terms{members: []string{"a", "b"}, session: config.Session{Ceilings: map[string]int{"a": 70, "b": 900}}}
	if all, guessed := f.accountsBefore(terms, 2); all != 170 || !guessed {
		t.Errorf("%d accounts, guessed: %t", all, guessed)
	}
}
