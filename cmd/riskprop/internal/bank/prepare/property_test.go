package prepare_test

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

// awkwardIDs holds account ids that a reader of tables might take for something else.
var awkwardIDs = []string{
	"Total", "TOTAL", "total", "Sum", "Summe", "Total (FR)", "Total:", "Grand total", "合计", "Total Energies",
	"id", "risk_score", "id_source", "account", "sep=;", "# 1", "#1", "// x", "-- x", "--", "5 rows", "Page 1", "SELECT 1",
	"ac1", "AC1", "Ac1", "müller", "MÜLLER", "N/A", "unknown", "(no payer)", "0", "007", "7", "1.5", "1,5", "-1", "1e5",
	"=1+1", "'x", "'=x", "+31", "@home", `a"b`, `"a"`, `a\`, `\N`, `a\,b`, `'\u{41}`, "a;b;c;d", "a|b|c", "a~b", "a, b",
	"a\u00a0b", "a\u202eb", "\ufeffa", "a\u200b", "EUR", "€", "2026-11-02", "PK", "<html>", "{",
	strings.Repeat("é", 100),
	"NL91ABNA0417164300", "nl91 abna 0417 1643 00", "IBAN NL91ABNA0417164300", "'NL91ABNA0417164300",
}

// awkwardBanks holds groups of bank names, of which a file uses one.
var awkwardBanks = [][]string{
	{"north", "south", "west"},
	{"north", "south", "west", "east", "N/A"},
	{"North", "NORTH", "north", "south", "West", "WEST"},
	{"first-bank", "First Bank", "first_bank", "south", "west"},
	{"1", "2", "3", "01"},
	{"1-11", "11-1", "2", "3", "4"},
	{"outside", "total", "EUR", "unknown"},
	{""},
}

// randomExport returns a pooled table of payments, and the ids that it may contain.
func randomExport(random *rand.Rand) (table [][]string, ids []string) {
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	banks := awkwardBanks[random.IntN(len(awkwardBanks))]
	bankOf := make(map[string]string)
	for i := range 6 + random.IntN(40) {
		id := pick(pick(awkwardIDs...), fmt.Sprint("K", i))
		if bankOf[id] == "" {
			ids = append(ids, id)
			bankOf[id] = pick(banks...)
		}
	}
	table = [][]string{{"date", "payer", "payee", "amount", "type", "payer_bank", "payee_bank"}}
	days := []int{1, 28, 70}[random.IntN(3)]
	for range 2 * len(ids) {
		payer, payee := pick(ids...), pick(ids...)
		kind := pick("transfer", "transfer", "", "Total", "withdrawal", "=x", "cash deposit")
		if kind == "cash deposit" || random.IntN(20) == 0 {
			payer = ""
		}
		day := random.IntN(days)
		table = append(table, []string{fmt.Sprintf("2026-%02d-%02d", 1+day/28, 1+day%28), payer, payee,
			pick("0.01", "0.00004", "12.345", "1.5", "9000", "866107484", "99999999999.99"), kind, bankOf[payer], bankOf[payee]})
	}
	if banks[0] == "" { // without bank columns, prepare makes up the banks
		for i := range table {
			table[i] = table[i][:5]
		}
	}
	return table, ids
}

func writeCSV(t *testing.T, path string, rows [][]string) {
	t.Helper()
	var text bytes.Buffer
	if err := csv.NewWriter(&text).WriteAll(rows); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, text.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
}

// column returns the named column of the CSV file at path, without its header.
func column(t *testing.T, path, name string) (values []string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows[1:] {
		values = append(values, ledger.Unescape(row[slices.Index(rows[0], name)]))
	}
	return values
}

// Whatever prepare accepts, plain reads whole, with the method that prepare suggests.
func TestPlainAcceptsPreparedFolders(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	trials, accepted := long.Count(200), 0
	for seed := range uint64(trials) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			if prepareAndRun(t, rand.New(rand.NewPCG(seed, 0))) {
				accepted++
			}
		})
	}
	if accepted < trials/2 {
		t.Errorf("prepare accepted only %d of %d exports", accepted, trials)
	}
}

// prepareAndRun prepares a random export with random flags. If prepare suggests a joint run, it
// checks that run and returns true.
func prepareAndRun(t *testing.T, random *rand.Rand) bool {
	dir := t.TempDir()
	path := func(names ...string) string { return filepath.Join(append([]string{dir}, names...)...) }
	table, ids := randomExport(random)
	writeCSV(t, path("payments.csv"), table)
	mapping := clitest.MustRun(t, "prepare", "--suggest", path("payments.csv"))
	// The awkward ids and kinds are real.
	mapping += "dismiss: [placeholder-ids, split-ids, cash-kinds]\n"
	if random.IntN(3) == 0 { // as if the draft's sample had missed the banks' spellings
		mapping = regexp.MustCompile(`(?m)^banks:.*\n(  .*\n)*`).ReplaceAllString(mapping, "")
	}
	if random.IntN(4) == 0 {
		mapping = regexp.MustCompile(`period: \w+`).ReplaceAllString(mapping, "period: 7d")
	}
	if err := os.WriteFile(path("mapping.yaml"), []byte(mapping), 0o600); err != nil {
		t.Fatal(err)
	}
	list := [][]string{{"account"}}
	for _, id := range ids[:len(ids)/2] {
		if !slices.Contains([]string{"N/A", "unknown", `\N`, "--"}, id) {
			list = append(list, []string{id})
		}
	}
	writeCSV(t, path("list.csv"), list)
	args := []string{"prepare", "--map", path("mapping.yaml"), "--out", path("data"), path("payments.csv")}
	args = append(args, [][]string{
		{}, {"--days"}, {"--scores", path("list.csv")}, {"--scores", path("list.csv"), "--learn", "--days"},
	}[random.IntN(4)]...)
	prepared := clitest.Run(t, args...)
	_, next, suggested := strings.Cut(prepared.Stdout, "riskprop demo ")
	if prepared.Status != cli.StatusOK || !suggested {
		t.Log(prepared.Stderr)
		return false
	}
	args = []string{"plain", "--data", path("data"), "--out", path("scores")}
	if strings.Contains(next, "--method neighbourhood") {
		args = append(args, "--method", "neighbourhood")
	}
	run := clitest.Run(t, args...)
	if run.Status != cli.StatusOK || strings.Contains(run.Stderr, "skipped") || strings.Contains(run.Stderr, "row_type") {
		t.Fatalf("%q\ngives %+v", table, run)
	}
	folders, err := os.ReadDir(path("data"))
	if err != nil {
		t.Fatal(err)
	}
	for _, folder := range folders {
		written := column(t, path("data", folder.Name(), "accounts.csv"), "id")
		scored := column(t, path("scores", folder.Name(), "scores.csv"), "id")
		slices.Sort(written)
		slices.Sort(scored)
		if !slices.Equal(written, scored) {
			t.Errorf("%s has the accounts\n%q, but scores for\n%q", folder.Name(), written, scored)
		}
	}
	return true
}
