package results_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
)

// The command that regenerates unusable cases works as printed, without a configuration.
func TestAdviceRegeneratesCases(t *testing.T) {
	t.Chdir(t.TempDir())
	clitest.MustRun(t, "gen", "--out", "data", "--accounts", "300", "--labelled", "--reported", "0.5")
	clitest.MustRun(t, "plain", "--data", "data", "--out", "scores")
	run := filepath.Join("scores", "alice")
	advice := regexp.MustCompile(`(?m)run riskprop (report .*)$`)
	for _, args := range [][]string{
		{"explain", "NL-ALICE-0001", "--scores", run},
		{"request", "--case", "1", "--scores", run, "--out", "requests"},
	} {
		clitest.Check(t, os.Remove(filepath.Join(run, ".riskprop-cases.csv.zst")))
		clitest.Check(t, os.WriteFile(filepath.Join(run, "cases.csv"), []byte("damaged\n"), 0o600))
		stderr := clitest.Run(t, args...).Stderr
		found := advice.FindStringSubmatch(stderr)
		if found == nil {
			t.Fatalf("%s: %s", args[0], stderr)
		}
		clitest.MustRun(t, strings.Fields(found[1])...)
		clitest.Check(t, os.RemoveAll(filepath.Join(run, "cases.kept-1.csv")))
		if again := clitest.Run(t, args...); again.Status != 0 || advice.MatchString(again.Stderr) {
			t.Errorf("%s: %+v", args[0], again)
		}
	}
}
