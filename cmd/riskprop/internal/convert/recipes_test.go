package convert_test

import (
	"encoding/csv"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/convert/sniff"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
)

// exportGenerator builds a random export and records the true amount paid by each payer to each
// payee.
type exportGenerator struct {
	*rand.Rand
	day  int
	rows []string
	want map[[2]string]float64
}

// add appends a row with the columns booked, id, amount and kind, followed by rest.
func (b *exportGenerator) add(id int, amount float64, kind string, rest ...string) {
	row := fmt.Sprintf("2026-10-%02d,T%05d,%.2f,%s,%s\n", b.day, id, amount, kind, strings.Join(rest, ","))
	b.rows = append(b.rows, row)
}

func (b *exportGenerator) expectPayment(payer, payee string, amount float64) {
	b.want[[2]string{payer, payee}] += amount
}

// iban returns one of five IBANs at bank, chosen at random. Each group has its own five.
func (b *exportGenerator) iban(bank string, group int) string {
	return fmt.Sprintf("NL01%s%09d%d", bank, b.IntN(5), group)
}

func (b *exportGenerator) underTwoCodes(id int, amount float64) {
	number := fmt.Sprintf("%08d", b.IntN(5))
	b.add(3*id, amount, "cash", "", "", number, "30-12-34")
	b.expectPayment("", "301234-"+number, amount)
	iban := b.iban("BOBB", 1)
	b.add(3*id+2, amount, "sct", iban, "BOBBNL2A", number, "30-12-34")
	b.expectPayment(iban, "301234-"+number, amount)
	b.add(3*id+1, amount, "fps", number, "30-12-34", number, "30-56-78")
	b.expectPayment("301234-"+number, "305678-"+number, amount)
}

func (b *exportGenerator) asLegs(id int, amount float64) {
	x, y := b.iban("ALIC", 1), b.iban("ALIC", 2)
	reference := fmt.Sprintf("T%05d", id%30) // references repeat daily and collide with row ids
	leg := func(account string, amount float64, counterparty string) {
		b.add(len(b.rows), amount, "transfer", account, counterparty, reference)
	}
	switch id % 6 {
	case 0: // cash with a fee, and unrelated rows without a reference
		b.add(len(b.rows), amount, "cash", x, "", reference)
		b.add(len(b.rows), -5, "account fee", x, "", reference)
		b.expectPayment("", x, amount)
		for _, none := range []string{"", "NONREF"} {
			b.add(len(b.rows), -3, "card", x, "", none)
			b.add(len(b.rows), 3, "interest", y, "", none)
			b.expectPayment("(no payer)", y, 3)
		}
	case 1: // a batch with a fee, to a customer and to two accounts at another bank
		leg(x, -amount-2, "")
		leg(y, amount, "")
		b.expectPayment(x, y, amount)
		for group := range 2 {
			other := b.iban("BOBB", group)
			leg(x, -amount, other)
			b.expectPayment(x, other, amount)
		}
	case 2: // a transfer and its reversal
		for _, signed := range []float64{amount, -amount} {
			leg(x, -signed, "")
			leg(y, signed, "")
		}
	case 3: // a collection from two customers
		z := b.iban("ALIC", 3)
		leg(x, -amount, "")
		leg(z, -7, "")
		leg(y, amount+7, "")
		b.expectPayment(x, y, amount)
		b.expectPayment(z, y, 7)
	case 4:
		other := b.iban("BOBB", 1)
		leg(x, amount, other)
		b.expectPayment(other, x, amount)
	default:
		leg(x, -amount, "")
		leg(y, amount, "")
		b.expectPayment(x, y, amount)
	}
}

func (b *exportGenerator) inTwoColumns(id int, amount float64) {
	own, other := b.iban("ALIC", 1), fmt.Sprintf("%07d", 1+b.IntN(5))
	b.add(2*id, amount, "sct", own, "", "ALICNL2A", "", other, "BOBBNL2A")
	b.expectPayment(own, other, amount)
	b.add(2*id+1, amount+1, "sct", "NOTPROVIDED", other, "BOBBNL2A", own, "", "ALICNL2A")
	b.expectPayment(other, own, amount+1)
}

func (b *exportGenerator) asChanges(id int, amount float64) {
	x, y := b.iban("ALIC", 1), b.iban("BOBB", 1)
	if id%3 == 0 { // rows from the initial load have no op or version
		b.add(id, amount, "sct", x, "", y, "", "", "")
	} else {
		b.add(id, amount, "sct", x, "", y, "", "I", "9")
	}
	switch id % 4 {
	case 1:
		amount++
		b.add(id, amount, "sct", x, "", y, "", "U", "10")
	case 2: // an update written as a delete and an insert
		b.add(id, amount, "sct", x, "", y, "", "D", "10")
		amount++
		b.add(id, amount, "sct", x, "", y, "", "I", "10")
	case 3:
		b.add(id, 0, "", "", "", "", "", "d", "10")
		return
	}
	b.expectPayment(x, y, amount)
}

