package riskprop

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/party/config"
	"riskprop/party/partytest/long"
)

// Folders and names for simulated user files: either likely choices, or easily confused with
// riskprop's own.
var (
	ownFolders = []string{"data/2020-01/a", "data/2020-01/a.run-2020-01", "data/2020-01/.a.replaced",
		"data/2020-01/a/.riskprop-cache", "scores/trial", "scores/run-2020-03", "scores/local/2020-03"}
	likelyPlaces = append([]string{".", "data", "data/2020-01", "scores", "scores/local"}, ownFolders...)
	likelyNames  = []string{"notes.txt", "SAR-4711-2020-01", "a.legal-hold", "a.bak", "a.run-2020-01-copy", "a copy",
		"run-2020-01.old", "run-2020-01-final", "2020-01.zip", "2020-01-copy", "2020-01", "cases (1).csv", ".notes.tmp",
		"a-propagate-run-2020-01-notes.watermark", "a-propagate-run-2020-01.watermark.bak", ".b.preparing"}
	reservedNames = []string{"cases.csv", "report.html", "scores.csv", "local-cases.csv", "accounts.csv", "run.json",
		"monthly.json", "ledger"}
)

// addForeignEntry creates a random user file, symlink or folder under root and returns the new
// paths. It returns nil if the chosen path is taken or reserved.
func addForeignEntry(t *testing.T, random *rand.Rand, root string) []string {
	pick := func(from []string) string { return from[random.IntN(len(from))] }
	place, name := pick(likelyPlaces), pick(slices.Concat(likelyNames, reservedNames))
	made := []string{path.Join(place, name)}
	target := filepath.Join(root, made[0])
	if _, err := os.Lstat(target); err == nil {
		return nil
	}
	var err error
	switch form := random.IntN(5); {
	case form == 0 && slices.Contains(ownFolders, place) && slices.Contains(reservedNames, name):
		return nil // indistinguishable from a file written by riskprop
	case form == 0:
		err = os.WriteFile(target, []byte("a person's notes"), 0o600)
	case form == 1:
		err = os.Symlink(filepath.Join(root, pick(ownFolders)), target)
	case form == 2 && made[0] != "scores/local/2020-01": // Forget would delete an empty folder at this path
		err = os.Mkdir(target, 0o700)
	case form == 3:
		made = append(made, path.Join(made[0], pick(reservedNames)))
		err = errors.Join(os.Mkdir(target, 0o700), os.WriteFile(filepath.Join(root, made[1]), []byte("{}"), 0o600))
	default: // a copy of one of riskprop's folders
		source := pick(ownFolders)
		err = os.Mkdir(target, 0o700)
		for own, text := range writtenByRiskprop() {
			if path.Dir(own) == source {
				made = append(made, path.Join(made[0], path.Base(own)))
				err = errors.Join(err, os.WriteFile(filepath.Join(target, path.Base(own)), []byte(text), 0o600))
			}
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return made
}

func TestForgetLeavesForeignFiles(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	months := config.Forgotten{Before: "2020-04", Except: []string{"2020-02"}}
	for seed := range uint64(16) {
		c, _ := bankToForget(t)
		random := rand.New(rand.NewPCG(seed, 0))
		var foreign []string
		for range 25 {
			foreign = append(foreign, addForeignEntry(t, random, c.State)...)
		}
		for call := range 2 { // the second call runs after the folders' metadata files are gone
			e, err := Forget(c, months, false)
			if err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			for _, name := range foreign {
				full := filepath.Join(c.State, name)
				if _, err := os.Lstat(full); err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
				listed := slices.ContainsFunc(e.Remaining, func(r RemainingPath) bool {
					return strings.HasPrefix(full+string(filepath.Separator), r.Path+string(filepath.Separator))
				})
				below := strings.HasPrefix(name, "data/") || strings.HasPrefix(name, "scores/")
				if call == 0 && !listed && below && strings.Contains(name, "2020-0") {
					t.Fatalf("seed %d: %s is not in %+v", seed, name, e.Remaining)
				}
			}
		}
		for name := range writtenByRiskprop() {
			if _, err := os.Lstat(filepath.Join(c.State, name)); !errors.Is(err, fs.ErrNotExist) {
				t.Fatalf("seed %d: %s remains: %v", seed, name, err)
			}
		}
	}
}
