package exampledata

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"riskprop/party/partytest/long"
)

func mustGenerate(t testing.TB, w World, size Size) *Network {
	t.Helper()
	n, err := w.Generate(size)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func mustFolders(t testing.TB, n *Network, periods int) []Folder {
	t.Helper()
	folders, err := n.Export(Layout{Periods: periods})
	if err != nil {
		t.Fatal(err)
	}
	return folders
}

// These digests must never change, so that published figures stay reproducible.
func TestSeedsGiveTheSameData(t *testing.T) {
	for _, c := range []struct {
		size    Size
		periods int
		digest  string
	}{
		{Size{3, 2000, 1}, 1, "6f9babb56df28395"},
		{Size{3, 2000, 2}, 1, "678a666262c9862b"},
		{Size{5, 100, 1}, 4, "7dea70c4eb1cdcfe"},
	} {
		hash := sha256.New()
		for _, f := range mustFolders(t, mustGenerate(t, World{}, c.size), c.periods) {
			for _, text := range [][]byte{[]byte(f.Bank), f.Accounts, f.Transactions, f.Labels} {
				fmt.Fprintf(hash, "%d\n%s", len(text), text)
			}
		}
		if got := fmt.Sprintf("%x", hash.Sum(nil)[:8]); got != c.digest {
			t.Errorf("%+v in %d periods: the data have the digest %s, not %s", c.size, c.periods, got, c.digest)
		}
	}
}

// An interbank payment appears in both banks' files, and every account is listed by its bank. Cash
// deposits appear as transactions only after period 0, whose cash is in the accounts file.
func TestGeneratedFilesAreConsistent(t *testing.T) {
	folders := mustFolders(t, mustGenerate(t, World{}, Size{3, 2000, 1}), 4)
	accounts, between := make(map[string]bool), make(map[string]int)
	for _, f := range folders {
		for _, row := range rows(f.Accounts) {
			accounts[f.Bank+"/"+row[0]] = true
		}
		for _, row := range rows(f.Labels) {
			if !accounts[f.Bank+"/"+row[0]] {
				t.Errorf("%s has a label and no account", row[0])
			}
		}
	}
	if len(accounts) != 2000 {
		t.Errorf("%d accounts", len(accounts))
	}
	cash, outside := 0, 0
	for _, f := range folders {
		for _, row := range rows(f.Transactions) {
			switch source, destination := row[1], row[3]; {
			case source == "":
				cash++
				if row[5] == "0" || row[6] != "cash" || destination != f.Bank {
					t.Errorf("cash: %q", row)
				}
				continue
			case source == elsewhere || destination == elsewhere:
				outside++
			case source != destination:
				if source == f.Bank {
					between[strings.Join(row, ",")]++
				} else {
					between[strings.Join(row, ",")]--
				}
			}
			for _, end := range []int{0, 2} {
				if row[end+1] != elsewhere && !accounts[row[end+1]+"/"+row[end]] {
					t.Errorf("no account for %q", row)
				}
			}
		}
	}
	for row, sides := range between {
		if sides != 0 {
			t.Errorf("%s is not in both files", row)
		}
	}
	if cash < 100 || outside < 1000 || len(between) < 1000 {
		t.Errorf("cash %d, outside %d, between banks %d", cash, outside, len(between))
	}
}

// The number of launderers matches the parameters, every scheme shape occurs, and most launderers
// also have ordinary income.
func TestLaunderers(t *testing.T) {
	long.NoRace(t)
	n := mustGenerate(t, World{}, Size{3, 30_000, 1})
	roles, launderers, employed := make(map[string]int), 0, 0
	paid := make(map[int]bool)
	for _, p := range n.payments {
		paid[p.to] = paid[p.to] || p.kind == purchase || p.kind == wages || p.kind == pension
	}
	for i, a := range n.accounts {
		if a.role != "" {
			launderers++
			roles[a.role]++
			if paid[i] {
				employed++
			}
		}
	}
	if launderers < 340 || launderers > 375 { // 1 % of 37,500
		t.Errorf("%d launderers", launderers)
	}
	if len(roles) != 2*len(shapes()) {
		t.Errorf("roles: %v", roles)
	}
	if share := 100 * employed / launderers; share < 50 || share > 80 {
		t.Errorf("%d %% of the launderers have wages or a pension", share)
	}
}

// In the one-bank world, schemes stay within a bank, with at most one exception per bank.
func TestOneBank(t *testing.T) {
	long.NoRace(t)
	across := func(world string) (crossing, all int) {
		at := slices.IndexFunc(Worlds(), func(w World) bool { return w.Name == world })
		n := mustGenerate(t, Worlds()[at], Size{3, 30_000, 1})
		for _, p := range n.payments {
			if from, to := n.accounts[p.from], n.accounts[p.to]; from.role != "" && to.role != "" && p.cents > 100_00 {
				all++
				if from.bank != to.bank {
					crossing++
				}
			}
		}
		return crossing, all
	}
	if crossing, all := across("base"); crossing < all/2 {
		t.Errorf("base: %d of %d payments cross banks", crossing, all)
	}
	if crossing, all := across("one-bank"); crossing > all/10 {
		t.Errorf("one bank: %d of %d payments cross banks", crossing, all)
	}
}

func TestInvalidSizeOrPeriodsRejected(t *testing.T) {
	for want, size := range map[string]Size{
		"a labelled network needs at least 100 accounts, got 99": {3, 99, 1},
		"banks must be between 3 and 31, got 2":                  {2, 100, 1},
	} {
		if _, err := (World{}).Generate(size); err == nil || err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
	}
	if _, err := mustGenerate(t, World{}, Size{3, 100, 1}).Export(Layout{Periods: 29}); err == nil {
		t.Error("29 periods are accepted")
	}
}

func TestDistributions(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	h, below := longTail{0, 1000, 2000, 9000}, make([]int, 3)
	for range 10_000 {
		x := h.draw(r)
		for i, limit := range h[1:] {
			if x <= limit {
				below[i]++
			}
		}
	}
	if below[0] < 4900 || below[0] > 5200 || below[1] < 7350 || below[1] > 7650 || below[2] != 10_000 {
		t.Errorf("%d of 10,000 values are below the limits", below)
	}
	z, ranks := newZipf(100), make([]int, 100)
	for range 10_000 {
		ranks[z.draw(r)]++
	}
	if ranks[0] < 1800 || ranks[0] > 2060 || ranks[1] < 850 || ranks[1] > 1080 {
		t.Errorf("ranks: %v", ranks)
	}
}
