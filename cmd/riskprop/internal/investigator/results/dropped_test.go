package results_test

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"unicode/utf16"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/analysis"
	"riskprop/party/partytest/long"
)

// Bob's only case suggests asking about these two accounts, among others.
const (
	payer = "NL-ALICE-0017"
	payee = "NL-CHARLIE-0012"
)

const (
	firstRun   = "scores/run-2026-11"
	firstCases = firstRun + "/cases.csv"
	request    = "request --month 2026-11 --case 1 --out requests"
)

// drop sets the column ask to false in the row of the given account.
func drop(cases, id string) string {
	return regexp.MustCompile(`(,`+id+`,.*?),true,`).ReplaceAllString(cases, "$1,false,")
}

func deleteRow(cases, id string) string {
	return regexp.MustCompile(`(?m)^\d+,\w+,`+id+`,.*\n`).ReplaceAllString(cases, "")
}

func addNotes(cases string) string { return strings.ReplaceAll(cases, "\n", ",note\n") }

// requested runs a request, and returns the text of the files that it writes.
func requested(t *testing.T, command string) (text string) {
	t.Helper()
	run(t, 0, command)
	paths, _ := filepath.Glob("requests/*")
	for _, path := range paths {
		text += read(t, path)
	}
	clitest.Check(t, os.RemoveAll("requests"))
	return text
}

// wantRefusal checks that command writes nothing, and names --cases and each of names.
func wantRefusal(t *testing.T, command string, names ...string) (message string) {
	t.Helper()
	message = run(t, 1, command).Stderr
	for _, name := range append(names, "--cases") {
		if !strings.Contains(message, name) {
			t.Errorf("%s is missing in: %s", name, message)
		}
	}
	if _, err := os.Stat("requests"); err == nil {
		t.Fatal("a request was written")
	}
	return message
}

// wantDropped checks that command is refused because of ids, and that the recommended remedy gives
// a request without them.
func wantDropped(t *testing.T, command string, ids ...string) {
	t.Helper()
	wantRefusal(t, command, ids...)
	message := wantRefusal(t, command, ids...)
	remedy := regexp.MustCompile(`copy (\S+) to (\S+),.* (--cases \S+)`).FindStringSubmatch(message)
	if remedy == nil {
		t.Fatal(message)
	}
	cases := read(t, remedy[1])
	for _, id := range ids {
		cases = drop(cases, id)
	}
	write(t, remedy[2], cases)
	text := requested(t, command+" "+remedy[3])
	for _, id := range []string{payer, payee} {
		if dropped := strings.Contains(strings.Join(ids, " "), id); strings.Contains(text, id) == dropped {
			t.Errorf("%s is dropped: %t, but the requests are:\n%s", id, dropped, text)
		}
	}
}

func TestRequestAfterRebuild(t *testing.T) {
	long.Gate(t)
	dropPayer := func(cases string) string { return drop(cases, payer) }
	for name, edit := range map[string]func(string) string{
		"false":       dropPayer,
		"deleted row": func(cases string) string { return deleteRow(cases, payer) },
		"empty cell":  func(cases string) string { return strings.ReplaceAll(dropPayer(cases), ",false,", ",,") },
		"semicolons": func(cases string) string {
			excel := strings.NewReplacer(",", ";", "\n", "\r\n", "true", "TRUE", "false", "FALSE")
			return "\ufeff" + excel.Replace(dropPayer(cases))
		},
		"UTF-16": func(cases string) string {
			units := utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(dropPayer(cases), ",", "\t")))
			text, _ := binary.Append(nil, binary.LittleEndian, units)
			return string(text)
		},
	} {
		t.Run(name, func(t *testing.T) {
			setUpBank(t)("run-2026-11", "1")
			write(t, firstCases, edit(read(t, firstCases)))
			if strings.Contains(requested(t, request), payer) {
				t.Error("the edit has no effect")
			}
			for range 2 {
				run(t, 0, "report --month 2026-11")
				wantDropped(t, request, payer)
			}
			if strings.Contains(requested(t, request+" --cases "+firstRun+"/cases.kept-1.csv"), payer) {
				t.Error("the kept copy has no effect")
			}
		})
	}
}

