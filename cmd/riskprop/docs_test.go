package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"riskprop/party/analysis"
	"riskprop/party/audit"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
	"riskprop/party/session"
)

// captures returns the first capture group of every match of pattern in text.
func captures(pattern, text string) []string {
	var all []string
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, match[1])
	}
	return all
}

// pageSection returns the text below a heading such as "## Party file", with its subsections.
func pageSection(t *testing.T, page, heading string) string {
	t.Helper()
	_, text, found := strings.Cut(readPage(t, page), "\n"+heading+"\n")
	if !found {
		t.Fatalf("%s has no heading %q", page, heading)
	}
	next := regexp.MustCompile(fmt.Sprintf(`(?m)^#{1,%d} `, strings.Count(heading, "#")))
	return next.Split(text, 2)[0]
}

// tableNames returns the backquoted names in the first column of each Markdown table in text.
func tableNames(text string) []string {
	return captures("`([^`]+)`", strings.Join(captures(`(?m)^\|([^|]*)\|`, text), " "))
}

// compareNames reports an error for each name found in only one of code and manual.
func compareNames(t *testing.T, code, manual []string) {
	t.Helper()
	if len(code) == 0 {
		t.Error("found no names in the code")
	}
	for _, name := range code {
		if !slices.Contains(manual, name) {
			t.Errorf("%s is not documented", name)
		}
	}
	for _, name := range manual {
		if !slices.Contains(code, name) {
			t.Errorf("%s is documented, but does not exist", name)
		}
	}
}

// TestDocumentedKeys compares the configuration reference with the keys that the parsers accept.
func TestDocumentedKeys(t *testing.T) {
	t.Parallel()
	// The error for an unknown key lists the known ones.
	unknown := []byte("version: 1\nunknown: 1\n")
	errs := make(map[string]error)
	_, errs["Party"] = config.ParseParty("file", unknown)
	_, errs["Session"] = config.ParseSession("file", unknown)
	_, errs["Consortium"] = config.ParseConsortium("file", unknown)
	for kind, err := range errs {
		t.Run(kind, func(t *testing.T) {
			_, list, found := strings.Cut(fmt.Sprint(err), "valid keys are ")
			if !found {
				t.Fatalf("the error lists no keys: %v", err)
			}
			keys := strings.Split(list, ", ")
			// Nested keys are the arguments of calls such as m.mapping("operator", "name", "nkey").
			source := readPage(t, "party/config/"+strings.ToLower(kind)+".go")
			for _, arguments := range captures(`\.mappings?\(([^)]+)\)`, source) {
				names := captures(`"(\w+)"`, arguments)
				for _, name := range names[1:] {
					keys = append(keys, names[0]+"."+name)
				}
			}
			documented := tableNames(pageSection(t, "docs/configuration.md", "## "+kind+" file"))
			for _, key := range documented {
				if parent, _, nested := strings.Cut(key, "."); nested {
					documented = append(documented, parent)
				}
			}
			compareNames(t, keys, documented)
		})
	}
}

