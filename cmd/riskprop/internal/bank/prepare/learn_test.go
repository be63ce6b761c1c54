package prepare_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/big"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/bank/prepare"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/bank/store"
	"riskprop/party/partytest/long"
)

// writeTrial writes payments.csv, mapping.yaml and list.csv into a new working directory. Each of
// three banks has 60 accounts. The first twelve pass on large sums, and the list has six of them at
// north and south, but only two at west.
func writeTrial(t *testing.T) {
	t.Helper()
	t.Chdir(t.TempDir())
	banks := []string{"north", "south", "west"}
	payments := [][]string{{"date", "payer", "payer_bank", "payee", "payee_bank", "amount"}}
	list := [][]string{{"account"}}
	for b, bank := range banks {
		next := banks[(b+1)%len(banks)]
		for i := range 60 {
			amount := 20 + 7*i
			if i < 12 {
				amount += 9000
			}
			payments = append(payments, []string{fmt.Sprintf("2026-11-%02d", 1+i%28),
				fmt.Sprint(bank, i), bank, fmt.Sprint(next, i), next, fmt.Sprint(amount)})
			if i < 2 || (i < 6 && bank != "west") {
				list = append(list, []string{fmt.Sprint(bank, i)})
			}
		}
	}
	writeCSV(t, "payments.csv", payments)
	writeCSV(t, "list.csv", list)
	writeText(t, "mapping.yaml", clitest.MustRun(t, "prepare", "--suggest", "payments.csv"))
}

