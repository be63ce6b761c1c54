package export

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"riskprop/party/config"
)

// symlinks is the folder in which Delta and Druid keep the manifests of the folder above it.
const symlinks = "_symlink_format_manifest"

var (
	// manifestName matches the files in which Redshift, Athena, Hive and Hadoop list a job's parts.
	manifestName = regexp.MustCompile(`(?i)manifest(\.(json|csv|txt))?$|^(symlink\.txt|_SUCCESS)$`)
	// jsonObject and urlLine match how a manifest begins, unlike a table with such a name.
	jsonObject = regexp.MustCompile(`^\x{feff}?\s*\{\s*(["}]|$)`)
	urlLine    = regexp.MustCompile(`^\x{feff}?(\w+:)?/[^,;|~\t\x01\n]*(\n|$)`)
	// series matches a part's name without what is random in those of Spark, Hive and Athena.
	series    = regexp.MustCompile(`^(part-\d|00\d{4}_\d|\d{8}_\d{6}_\d{5}_|.*\d{4}_part_|.*)`)
	digit     = regexp.MustCompile(`\d`)
	partition = regexp.MustCompile(`[^/]*=[^/]*/`)
)

// manifest lists the parts that a job has written.
type manifest struct {
	Entries        []part   // Redshift
	Added, Removed []string // Databricks
	Filenames      []string // Hadoop: at most 100, and only those of the last job
}

type part struct {
	manifest string // the file that names it
	URL      string
	Meta     struct {
		Size *int64 `json:"content_length"`
	}
}

func isManifest(file string) bool {
	name := filepath.Base(file)
	if !manifestName.MatchString(name) {
		return commit.MatchString(name)
	}
	start, ok := readStart(file)
	return ok && (jsonObject.Match(start) || urlLine.Match(start) || (len(start) == 0 && !trigger.MatchString(name)))
}

// readManifest returns a manifest with all its parts in Entries. JSON of another form names none.
func readManifest(file string) (m manifest, err error) {
	text, err := config.ReadFile(file, 16<<20)
	if err != nil {
		return m, fmt.Errorf("%w: copy the manifest again, or remove it to read the parts unchecked", err)
	}
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	decode := func(into any) error { return json.NewDecoder(bytes.NewReader(text)).Decode(into) } // the first value
	if urlLine.Match(text) {
		m.Added = strings.FieldsFunc(string(text), func(c rune) bool { return c == '\r' || c == '\n' })
	} else if decode(&m) != nil && (decode(new(json.RawMessage)) != nil || commit.MatchString(filepath.Base(file))) {
		return m, fmt.Errorf("%s: %w or damaged: wait for its upload to finish, or copy it again", file, ErrUnfinished)
	}
	for _, url := range slices.Concat(m.Added, m.Filenames) {
		m.Entries = append(m.Entries, part{URL: url})
	}
	return m, nil
}

// checkParts fails if the export in dir lacks a part that its manifests name, or has a stale one.
func (l *listing) checkParts(dir string) error {
	var parts []part
	removedBy := make(map[string]string)
	partial := make(map[string]bool) // folders whose manifests may omit valid parts
	for _, file := range l.manifests {
		m, err := readManifest(file)
		if err != nil {
			return err
		}
		for _, p := range m.Entries {
			p.manifest = file
			parts = append(parts, p)
		}
		for _, name := range m.Removed {
			removedBy[filepath.Join(file, "..", name)] = file
		}
		if m.Filenames != nil || strings.Contains(file, "_committed_vacuum") { // a vacuum deletes old commits
			partial[filepath.Dir(file)] = true
		}
	}
	named := make(map[string]part)      // by file
	exhaustive := make(map[string]bool) // by series
	for _, p := range parts {
		switch file, size := p.locate(); {
		case p.URL == "", removedBy[filepath.Join(p.manifest, "..", p.URL)] != "":
		case file == "", named[file].manifest == p.manifest && named[file].URL != p.URL: // partitions repeat names
			return fmt.Errorf("%s: %w: the part %.300q is missing from this folder: wait for its upload to finish, "+
				"or copy it again; if it was renamed or unpacked, remove the manifest",
				p.manifest, ErrUnfinished, p.URL)
		case p.Meta.Size != nil && *p.Meta.Size != size:
			return fmt.Errorf("%s: %w: it has %d bytes, but %s says %d: wait for its upload to finish, "+
				"or copy it again",
				file, ErrUnfinished, size, p.manifest, *p.Meta.Size)
		default:
			named[file] = p
			exhaustive[seriesOf(file)] = !partial[filepath.Dir(p.manifest)]
		}
	}
	for _, f := range l.files {
		switch file := filepath.Join(dir, f.Name); {
		case removedBy[file] != "":
			return fmt.Errorf(superseded, removedBy[file])
		case named[file].URL == "" && exhaustive[seriesOf(file)] && !partial[filepath.Dir(file)]:
			return fmt.Errorf("%s: %w or stale: the manifest of the other parts does not list it: "+
				"add its own manifest, or remove the file if it is left over from an earlier job", file, ErrUnfinished)
		}
	}
	return nil
}

// seriesOf returns what the paths of a table's parts share: t/day=3/part-17-a.csv gives t/part-0.
func seriesOf(file string) string {
	folder, name := filepath.Split(filepath.ToSlash(file))
	name = digit.ReplaceAllString(series.FindString(name), "0")
	return partition.ReplaceAllString(folder, "") + name
}

// locate returns the file near the manifest whose path is the longest ending of the URL, or "".
func (p part) locate() (file string, size int64) {
	folder, _, _ := strings.Cut(filepath.Dir(p.manifest), symlinks)
	root := os.DirFS(filepath.Clean(folder)) // refuses ".."
	const maxURL = 2048
	for url, more := p.URL, len(p.URL) <= maxURL; more; _, url, more = strings.Cut(url, "/") {
		if info, err := fs.Stat(root, url); err == nil && !info.IsDir() {
			return filepath.Join(folder, url), info.Size()
		}
	}
	return "", 0
}
