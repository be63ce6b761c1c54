package config

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"riskprop/party/ledger"
)

const plainMapping = "version: 1\nnegative: reversal\ntransactions: {source: a, destination: b, amount: c}\n"

func TestJoinedLinesAreFound(t *testing.T) {
	for skip, want := range map[string]string{
		"  kind:\n    - sweep\n     - test\n":                        "lines 6 to 7",
		"  kind:\n    - sweep\n     - test":                          "lines 6 to 7",
		"  kind:\n    - sweep\n     - test\n  other: [x]\n":          "lines 6 to 7",
		"  kind:\n    - sweep  \n      - test\n      - fee\n":        "lines 6 to 8",
		"  kind:\n    - fee # one\n\n    - sweep\n      test\n":      "lines 8 to 9",
		"  kind:\n    - sweep\n\n     - test\n":                      "lines 6 to 8",
		"  kind:\n  - 1\n   - 2\n":                                   "lines 6 to 7",
		"  kind:\n    - sweep\n     - \"test\"\n":                    "lines 6 to 7",
		"  kind:\n    -\n      sweep\n      test\n":                  "lines 7 to 8",
		"  kind: [sweep\n    test]\n":                                "lines 5 to 6",
		"  kind: [\n    sweep\n    test\n  ]\n":                      "lines 6 to 7",
		"  kind: [fee, # one\n    sweep\n    test]\n":                "lines 6 to 7",
		"  kind: [fee,\n    # one\n\n    sweep\n    test]\n":         "lines 8 to 9",
		"  {payment\n    kind: [test]}\n":                            "lines 5 to 6",
		"  kind:\n    - sweep\n    - test\n":                         "",
		"  kind:\n    - sweep - test\n\n\n# one\n":                   "",
		"  kind:\n    -\n      sweep\n    - test # one\n    # two\n": "",
		"  kind: [sweep,\n    test]\n":                               "",
		"  kind: [\n    sweep, # one\n    test\n  ]\n":               "",
		"  kind: [\"sweep\n    test\"]\n":                            "",
	} {
		for _, end := range []string{"\n", "\r\n", "\r"} {
			m, err := ParseMap("m.yaml", []byte(strings.ReplaceAll(plainMapping+"skip:\n"+skip, "\n", end)))
			if err == nil {
				err = m.CheckLines()
			}
			if want != "" {
				wantError(t, err, "m.yaml:"+strings.Fields(want)[1]+":", want)
			} else if err != nil {
				t.Errorf("%q: %v", skip, err)
			}
		}
	}
}

// A joined value that is also invalid is reported by its cause, without quoting a secret.
func TestJoinedLinesExplainAnInvalidValue(t *testing.T) {
	data := []byte("version: 1\nname: alice\n  s3cret\n")
	for kind, err := range map[string]error{
		"party":    errorOf(ParseParty("party", data)),
		"public":   errorOf(ParsePublic("public", data)),
		"identity": errorOf(parseIdentity("identity", data)),
	} {
		wantError(t, err, kind+":2:", "lines 2 to 3")
		wantNoSecret(t, err.Error(), []byte("s3cret"))
	}
}

func TestJoinedLabelWordsAreRefused(t *testing.T) {
	labels := ledger.File{Name: "labels.csv", Data: []byte("id,label\nA1,filed\n")}
	format := ledger.File{Name: "labels.yaml", Data: []byte("version: 1\nreported:\n  - sent\n   - filed\n")}
	_, err := LabelSource{}.Parse(labels, format)
	wantError(t, err, "labels.yaml:3:")
	format.Data = bytes.Replace(format.Data, []byte("   -"), []byte("  -"), 1)
	journal, err := LabelSource{}.Parse(labels, format)
	if err != nil || len(journal.Events) != 1 || journal.Err() != nil {
		t.Errorf("%+v, %v", journal, err)
	}
}

func TestJoinedLinesEnterNoInvitation(t *testing.T) {
	const kinds = "leave_out:\n  - wages\n   - fees\n"
	v := buildInvitation(t, firstEdition(t))
	for want, a := range map[string]Amendment{
		"lines 13 to 14": {Session: fileWith(t, "\n\n"+invitedTemplate+kinds)},
		"lines 11 to 12": {Session: fileWith(t, invitedTemplate+kinds), Repeat: "2025-01"},
		"lines 2 to 3":   {Codes: fileWith(t, "version: 1\nbanks: {ALICNL2A\n  ALICBEBB: alice}\n")},
	} {
		_, err := v.Amend(a)
		wantError(t, err, a.Session+a.Codes, want)
	}
}

// A stored invitation keeps the meaning that the members have accepted, also when it is amended.
func TestStoredInvitationKeepsJoinedLines(t *testing.T) {
	first := firstEdition(t)
	first.Session = fileWith(t, invitedTemplate+"leave_out:\n  - wages - fees\n")
	first.Codes = fileWith(t, "version: 1\nbanks: {ALICNL2A ALICBEBB: alice}\n")
	join := strings.NewReplacer("wages - fees", "wages\n   - fees", "ALICNL2A ALICBEBB", "ALICNL2A\n  ALICBEBB")
	v, err := ParseInvitation("f", []byte(join.Replace(string(buildInvitation(t, first).Marshal()))))
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range []Amendment{{Servers: []string{"tls://other.example.com:4222"}}, {Repeat: "2025-01"}} {
		if v, err = v.Amend(a); err != nil {
			t.Fatal(err)
		}
		s, err := LoadSession(fileWith(t, string(v.Marshal())) + "@2025-01")
		if err != nil || s.CheckLines() != nil || !slices.Equal(s.propagate.LeaveOut, []string{"wages - fees"}) {
			t.Fatalf("%+v, %v", s, err)
		}
	}
}

// Inside braces, the YAML library splits an address in a list at its colon.
func TestAddressInBracesNeedsQuotes(t *testing.T) {
	const party = "version: 1\nname: alice\nidentity: i\nconsortium: c\nservers: [tls://log:4222]\n"
	_, err := ParseParty("p.yaml", []byte(party+"workers: {servers: [tls://host:4333], credentials: w.nk}\n"))
	wantError(t, err, "p.yaml:6:", "quotes")
	p, err := ParseParty("p.yaml", []byte(party+"workers: {servers: [\"tls://host:4333\"], credentials: w.nk}\n"))
	if err != nil || !slices.Equal(p.Workers.Servers, []string{"tls://host:4333"}) {
		t.Errorf("%+v, %v", p, err)
	}
}