// TestDocumentedDefaults checks that setting a key to its documented default is the same as
// omitting it.
func TestDocumentedDefaults(t *testing.T) {
	t.Parallel()
	for heading, minimal := range map[string]string{
		"### Key generation": "kind: keygen\n",
		"### Propagation":    "kind: propagate\nkey_session: k\nperiods: 1\niterations: 3\ndelta: 0.8\n",
	} {
		parse := func(line string) *config.Session {
			s, err := config.ParseSession("file", []byte("version: 2\nsession: s\n"+minimal+line))
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
		text := pageSection(t, "docs/configuration.md", heading)
		rows := regexp.MustCompile("(?m)^\\| `(\\w+)` \\| `([^`]+)` \\|").FindAllStringSubmatch(text, -1)
		if len(rows) == 0 {
			t.Errorf("%s has no defaults", heading)
		}
		for _, row := range rows {
			if !reflect.DeepEqual(parse(row[1]+": "+row[2]+"\n"), parse("")) {
				t.Errorf("the default of %s is not %s", row[1], row[2])
			}
		}
	}
}

// TestDocumentedMetrics checks that the manual lists exactly the Prometheus metrics and alert rules
// that exist.
func TestDocumentedMetrics(t *testing.T) {
	t.Parallel()
	var names []string
	for _, file := range goFiles(t) {
		if !strings.HasSuffix(file, "_test.go") {
			names = append(names, metricNames(t, file)...)
		}
	}
	for _, audience := range []string{"bank", "operator", "month"} {
		rules := readPage(t, "configs/monitoring/"+audience+"-alerts.yaml")
		names = append(names, captures(`- alert: (\w+)`, rules)...)
	}
	compareNames(t, names, tableNames(readPage(t, "docs/monitoring.md")))
}

// metricNames returns the metrics defined in the source file at path. It finds complete names, and
// names built within one function from a prefix such as "riskprop_log_" and a string literal that
// precedes a help text.
func metricNames(t *testing.T, path string) []string {
	t.Helper()
	var names []string
	for function := range strings.SplitSeq(readPage(t, path), "\nfunc ") {
		names = append(names, captures(`"(riskprop_\w*[a-z])"`, function)...)
		prefixes := slices.Compact(captures(`"(riskprop_\w*)" ?\+`, function))
		if len(prefixes) == 0 {
			continue
		}
		suffixes := captures(`"([a-z_]+)",\s+"[A-Z0-9]`, function)
		if len(prefixes) > 1 || len(suffixes) == 0 {
			t.Errorf("%s: cannot tell the names with the prefixes %q", path, prefixes)
		}
		for _, suffix := range suffixes {
			names = append(names, prefixes[0]+suffix)
		}
	}
	return names
}

// TestDocumentedColumns compares the manual with the header of scores.csv.
func TestDocumentedColumns(t *testing.T) {
	t.Parallel()
	documented := tableNames(pageSection(t, "docs/outputs.md", "## scores.csv"))
	if want := analysis.Columns(); !slices.Equal(documented, want) {
		t.Errorf("the manual has the columns\n%q, and scores.csv\n%q", documented, want)
	}
}

func TestDocumentedCaseColumns(t *testing.T) {
	t.Parallel()
	documented := tableNames(pageSection(t, "docs/outputs.md", "## cases.csv"))
	if want := analysis.CaseColumns(); !slices.Equal(documented, want) {
		t.Errorf("the manual has the columns\n%q, and cases.csv\n%q", documented, want)
	}
}

// TestDocumentedJSON checks that the manual names every key of the reports, and lists no others.
func TestDocumentedJSON(t *testing.T) {
	t.Parallel()
	page := captures("`(\\w+)`", readPage(t, "docs/outputs.md")) // search the whole page: reports share nested objects
	for heading, report := range map[string]reflect.Type{
		"## run.json": reflect.TypeFor[analysis.Run](),
		"### party":   reflect.TypeFor[riskprop.Outcome](),
		"### status":  reflect.TypeFor[session.Status](),
		"### audit":   reflect.TypeFor[audit.Report](),
	} {
		keys := jsonKeys(report)
		if heading == "### party" { // the command adds its CPU and memory usage
			keys = append(keys, captures(`json:"(\w+)`,
				readPage(t, "cmd/riskprop/internal/bank/participate/party.go"))...)
		}
		for _, key := range keys {
			if !slices.Contains(page, key) {
				t.Errorf("%s: %s is not documented", heading, key)
			}
		}
		text, _, _ := strings.Cut(pageSection(t, "docs/outputs.md", heading), "| Verdict |")
		for _, key := range tableNames(text) {
			if !slices.Contains(keys, key) {
				t.Errorf("%s: %s is documented, but does not exist", heading, key)
			}
		}
	}
}

// TestDocumentedEvents checks that the manual names every key in the lines of replay --json.
func TestDocumentedEvents(t *testing.T) {
	t.Parallel()
	named := captures("`(\\w+)`", pageSection(t, "docs/outputs.md", "### replay"))
	for _, key := range jsonKeys(reflect.TypeFor[audit.Event]()) {
		if !slices.Contains(named, key) {
			t.Errorf("%s is not documented", key)
		}
	}
}

// jsonKeys returns the keys in a type's JSON encoding, including nested keys.
func jsonKeys(of reflect.Type) []string {
	var keys []string
	switch of.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		return jsonKeys(of.Elem())
	case reflect.Struct:
		for field := range of.Fields() {
			key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if key == "-" || (key == "" && !field.Anonymous) {
				continue
			}
			if key != "" {
				keys = append(keys, key)
			}
			keys = append(keys, jsonKeys(field.Type)...)
		}
	}
	return keys
}

