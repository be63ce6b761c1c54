package ui

import (
	"encoding/json"
	"errors"
	"io/fs"
	"strings"
	"testing"

	"riskprop/party/client"
	"riskprop/party/human"
)

const (
	controls = "\x1b[31m\r\x00\x7f\u009b\u0085\u202e\u2066\u200f\u2028\u2029"
	escaped  = `\u001b[31m\u000d\u0000\u007f\u009b\u0085\u202e\u2066\u200f\u2028\u2029`
)

// TestFileNamesStayText prints file names in every way that a command can.
func TestFileNamesStayText(t *testing.T) {
	const readable = "C:\\exports\\نامه\u200cها\u00a0👩\u200d💻 \ufffd銀行.csv"
	for way, show := range map[string]func(u *UI, name string){
		"Say":      func(u *UI, name string) { u.Say("Wrote %s", name) },
		"list":     func(u *UI, name string) { u.Say("Wrote %v", []string{name}) },
		"Warn":     func(u *UI, name string) { u.Warn("%s", name) },
		"Note":     func(u *UI, name string) { u.Note("%s", name) },
		"Error":    func(u *UI, name string) { u.Error(&fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}) },
		"event":    func(u *UI, name string) { u.showEvent(client.Event{Kind: client.Info, Text: name}) },
		"progress": func(u *UI, name string) { u.ShowReading(name, 1) },
		"Table": func(u *UI, name string) {
			table := new(human.Table)
			table.Add(name)
			u.Table(table)
		},
	} {
		output := func(name string) string {
			var out strings.Builder
			u := New(&out, &out, nil)
			u.SetLive(true)
			show(u, name)
			return out.String()
		}
		for name, want := range map[string]string{controls + "\x9b\xff": escaped + `\x9b\xff`, readable: readable} {
			if got := output(name); !strings.Contains(got, want) {
				t.Errorf("%s: %q does not contain %q", way, got, want)
			}
		}
		for line := range strings.Lines(output("a\nforged\r\n  forged")) {
			if strings.HasPrefix(strings.TrimSpace(line), "forged") {
				t.Errorf("%s: a file name has started the line %q", way, line)
			}
		}
	}
}

func TestLineBreaks(t *testing.T) {
	var out strings.Builder
	u := New(&out, &out, nil)
	u.Say("\n%-*s|%5.1f\n%q", 3, "a", 1.0, "b\n")
	u.Error(errors.Join(errors.New("one"), errors.New("two")))
	u.Say("%s is valid", "riskprop: error: a.csv")
	u.Text("own\nlines\nriskprop: error: \x1b\n")
	const want = `
a  |  1.0
"b\n"
riskprop: error: one
  | two
  | riskprop: error: a.csv is valid
own
lines
  | riskprop: error: \u001b
`
	if out.String() != want {
		t.Errorf("got %s, want %s", &out, want)
	}
}

func TestEscapedJSONKeepsItsMeaning(t *testing.T) {
	const name = "a\\" + controls + "\nb"
	var out strings.Builder
	u := New(&out, &out, nil)
	u.LogWith(NewLogger(u.Logs(), false), LogOptions{JSONLogs: true})
	u.Warn("%s", name)
	if err := u.JSON(map[string]string{"message": name}); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(out.String()) {
		var got struct{ Message string }
		err := json.Unmarshal([]byte(line), &got)
		if err != nil || got.Message != name || strings.ContainsAny(line, strings.Replace(controls, "[31m", "", 1)) {
			t.Errorf("%q: %v", line, err)
		}
	}
}
