package prepare_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// northRows formats a line for each of the first count accounts at north.
func northRows(format string, count int) (rows string) {
	for i := range count {
		rows += fmt.Sprintf(format+"\n", fmt.Sprint("north", i))
	}
	return rows
}

// readNorth returns the accounts in north's folder under out.
func readNorth(t *testing.T, out string) []ledger.Account {
	t.Helper()
	files, err := config.ReadBank(filepath.Join(out, "north"))
	clitest.Check(t, err)
	l, err := ledger.ReadAccounts(files.Accounts, "north")
	clitest.Check(t, err)
	return l.Accounts
}

// With --bank, a model's folder is that of learn, whether the suspects are hidden or not.
func TestOneBankHidesAsLearnDoes(t *testing.T) {
	writeTrial(t)
	writeText(t, "list.csv", "account\n"+northRows("%s", 6))
	prepareTrial(t, "--bank", "north", "--scores", "list.csv", "--out", "bare")
	writeText(t, "bare/north/labels.csv", "id,label\n"+northRows("%s,reported", 6))
	for out, flags := range map[string][]string{"hidden": nil, "shown": {"--no-hide-reports"}} {
		got := prepareTrial(t, append(flags, "--bank", "north", "--scores", "list.csv", "--learn", "--out", out)...)
		if got.Status != cli.StatusOK || strings.Contains(got.Stderr, "warning: north sends ") {
			t.Fatalf("%s: %+v", out, got)
		}
		clitest.MustRun(t, append([]string{"learn", "--data", "bare/north", "--out", "hand/" + out}, flags...)...)
		for _, name := range entries(t, out+"/north") {
			wantSameFile(t, filepath.Join(out, "north", name), filepath.Join("hand", out, name))
		}
		ones := 0
		for _, a := range readNorth(t, out) {
			if a.Sent() == 1 {
				ones++
			}
		}
		if want := 6 * len(flags); ones != want {
			t.Errorf("%s: north sends 1 for %d accounts, want %d", out, ones, want)
		}
	}
	// The bank's own ranking does not depend on what it sends.
	for _, out := range []string{"hidden", "shown"} {
		clitest.MustRun(t, "alone", "--data", out+"/north", "--method", "neighbourhood", "--out", "alone/"+out)
	}
	wantSameFile(t, "alone/hidden/north/scores.csv", "alone/shown/north/scores.csv")
}