func writeText(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// prepareTrial runs prepare on the files of writeTrial, with further flags.
func prepareTrial(t *testing.T, flags ...string) clitest.Outcome {
	return clitest.Run(t, append([]string{"prepare", "--map", "mapping.yaml", "--days", "payments.csv"}, flags...)...)
}

// entries returns the names in dir, including hidden ones.
func entries(t *testing.T, dir string) (names []string) {
	t.Helper()
	list, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range list {
		names = append(names, entry.Name())
	}
	return names
}

func wantSameFile(t *testing.T, got, want string) {
	t.Helper()
	a, errA := os.ReadFile(got)
	b, errB := os.ReadFile(want)
	if err := errors.Join(errA, errB); err != nil || string(a) != string(b) {
		t.Errorf("%s differs from %s: %v", got, want, err)
	}
}

// With --learn, each bank gets the files of prepare and learn by hand, but no labels. A bank with
// too few suspects gets those of prepare alone.
func TestLearnEqualsLearningByHand(t *testing.T) {
	writeTrial(t)
	got := prepareTrial(t, "--scores", "list.csv", "--learn", "--out", "new/data", "--json")
	var summary struct {
		Models map[string]struct {
			Suspects int
			Quality  struct{ AUC float64 }
		}
	}
	if err := json.Unmarshal([]byte(got.Stdout), &summary); err != nil || strings.Contains(got.Stderr, "warning") {
		t.Fatalf("%v: %+v", err, got)
	}
	if m := summary.Models; m["north"].Suspects != 6 || !(m["north"].Quality.AUC > 0.8) ||
		m["west"].Suspects != 2 || m["west"].Quality.AUC != 0 {
		t.Errorf("models: %+v", m)
	}
	if !strings.Contains(got.Stderr, "west (2 ") || !strings.HasSuffix(got.Stderr, " --method neighbourhood\n") {
		t.Errorf("no line names west, or the next command is wrong:\n%s", got.Stderr)
	}
	if names := entries(t, "."); !slices.Equal(names, []string{"list.csv", "mapping.yaml", "new", "payments.csv"}) {
		t.Errorf("the working directory has %q", names)
	}

	prepareTrial(t, "--scores", "list.csv", "--out", "bare")
	byHand := map[string]string{"north": "hand/north", "south": "hand/south", "west": "bare/west"}
	for bank, dir := range byHand {
		want := entries(t, "bare/"+bank)
		if bank != "west" {
			labels := "id,label\n"
			for i := range 6 {
				labels += fmt.Sprint(bank, i, ",reported\n")
			}
			writeText(t, filepath.Join("bare", bank, store.LabelsFile), labels)
			clitest.MustRun(t, "learn", "--data", "bare/"+bank, "--no-hide-reports", "--out", dir)
			want = slices.Sorted(slices.Values(append(want, store.ReasonsFile)))
		}
		if names := entries(t, "new/data/"+bank); !slices.Equal(names, want) {
			t.Errorf("%s has %q, want %q", bank, names, want)
		}
		for _, name := range want {
			wantSameFile(t, filepath.Join("new/data", bank, name), filepath.Join(dir, name))
		}
	}
}

// Both commands put the unlisted accounts that resemble the suspects first, with the same cases.
func TestLeadsAfterLearning(t *testing.T) {
	long.Gate(t)
	writeTrial(t)
	prepareTrial(t, "--scores", "list.csv", "--learn", "--out", "data")
	printed := clitest.MustRun(t, "demo", "--data", "data", "--method", "neighbourhood", "--key-bits", "512")
	clitest.MustRun(t, "plain", "--data", "data", "--method", "neighbourhood")
	for _, bank := range entries(t, "data") {
		for _, name := range []string{"id", "role", "status"} {
			encrypted, plain := column(t, "scores/"+bank+"/cases.csv", name), column(t, "plain/"+bank+"/cases.csv", name)
			if !slices.Equal(encrypted, plain) {
				t.Errorf("%s, column %s: demo gives %q, and plain %q", bank, name, encrypted, plain)
			}
		}
		if statuses := column(t, "plain/"+bank+"/cases.csv", "status"); slices.Contains(statuses, "reported") {
			t.Errorf("%s has reported accounts", bank)
		}
		if strings.Contains(printed, "  "+bank+"0 at ") {
			t.Errorf("a suspect is named as a lead:\n%s", printed)
		}
	}
	best := column(t, "plain/north/cases.csv", "id")[0]
	unlisted := []string{"north6", "north7", "north8", "north9", "north10", "north11"}
	if !slices.Contains(unlisted, best) || !strings.Contains(printed, "  "+best+" at north") {
		t.Errorf("the best lead is %s:\n%s", best, printed)
	}
}

func TestLearnWarnsOfChance(t *testing.T) {
	long.Gate(t)
	writeTrial(t)
	writeText(t, "list.csv",
		"account,suspect\nnorth0,0\nnorth14,1\nnorth22,1\nnorth31,1\nnorth40,1\nnorth49,1\nnorth57,1\n")
	got := prepareTrial(t, "--scores", "list.csv", "--learn", "--out", "data")
	if got.Status != cli.StatusOK || !strings.Contains(got.Stderr, "warning: the model of north ") {
		t.Errorf("%+v", got)
	}
	labels := "id,label\n"
	for _, i := range []int{14, 22, 31, 40, 49, 57} {
		labels += fmt.Sprint("north", i, ",reported\n")
	}
	prepareTrial(t, "--scores", "list.csv", "--out", "bare")
	writeText(t, "bare/north/labels.csv", labels)
	clitest.MustRun(t, "learn", "--data", "bare/north", "--no-hide-reports", "--out", "hand/north")

	// Every command that shows north's leads repeats the warning, and so does its report.
	for _, c := range []struct{ command, report string }{
		{"plain --data data", "plain/north"},
		{"demo --data data --key-bits 512", "scores/north"},
		{"alone --data data/north", "alone/north"},
		{"alone --data hand/north --out byhand", "byhand/north"},
		{"explain north1 --scores plain/north", "plain/north"},
		{"report --scores plain/north", "plain/north"},
	} {
		got := clitest.Run(t, strings.Fields(c.command)...)
		if got.Status != cli.StatusOK || strings.Count(got.Stderr, "warning: the model of ") != 1 {
			t.Errorf("%s: %+v", c.command, got)
		}
		page, err := os.ReadFile(filepath.Join(c.report, "report.html"))
		if err != nil || !strings.Contains(string(page), `id="model"`) {
			t.Errorf("%s: the report has no warning: %v", c.command, err)
		}
	}
	if page, err := os.ReadFile("plain/south/report.html"); err != nil || strings.Contains(string(page), `id="model"`) {
		t.Errorf("south has no model, but its report warns of one: %v", err)
	}
}

// A refused or interrupted invocation leaves nothing behind, so that the next one succeeds.
func TestLearnWritesAllOrNothing(t *testing.T) {
	writeTrial(t)
	writeText(t, "scored.csv", "account,score\nnorth0,1\n")
	if err := os.MkdirAll("used/west/notes", 0o700); err != nil {
		t.Fatal(err)
	}
	before := entries(t, ".")
	for want, flags := range map[string][]string{
		"--scores":     {"--learn", "--out", "data"},
		"scored.csv: ": {"--learn", "--out", "data", "--scores", "scored.csv"},
		"west":         {"--learn", "--out", "used", "--scores", "list.csv"},
	} {
		if got := prepareTrial(t, flags...); got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, want) {
			t.Errorf("%q: %+v", flags, got)
		}
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	u := ui.New(onText{"training", cancel}, io.Discard, nil)
	u.SetLive(true)
	options := prepare.Options{Map: "mapping.yaml", Banks: 3, Scores: []string{"list.csv"}, Learn: true, Out: "data",
		Files: []string{"payments.csv"}}
	if err := options.Run(ctx, u); !errors.Is(err, context.Canceled) {
		t.Errorf("the interrupted invocation returned %v", err)
	}
	if got, used := entries(t, "."), entries(t, "used"); !slices.Equal(got, before) || len(used) != 1 {
		t.Errorf("left behind: %q and %q", got, used)
	}

	if err := os.Remove("used/west/notes"); err != nil {
		t.Fatal(err)
	}
	if got := prepareTrial(t, "--learn", "--out", "used", "--scores", "list.csv"); got.Status != cli.StatusOK {
		t.Errorf("%+v", got)
	}
}

// onText is a writer that calls do whenever it receives text.
type onText struct {
	text string
	do   func()
}

func (w onText) Write(p []byte) (int, error) {
	if strings.Contains(string(p), w.text) {
		w.do()
	}
	return len(p), nil
}

// The neighbourhood method suits suspects, but needs a single period.
func TestNextCommandNamesMethod(t *testing.T) {
	writeTrial(t)
	writeText(t, "scored.csv", "account,score\nnorth0,1\n")
	writeText(t, "weekly.yaml", "version: 1\ntime: {layout: YYYY-MM-DD, period: 7d}\ntransactions: {time: date, "+
		"source: payer, source_bank: payer_bank, destination: payee, destination_bank: payee_bank, amount: amount}\n")
	for i, c := range []struct {
		flags string
		want  bool
	}{
		{"--map mapping.yaml --scores list.csv", true},
		{"--map mapping.yaml --scores list.csv --bank north --learn", true},
		{"--map mapping.yaml --scores scored.csv", false},
		{"--map weekly.yaml --scores list.csv --learn", false},
	} {
		printed := clitest.MustRun(t, strings.Fields(fmt.Sprintf("prepare %s --out data%d payments.csv", c.flags, i))...)
		next := strings.Fields(printed[strings.LastIndex(printed, "riskprop "):])[1:]
		if slices.Contains(next, "neighbourhood") != c.want {
			t.Errorf("%s suggests %q", c.flags, next)
		}
		if next[0] == "demo" {
			next[0] = "plain"
		}
		clitest.MustRun(t, append(next, "--out", fmt.Sprint("scores", i))...)
	}
}

// Without banks in the payments, the printed commands train one model on all suspects.
func TestOneModelForMadeUpBanks(t *testing.T) {
	iban := func(i int) string { // a valid IBAN at one of three banks
		code := []string{"ABNA", "INGB", "RABO"}[i%3]
		digits, _ := new(big.Int).SetString(fmt.Sprintf("%s%010d232100",
			[]string{"10112310", "18231611", "27101124"}[i%3], i), 10)
		return fmt.Sprintf("NL%02d%s%010d", 98-digits.Mod(digits, big.NewInt(97)).Int64(), code, i)
	}
	plain := func(i int) string { return fmt.Sprint("A", i) }
	for name, c := range map[string]struct {
		id              func(int) string
		columns, cells  string // of the list, after the id
		flags           string
		suspects, banks int // banks is the number of --bank flags printed, or -1 for no commands
	}{
		"plain ids":        {plain, "", "", "--learn", 8, 1},
		"without --learn":  {plain, "", "", "", 8, 1},
		"IBANs":            {iban, "", "", "--learn", 8, 0},
		"banks in list":    {plain, ",bank", ",north", "--learn", 8, 0},
		"too few suspects": {plain, "", "", "--learn", 4, -1},
		"one bank already": {plain, "", "", "--learn --banks 1", 8, -1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			payments, list := "date,payer,payee,amount\n", "account"+c.columns+"\n"
			for i := range 90 {
				payments += fmt.Sprintf("2026-11-%02d,%s,%s,%d\n", 1+i%28, c.id(i), c.id((i+1)%90), 9000/(1+i/12))
				if i < c.suspects {
					list += c.id(i) + c.cells + "\n"
				}
			}
			writeText(t, "payments.csv", payments)
			writeText(t, "list.csv", list)
			writeText(t, "map.yaml", "version: 1\ntime: {layout: YYYY-MM-DD, period: all}\n"+
				"transactions: {time: date, source: payer, destination: payee, amount: amount}\n")
			printed := clitest.MustRun(t,
				strings.Fields("prepare --map map.yaml --scores list.csv --out mydata payments.csv "+c.flags)...)
			commands := regexp.MustCompile(`(?m)^  riskprop (.*)`).FindAllStringSubmatch(printed, -1)
			if c.banks < 0 && commands == nil {
				return
			}
			if len(commands) != 2 || strings.Count(commands[0][1], "--bank ") != c.banks {
				t.Fatalf("unexpected advice:\n%s", printed)
			}
			var summary struct {
				Banks  map[string]struct{ Accounts int }
				Models map[string]struct{ Suspects int }
			}
			got := clitest.Run(t, strings.Fields(commands[0][1]+" --json")...)
			clitest.Check(t, json.Unmarshal([]byte(got.Stdout), &summary))
			clitest.MustRun(t, strings.Fields(commands[1][1])...)
			bank := entries(t, "alone")[0]
			if summary.Banks[bank].Accounts != 90 || summary.Models[bank].Suspects != c.suspects ||
				!slices.Contains(entries(t, "mydata2/"+bank), store.ReasonsFile) {
				t.Errorf("%s has no model of all accounts: %+v", bank, got)
			}
		})
	}
}
