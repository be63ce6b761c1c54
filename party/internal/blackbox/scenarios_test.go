package blackbox_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
)

// TestScenarios runs the scripts in testdata and checks their output. To regenerate the expected
// output for review, run "go test ./party/internal/blackbox -run Scenarios -rewrite". Every script
// begins with a comment that explains its purpose. The commands are:
//
//	consortium <names>                        sets the members and resets processes and logs
//	keygen session= [threshold= batch= odd=]  sets up a key generation; the member named by
//	                                          odd= gets a different manifest
//	key                                       generates a 512-bit key outside the session
//	bank <name>                               sets a bank's accounts and transactions, one per line
//	propagate session= delta=() [mismatch=]   sets up a propagation with the generated key
//	start <names> [input= log=]               starts processes, which recover state from the log
//	cheat <name> round= to= say=              corrupts the party's message in a round; takes
//	                                          effect when the party next starts
//	step <name> n=                            performs n operations of one party and prints them
//	run [crash= in=]                          runs all parties until they are idle, optionally
//	                                          crashing one at the start of a round
//	crash <names>                             stops processes immediately
//	settle <names>                            makes parties vote to omit the missing members
//	leave <name> reason=                      aborts the session as the party's operator would
//	noise <subject> | noise from= to=         writes garbage, or a copy of a record, to the log
//	log <name>                                adds a second log
//	relay                                     copies missing records between the two logs
//	show log                                  prints the size and digest of each log
func TestScenarios(t *testing.T) {
	paths, err := filepath.Glob("testdata/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, path := range paths {
		name := strings.TrimSuffix(filepath.Base(path), ".txt")
		names = append(names, name)
		t.Run(name, func(t *testing.T) {
			script, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if !strings.HasPrefix(string(script), "# ") {
				t.Fatal("the script does not begin with a comment that gives its reason")
			}
			s := newScenario()
			datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string { return s.command(t, d) })
		})
	}
	if want := scenarioNames(); !slices.Equal(names, want) {
		t.Errorf("the scripts are %q, want %q", names, want)
	}
}

// scenarioNames lists the expected scripts, so that a missing file fails the test.
func scenarioNames() []string {
	return []string{"abort", "blame", "disagree", "input-changed", "late", "mismatch", "no-modulus", "noise", "normal",
		"propagate", "rejoin", "split-view", "vanish"}
}
