package check

import (
	"math"
	"testing"

	"riskprop/exampledata"
	"riskprop/party/config"
	"riskprop/schema"
)

// nationalBank returns the statistics of the first bank in a country whose banks have the given
// market shares. The country has 30 million accounts and 500 million payments, each between a
// distinct random pair.
func nationalBank(shares []float64) *facts {
	const accounts, payments = 30e6, 500e6
	own := shares[0]
	f := &facts{Bank: "alice", Accounts: int(own * accounts), Edges: int(own * (2 - own) * payments)}
	f.sources = make(map[string]int)
	for i, bank := range exampledata.BankNames(len(shares)) {
		f.sources[bank] = int(shares[i] * accounts * -math.Expm1(-own*payments/accounts))
	}
	for _, share := range shares[1:] {
		f.Peers = append(f.Peers, peer{Edges: int(2 * own * share * payments)})
		f.sent += int(own * accounts * -math.Expm1(-share*payments/accounts))
	}
	return f
}

// A national-scale run must fit the default session limits, the record size limits and the quotas
// in docs/performance.md. Its estimated traffic must match that page's formula.
func TestNationalCaseFitsTheLimits(t *testing.T) {
	session, err := config.ParseSession("run.yaml",
		[]byte("version: 4\nkind: propagate\nsession: s\nperiods: 1\niterations: 3\ndelta: 0.8\n"))
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := session.Propagation()
	if err != nil {
		t.Fatal(err)
	}
	alerts, err := config.Parameters{AlertShare: 0.02}.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		shares []float64
		quota  float64
	}{
		{[]float64{0.2, 0.2, 0.2, 0.2, 0.2}, 95e9},
		{[]float64{0.4, 0.15, 0.15, 0.15, 0.15}, 155e9},
		{[]float64{0.4, 0.35, 0.1, 0.1, 0.05}, 140e9},
		{[]float64{0.5, 0.47, 0.01, 0.01, 0.01}, 140e9},
	} {
		f, shared := nationalBank(c.shares), 0
		within := func(name string, need, limit int) {
			if need > limit {
				t.Errorf("%v: %s: %d, the limit is %d", c.shares, name, need, limit)
			}
		}
		for _, p := range f.Peers {
			within("max_edges", p.Edges, int(manifest.MaxEdges))
			shared += p.Edges
		}
		const tags, ciphertext = 32, 1024 // sizes in bytes, for the largest key
		tagParts, scoreParts := schema.Parts(1+shared, tags), schema.Parts(f.Accounts, ciphertext)
		within("max_accounts", f.Accounts, schema.MaxAccounts)
		within("parts of a message", max(tagParts, scoreParts), schema.MaxPart+1)
		within("pages of a head", max(2*tagParts, len(c.shares)*scoreParts)/schema.PerPage, schema.MaxPage)

		members := exampledata.BankNames(len(c.shares))
		written := float64(f.cost(terms{PropagateManifest: manifest, members: members},
			config.DefaultKeyBits).Written)
		own := f.cost(terms{PropagateManifest: alerts, members: members}, config.DefaultKeyBits)
		within("quota", int(own.Written)+own.KeyHigh+own.comparisonHigh-own.Comparison, int(0.8*c.quota))
		page := schema.Head{Kind: schema.Page, Parts: make([]schema.Ref, schema.PerPage)}
		for i := range page.Parts {
			page.Parts[i] = schema.Ref{To: "a-name-of-the-greatest-length-32", Size: schema.MaxRecord}
		}
		pageSize := len(schema.SignHead(schema.Slot{Part: schema.HeadPart}, page, nil))
		within("size of a head", pageSize, schema.MaxHead)
		within("smallest quota of heads", pageSize*int(written)/schema.MaxRecord/schema.PerPage, 64<<20)

		k := float64(f.sent) / float64(f.Accounts)
		if formula := float64(f.Accounts)*(3*(1+k)*512-400) + float64(shared)*64; !(math.Abs(formula/written-1) <= 0.02) {
			t.Errorf("%v: the formula gives %.3g bytes, and check %.3g", c.shares, formula, written)
		}
	}
}