// Without a model, the bank sends the same scores for the same accounts, whoever is a suspect.
func TestOneBankHidesSuspectsWithoutModel(t *testing.T) {
	writeTrial(t)
	for name, c := range map[string]struct {
		list     string
		flags    string
		suspects int
	}{
		"one id":          {"account\nnorth0\n", "", 1},
		"no header":       {northRows("%s", 4), "", 4},
		"repeated id":     {"account\n" + northRows("%s", 3) + northRows("%s", 3), "", 3},
		"numeric flags":   {"account,suspect\nnorth0,1.0\nnorth1,1\nnorth2,0\n", "", 2},
		"words":           {"account,suspect\nnorth0,yes\nnorth1,no\n", "", 1},
		"chosen rows":     {"account,status\nnorth0,Open\nnorth1,Closed\n", "--score-column status=Open", 1},
		"ignored column":  {"account,score\nnorth0,0.4\nnorth1,0.7\n", "--score-column none", 2},
		"column of banks": {"account,bank\nnorth0,north\nsouth0,south\n", "", 1},
		"too few others":  {"account\n" + northRows("%s", 57), "", 57},
		"all accounts":    {"account\n" + northRows("%s", 60), "", 60},
	} {
		writeText(t, "list.csv", c.list)
		got := prepareTrial(t, append(strings.Fields(c.flags),
			"--bank", "north", "--scores", "list.csv", "--learn", "--out", name)...)
		if got.Status != cli.StatusOK || !strings.Contains(got.Stderr, "warning: north sends ") {
			t.Errorf("%s: %+v", name, got)
			continue
		}
		accounts, suspects := readNorth(t, name), 0
		for _, a := range accounts {
			if a.Sent() != 0 {
				t.Errorf("%s: north sends %v for %s", name, a.Sent(), a.ID)
			}
			suspects += int(a.Score)
		}
		if len(accounts) != 60 || suspects != c.suspects {
			t.Errorf("%s: %d of %d accounts start at 1, want %d of 60", name, suspects, len(accounts), c.suspects)
		}
	}

	if names := entries(t, "one id/north"); slices.Contains(names, store.ReasonsFile) {
		t.Errorf("a bank without a model has the files %q", names)
	}
	writeText(t, "list.csv", "account,suspect\nnorth0,0\n")
	got := prepareTrial(t, "--bank", "north", "--scores", "list.csv", "--learn", "--out", "none")
	if got.Status != cli.StatusOK || strings.Contains(got.Stdout, "private_score") {
		t.Errorf("without suspects: %+v", got)
	}

	// The folder is sealed after the suspects are hidden, so adopting it changes nothing.
	totals := filepath.Join("one id", "north", store.TotalsFile)
	sealed, err := os.ReadFile(totals)
	clitest.Check(t, err)
	writeText(t, "sealed.json", string(sealed))
	clitest.MustRun(t, "check", "--data", "one id/north")
	clitest.MustRun(t, "prepare", "--adopt", "one id/north")
	wantSameFile(t, totals, "sealed.json")

	// A second invocation cannot replace the folder, and a new folder gets the 1 only on request.
	writeText(t, "list.csv", "account\nnorth0\n")
	for out, want := range map[string]float64{"one id": 0, "shown": 1} {
		prepareTrial(t, "--bank", "north", "--scores", "list.csv", "--learn", "--no-hide-reports", "--out", out)
		if a := readNorth(t, out)[0]; a.Score != 1 || a.Sent() != want {
			t.Errorf("%s: %+v", out, a)
		}
	}
}

// If the customer list has scores, a suspect is sent with the median of the other accounts' scores.
// Those stay as they are, even if they are 1.
func TestHiddenSuspectGetsTypicalScore(t *testing.T) {
	t.Chdir(t.TempDir())
	writeText(t, "payments.csv", "payer,payee,amount\nn1,n2,10\nn2,n3,20\nn3,n4,30\n")
	writeText(t, "customers.csv", "customer,rating\nn1,0.9\nn2,0.1\nn3,0.2\nn4,1\n")
	writeText(t, "list.csv", "account\nn1\n")
	writeText(t, "mapping.yaml", "version: 1\ntransactions: {source: payer, destination: payee, amount: amount}\n"+
		"accounts: {id: customer, score: rating}\n")
	got := clitest.Run(t, strings.Fields(
		"prepare --map mapping.yaml --bank north --scores list.csv --learn --out data payments.csv customers.csv")...)
	if got.Status != cli.StatusOK || strings.Contains(got.Stderr, "warning: north sends ") {
		t.Fatalf("%+v", got)
	}
	var scores []float64
	for _, a := range readNorth(t, "data") {
		scores = append(scores, a.Score, a.Sent())
	}
	if want := []float64{1, 0.2, 0.1, 0.1, 0.2, 0.2, 1, 1}; !slices.Equal(scores, want) {
		t.Errorf("the full and the sent scores are %v, want %v", scores, want)
	}
}

// Nothing else hides suspects, so the flag is refused where it would suggest otherwise.
func TestNoHideReportsNeedsLearnAndBank(t *testing.T) {
	writeTrial(t)
	for _, flags := range []string{"--learn", "--bank north"} {
		got := prepareTrial(t, strings.Fields("--scores list.csv --no-hide-reports --out data "+flags)...)
		if got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, "--no-hide-reports") {
			t.Errorf("%s: %+v", flags, got)
		}
	}
	got := clitest.Run(t, strings.Fields(
		"prepare --suggest --bank north --scores list.csv --learn --no-hide-reports payments.csv")...)
	if !strings.Contains(got.Stderr, " --learn --no-hide-reports ") {
		t.Errorf("the suggested command omits the flag: %+v", got)
	}
}
