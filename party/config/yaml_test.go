package config

import (
	"strings"
	"testing"
)

// TestYAMLErrors checks the error messages and positions for input outside the supported subset of
// YAML.
func TestYAMLErrors(t *testing.T) {
	for text, fragment := range map[string]string{
		"":                                "p.yaml: the file has no content",
		"# nothing":                       "p.yaml: the file has no content",
		"---\n":                           "p.yaml: the file has no content",
		"alice":                           `p.yaml:1:1: this must be a mapping: lines of the form "key: value"`,
		"- version: 1":                    "p.yaml:1:1: this must be a mapping",
		"{}":                              "p.yaml:1:1: the file must be a mapping with the keys version, name, ",
		"name: alice":                     "p.yaml: version is missing",
		"version: 7":                      "p.yaml:1:10: version: 7 is not supported: this release reads version 1",
		"nmae: alice\nversion: 7":         "p.yaml:2:10: version: 7 is not supported",
		"nmae: alice\nversion: 1":         "p.yaml:1:1: nmae is unknown: valid keys are version, name, identity, ",
		"nmae: alice":                     "p.yaml:1:1: nmae is unknown",
		"version: '1'\nversion: 1":        "p.yaml:2:1: version appears twice: remove one",
		"version: one":                    "p.yaml:1:10: version: this must be a whole number",
		"version: 01":                     "p.yaml:1:10: version: this must be a whole number",
		"version: +1":                     "p.yaml:1:10: version: this must be a whole number",
		"version: 0x1":                    "p.yaml:1:10: version: this must be a whole number",
		"version: 1_0":                    "p.yaml:1:10: version: this must be a whole number",
		"version: 1.0":                    "p.yaml:1:10: version: this must be a whole number",
		"version: -1":                     "p.yaml:1:10: version: this must be a whole number",
		"version: 99999999999999999999":   "p.yaml:1:10: version: this must be a whole number from 0 to 2147483647",
		"version: 1e400":                  "p.yaml:1:10: version: this must be a whole number",
		"version: .inf":                   "p.yaml:1:10: version: this must be a whole number",
		"version: 1\nname:":               "p.yaml:2:7: name: the value is missing: write one, or remove the line",
		"version: 1\nname: ~":             "p.yaml:2:7: name: the value is missing",
		"version: 1\nname: ''":            "p.yaml:2:7: name: the value is empty",
		"version: 1\nname: [a]":           "p.yaml:2:7: name: this must be a single value",
		"version: 1\nname:\n  a: b":       "p.yaml:3:4: name: this must be a single value",
		"version: 1\nname: \"a\\tb\"":     "p.yaml:2:7: name: the value contains invisible characters",
		"version: 1\nname: \"a\\u200bb\"": "p.yaml:2:7: name: the value contains invisible characters",
		"version: 1\nname: |\n  alice":    "p.yaml:2:7: multi-line text is not supported",
		"version: 1\nname: >\n  alice":    "p.yaml:2:7: multi-line text is not supported",
		"version: 1\nname: !!str alice":   "p.yaml:2:7: tags are not supported",
		"version: 1\nname: &a alice":      "p.yaml:2:7: anchors, aliases and merged mappings are not supported",
		"version: 1\nname: *a":            "p.yaml:2:7: anchors, aliases",
		"version: 1\n<<: {name: alice}":   "p.yaml:2:1: anchors, aliases and merged mappings",
		"version: 1\n? name\n: alice":     "p.yaml:2:1: \"? key\" is not supported",
		"%YAML 1.2\n---\nversion: 1":      "p.yaml:1:1: directives are not supported",
		"version: 1\n---\nversion: 1":     "p.yaml:2:1: a second document begins here",
		"version: 1\n...\n":               "p.yaml:2:1: an end-of-document marker",
		"version: 1\n--- \n":              "p.yaml:2:1: a second document begins here",
		"version: 1\n name: alice":        "p.yaml:1:10: this is not valid YAML: check the indentation",
		"version: 1\n\tname: alice":       "p.yaml:2:1: this is not valid YAML",
		"version: 1\nname: \"alice":       "p.yaml:2:7: this is not valid YAML",
		"version: 1\nname: alice: bob":    "p.yaml:2:7: this is not valid YAML",
		"version: 1\nservers: [a, b":      "p.yaml:2:10: this is not valid YAML",
		"version: 1\nname: \x00":          "p.yaml:2: there is a control character",
		"version: 1\n\nname: \x1b[2J":     "p.yaml:3: there is a control character",
		"version: 1\nname: \xff":          "p.yaml: this is not UTF-8 text",
		"[]: 1":                           "p.yaml:1:3: this is not valid YAML",
		"version: 1\n- a":                 "p.yaml:2:1: this is not valid YAML",
		"version: 1\n" + strings.Repeat("x", 100) + ": 1": "p.yaml:2:1: " + strings.Repeat("x", 40) + " is unknown",
		"version: 1\n\"a\\nb\": 1":                        "p.yaml:2:1: a.b is unknown",
	} {
		_, err := ParseParty("p.yaml", []byte(text))
		wantError(t, err, fragment)
	}
}