func TestRequestWithSeveralKeptCopies(t *testing.T) {
	setUpBank(t)("run-2026-11", "1")
	rebuildAfter := func(edited string) {
		write(t, firstCases, edited)
		run(t, 0, "report --month 2026-11")
	}
	cases := read(t, firstCases)
	rebuildAfter(addNotes(cases))
	requested(t, request)

	rebuildAfter(drop(cases, payer))
	rebuildAfter(drop(cases, payee))
	clitest.Check(t, os.Rename(firstRun+"/cases.kept-2.csv", firstRun+"/cases.kept-may.csv"))
	wantRefusal(t, request, payer, payee, "cases.kept-may.csv", "cases.kept-3.csv")

	// Making an edit again settles it, and so does a file of one's own.
	write(t, firstCases, drop(cases, payer))
	wantRefusal(t, request+" --all", payee, payer)
	clitest.Check(t, os.Remove(firstRun+"/cases.kept-3.csv"))
	requested(t, request)
	rebuildAfter(cases)
	wantDropped(t, request+" --cases "+firstCases, payer)
	write(t, "mine.csv", cases)
	if !strings.Contains(requested(t, request+" --cases mine.csv"), payer) {
		t.Error("--cases does not decide")
	}

	// The page of a second report passes its own cases.csv, which no person has chosen.
	run(t, 0, "report --month 2026-11 --out wider")
	wantDropped(t, request+" --cases wider/cases.csv", payer)
}

func TestRequestForAllAfterEdit(t *testing.T) {
	setUpBank(t)("run-2026-11", "1")
	write(t, firstCases, drop(read(t, firstCases), payer))
	write(t, "mine.csv", read(t, firstCases))
	for _, command := range []string{request, request + " --cases " + firstCases, request + " --cases mine.csv"} {
		wantRefusal(t, command+" --all", payer, "without --all")
		if text := requested(t, command); strings.Contains(text, payer) || !strings.Contains(text, payee) {
			t.Errorf("%s: %s", command, text)
		}
	}
}

func TestRequestAfterRepeat(t *testing.T) {
	finish := setUpBank(t)
	finish("run-2026-11", "1")
	finish("run-2026-12", "1")
	cases := read(t, firstCases)
	clitest.Check(t, os.Rename("data/2026-11/bob", "data/2026-11/bob.run-2026-11"))
	finish("run-2026-11-2", "2")
	clitest.Check(t, analysis.Supersede(firstRun, "run-2026-11-2"))
	requested(t, request+" --all")

	write(t, firstCases, drop(cases, payer))
	wantDropped(t, request, payer)
	run(t, 0, "report --data data/2026-11/bob.run-2026-11 --scores "+firstRun)
	wantDropped(t, request, payer)
	wantDropped(t, "request --data data/2026-11/bob --scores scores/run-2026-11-2 --case 1 --out requests", payer)
	if os.Symlink("scores/run-2026-11-2", "latest") == nil { // Windows may not allow links
		wantDropped(t, "request --data data/2026-11/bob --scores latest --case 1 --out requests", payer)
	}
	requested(t, strings.Replace(request, "2026-11", "2026-12", 1))

	// A joint result replaces the local report, of which only the kept copy remains.
	clitest.Check(t, os.RemoveAll(firstRun))
	requested(t, request)
	clitest.Check(t, os.MkdirAll("scores/local/2026-11", 0o700))
	write(t, "scores/local/2026-11/local-cases.kept-1.csv", drop(cases, payee))
	wantDropped(t, request, payee)
}

func TestRequestWithUnusableCopy(t *testing.T) {
	setUpBank(t)("run-2026-11", "1")
	const kept = firstRun + "/cases.kept-1.csv"
	cases := read(t, firstCases)
	write(t, "mine.csv", cases)
	for _, text := range []string{
		"", "PK\x03\x04\x00", cases + "called alice\n", strings.Replace(cases, ",ask,", ",x,", 1),
		strings.ReplaceAll(cases, "NL-BOB-00", ""), // as a spreadsheet changes ids
	} {
		write(t, kept, text)
		wantRefusal(t, request, "cases.kept-1.csv")
		requested(t, request+" --cases mine.csv")
	}
	if runtime.GOOS == "windows" || os.Geteuid() == 0 {
		return // permissions would not prevent reading
	}
	write(t, kept, cases)
	clitest.Check(t, os.Chmod(kept, 0))
	wantRefusal(t, request, "cases.kept-1.csv")
	clitest.Check(t, os.Remove(kept))
	clitest.Check(t, os.MkdirAll("scores/local", 0o700))
	clitest.Check(t, os.Mkdir("scores/local/2026-11", 0))
	wantRefusal(t, request, "2026-11")
}