// TestReadmeExample checks that the README's program is the library's Example, which go test runs.
func TestReadmeExample(t *testing.T) {
	t.Parallel()
	example := captures(`(?ms)^func Example\(\) \{$(.*?)^\}$`, readPage(t, "party/riskprop/example_test.go"))
	blocks := strings.Join(codeBlocks(readPage(t, "README.md"), "go"), "")
	program := captures(`(?ms)^func main\(\) \{$(.*?)^\}$`, blocks)
	if len(example) != 1 || !slices.Equal(program, example) {
		t.Errorf("the README has\n%s\nand the Example\n%s", program, example)
	}
}

// TestMarkdownLinksResolve checks the file and anchor of every relative link in the documentation.
func TestMarkdownLinksResolve(t *testing.T) {
	long.NoRace(t)
	t.Parallel()
	root, count := moduleRoot(t), 0
	for page := range documents(t) {
		for _, link := range captures(`\]\(([^):]+)\)`, prose(t, page)) {
			count++
			file, anchor, _ := strings.Cut(link, "#")
			target := page
			if file != "" {
				target = filepath.Join(filepath.Dir(page), file)
			}
			if _, err := os.Stat(filepath.Join(root, target)); err != nil {
				t.Errorf("%s: %s: there is no %s", page, link, target)
			} else if anchor != "" && !slices.Contains(anchors(prose(t, target)), anchor) {
				t.Errorf("%s: %s: there is no such heading", page, link)
			}
		}
	}
	if count < 100 {
		t.Errorf("only %d links were found", count)
	}
}

// TestMessageLinksResolve checks that the manual pages and anchors cited in messages, templates and
// shipped files exist.
func TestMessageLinksResolve(t *testing.T) {
	long.NoRace(t)
	t.Parallel()
	root := os.DirFS(moduleRoot(t))
	count := 0
	folders := []string{"bus", "cmd/riskprop/internal", "configs", "party"}
	for _, path := range projectFiles(t) {
		isShipped := slices.ContainsFunc(folders, func(folder string) bool { return isWithin(path, folder) })
		if !isShipped || strings.Contains(path, "/testdata/") || filepath.Ext(path) == ".test" {
			continue
		}
		for _, link := range captures(`(docs/\w+\.md(?:#[\w-]+)?)`, readPage(t, path)) {
			count++
			page, anchor, _ := strings.Cut(link, "#")
			if _, err := fs.Stat(root, page); err != nil {
				t.Errorf("%s: there is no %s", path, page)
			} else if anchor != "" && !slices.Contains(anchors(prose(t, page)), anchor) {
				t.Errorf("%s: %s: there is no such heading", path, link)
			}
		}
	}
	if count < 50 {
		t.Errorf("only %d references were found", count)
	}
}

// TestReleasedLinksResolve checks the pages and anchors that released binaries print or write into
// files. Users of those binaries may read the latest manual, so a heading whose text has moved must
// stay, with a link.
func TestReleasedLinksResolve(t *testing.T) {
	t.Parallel()
	for page, released := range map[string][]string{
		"configuration": nil, "disclosure": nil, "formats": nil, "invitations": nil, "learning": nil,
		"sources": nil, "troubleshooting": nil, "versions": nil,
		"data": {"from-one-file-to-a-report", "initial-scores", "one-number-under-two-codes", "double-entry-books",
			"accounts-in-two-columns", "change-feeds"},
		"nats": {"leaf-nodes", "one-run-between-three-organisations", "several-consortia-in-one-account", "subjects",
			"variables-and-contexts"},
		"operations": {"expelling-a-bank", "restoring-a-bank"},
		"retention":  {"a-head-that-cannot-be-copied", "ending-a-consortium"},
		"trial":      {"one-run-between-three-organisations"},
	} {
		headings := anchors(prose(t, "docs/"+page+".md"))
		for _, anchor := range released {
			if !slices.Contains(headings, anchor) {
				t.Errorf("docs/%s.md has no heading for #%s, which a release prints", page, anchor)
			}
		}
	}
}

// prose returns a page without its fenced code blocks.
func prose(t *testing.T, page string) string {
	t.Helper()
	return regexp.MustCompile("(?ms)^```.*?^```$").ReplaceAllString(readPage(t, page), "")
}

// anchors returns the explicit anchors in text, and those that GitHub generates for its headings.
func anchors(text string) []string {
	headings := captures(`(?m)^#+ (.*)`, text)
	punctuation := regexp.MustCompile(`[^\pL\pN _-]`)
	for i, heading := range headings {
		headings[i] = strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
	}
	return append(headings, captures(`<a id="([^"]+)">`, text)...)
}