func TestYAMLErrorsNameLikelyCause(t *testing.T) {
	for text, cause := range map[string]string{
		"```yaml\nversion: 1\nname: secret\n```\n":          "Markdown fence",
		"Here it is:\n\n```\nversion: 1\nname: secret\n```": "Markdown fence",
		"~~~\r\nversion: 1\r\nname: secret\r\n~~~":          "Markdown fence",
		"version: 1\nname: secret\n```":                     "Markdown fence",
		"version: 1\nnats:\n\tname: secret\n\tb: c":         "indented with a tab",
		"version: 1\nservers:\n\t- secret":                  "indented with a tab",
		"version: 1\nnats:\n  a: b\n \tname: secret":        "indented with a tab",
	} {
		_, err := ParseParty("p.yaml", []byte(text))
		if err == nil || !strings.Contains(err.Error(), cause) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// TestYAMLLimits checks the early rejection of input that would take minutes to parse or overflow
// the parser's stack.
func TestYAMLLimits(t *testing.T) {
	const head = "version: 1\nname: "
	many := strings.Repeat("a: b\n", maxFile/5)
	for text, fragment := range map[string]string{
		strings.Repeat("#", maxFile+1): "p.yaml: the file is longer than 65536 bytes",
		many:                           ": too many YAML elements",
		head + "[" + strings.Repeat("1,", maxTokens) + "1]":        "p.yaml:2:8194: too many YAML elements",
		head + strings.Repeat("[", 30000):                          "p.yaml:2:11: there are too many nested brackets",
		head + strings.Repeat("[", 30000) + strings.Repeat("]", 9): "p.yaml:2:11: there are too many nested brackets",
		head + strings.Repeat("{a: ", 10000):                       "p.yaml:2:23: there are too many nested brackets",
		"name: 1\n" + strings.Repeat("- ", 30000):                  "p.yaml:2:3: a list must not contain a list",
		strings.Repeat("? ", 30000):                                "p.yaml:1:1: \"? key\" is not supported",
		strings.Repeat("&a ", 20000):                               "p.yaml:1:1: anchors",
		"a: &a [x]\nb: &b [*a, *a]\nc: [*b, *b]":                   "p.yaml:1:4: anchors",
		head + strings.Repeat("x", maxText+1):                      "p.yaml:2:7: name: the value is too long",
	} {
		_, err := ParseParty("p.yaml", []byte(text))
		wantError(t, err, fragment)
	}
}

// TestYAMLForms checks that formatting variants from other tools, such as a BOM, CRLF or flow
// style, are accepted.
func TestYAMLForms(t *testing.T) {
	want, err := ParsePublic("p.yaml", testPublic(t, "otto", Operator).Marshal())
	if err != nil {
		t.Fatal(err)
	}
	text := string(want.Marshal())
	nkey := want.NKey
	for _, form := range []string{
		text, "\ufeff" + text, strings.ReplaceAll(text, "\n", "\r\n"), strings.TrimSpace(text),
		"# comment\n\n---\n" + text + "# end",
		strings.ReplaceAll(text, ": ", ":   "), strings.ReplaceAll(text, "\n", " # comment\n"),
		"{version: 1, name: otto, role: operator, nkey: " + nkey + "}",
		"{\n\"version\": 1,\n\"name\": \"otto\", \"role\": 'operator', \"nkey\": \"" + nkey + "\"}\n",
		"nkey: >-\n", // the only form here that must be rejected
	} {
		got, err := ParsePublic("p.yaml", []byte(form))
		if strings.HasPrefix(form, "nkey") {
			wantError(t, err, "multi-line text")
		} else if err != nil || got != want {
			t.Errorf("%q is read as %+v, %v", form, got, err)
		}
	}
}