// blockUnder returns the first code block in the given language from the section of page named by
// anchor.
func blockUnder(t *testing.T, page, anchor, language string) string {
	t.Helper()
	for section := range strings.SplitSeq(page, "## ") {
		heading, _, _ := strings.Cut(section, "\n")
		_, block, found := strings.Cut(section, "```"+language+"\n")
		if found && strings.ReplaceAll(strings.ToLower(heading), " ", "-") == anchor {
			block, _, _ = strings.Cut(block, "```")
			return block
		}
	}
	t.Fatalf("the page has no %s under #%s", language, anchor)
	return ""
}

// sumsByPair reads a prepared transactions.csv and sums its amounts by payer and payee.
func sumsByPair(t *testing.T, path string) map[[2]string]float64 {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	sums := make(map[[2]string]float64)
	for _, row := range rows[1:] {
		amount, err := strconv.ParseFloat(row[4], 64)
		if err != nil {
			t.Fatal(err)
		}
		sums[[2]string{row[0], row[2]}] += amount
	}
	return sums
}

// recipePage returns the page with the SQL recipes. Without DuckDB, it skips a short test.
func recipePage(t *testing.T) string {
	t.Helper()
	if _, err := exec.LookPath("duckdb"); err != nil && !long.Enabled() {
		t.Skip(err)
	}
	page, err := os.ReadFile("../../../../docs/data.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// runRecipe runs recipe.sql on raw.csv, and prepares the result, with page's command and mapping.
func runRecipe(t *testing.T, page string) outcome {
	t.Helper()
	const section = "exporting-from-a-warehouse"
	write(t, "map.yaml", blockUnder(t, page, section, "yaml"))
	duckdb := exec.CommandContext(t.Context(), "sh", "-c", blockUnder(t, page, section, "sh"))
	if out, err := duckdb.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return runWith(t, Options{Map: "map.yaml", Bank: "alice", Banks: 3, Out: "out",
		Files: []string{"payments.parquet"}})
}

// TestRecipes checks that the draft mapping links to the right SQL recipe in the manual. It then
// runs the recipe in DuckDB and prepares the result with the manual's mapping.
func TestRecipes(t *testing.T) {
	page := recipePage(t)
	for shape, c := range map[sniff.Shape]struct {
		header   string
		generate func(b *exportGenerator, id int, amount float64)
	}{
		sniff.TwoCodes: {"payer,payer_bank,payee,payee_bank", (*exportGenerator).underTwoCodes},
		sniff.TwoLegs:  {"account,counterparty,reference", (*exportGenerator).asLegs},
		sniff.TwoColumns: {"payer_iban,payer_other,payer_bank,payee_iban,payee_other,payee_bank",
			(*exportGenerator).inTwoColumns},
		sniff.ChangeFeed: {"payer,payer_bank,payee,payee_bank,op,version", (*exportGenerator).asChanges},
	} {
		t.Run(string(shape), func(t *testing.T) {
			t.Chdir(t.TempDir())
			b := &exportGenerator{Rand: rand.New(rand.NewPCG(1, 1)), want: make(map[[2]string]float64)}
			for id := range 300 {
				b.day = 1 + id/30
				c.generate(b, id, float64(1+b.IntN(1e8))/4) // multiples of 0.25 sum without rounding error
			}
			b.Shuffle(len(b.rows), func(i, j int) { b.rows[i], b.rows[j] = b.rows[j], b.rows[i] })
			table := "booked,id,amount,kind," + c.header + "\n" + strings.Join(b.rows, "")
			if draft := suggestFor(t, table).stdout; !slices.Equal(recipesIn(draft), []sniff.Shape{shape}) {
				t.Errorf("the draft is\n%s", draft)
			}
			write(t, "raw.csv", table)
			write(t, "recipe.sql", blockUnder(t, page, string(shape), "sql"))
			o := runRecipe(t, page)
			o.wantSuccess(t)
			if got := sumsByPair(t, "out/alice/transactions.csv"); !maps.Equal(got, b.want) {
				t.Errorf("the sums are\n%v\nwant\n%v", got, b.want)
			}
			if recipesIn(o.stderr) != nil {
				t.Errorf("the plain table has a shape: %s", o.stderr)
			}
		})
	}
}

// The recipe for a graph export gives each payment the banks from the table of accounts.
func TestRecipeForBanksInATableOfAccounts(t *testing.T) {
	page := recipePage(t)
	links := recipesIn(config.JoinBanks)
	if len(links) != 1 {
		t.Fatalf("the advice links to %q", links)
	}
	t.Chdir(t.TempDir())
	write(t, "raw.csv", lines("booked,id,amount,kind,payer,payee / 2026-10-01,T1,900,cash,,007 / "+
		"2026-10-02,T2,5.25,sct,007,8 / 2026-10-03,T3,7,sct,8,9"))
	write(t, "accounts.csv", lines("id,bank / 007,ALICNL2A / 7,BOBBNL2A / 8,BOBBNL2A / 9,30-12-34"))
	write(t, "recipe.sql", "CREATE TABLE accounts AS FROM read_csv('accounts.csv', all_varchar = true);\n"+
		blockUnder(t, page, string(links[0]), "sql"))
	o := runRecipe(t, page)
	o.wantSuccess(t)
	wantFile(t, "alice/transactions.csv",
		transactions+lines(",,007,alice,900,0,cash / 007,alice,8,bob,5.25,0,sct / 8,bob,9,alice,7,0,sct"))
}
