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

// symlinkManifestDir is the subfolder in which Delta and Druid keep a table's manifests.
const symlinkManifestDir = "_symlink_format_manifest"

// maxListed limits a manifest's values and lines, each of which takes far more memory than text.
const maxListed = 1 << 20

var (
	// manifestName matches the names of the files in which Redshift, Athena, Hive and Hadoop list a
	// job's output files.
	manifestName = regexp.MustCompile(`(?i)manifest(\.(json|csv|txt))?$|^(symlink\.txt|_SUCCESS)$`)
	// jsonObject and urlLine match the start of a manifest, to distinguish it from a similarly
	// named table.
	jsonObject = regexp.MustCompile(`^\x{feff}?\s*\{\s*(["}]|$)`)
	urlLine    = regexp.MustCompile(`^\x{feff}?(\w+:)?/[^,;|~\t\x01\n]*(\n|$)`)
	// series matches the start of a part file's name, before any random suffix added by Spark, Hive
	// or Athena. For any other file, it matches the whole name.
	series    = regexp.MustCompile(`^(part-\d|00\d{4}_\d|\d{8}_\d{6}_\d{5}_|.*\d{4}_part_|.*)`)
	digit     = regexp.MustCompile(`\d`)
	partition = regexp.MustCompile(`[^/]*=[^/]*/`)
)

// manifest lists the data files (parts) that an export job has written. It is unrelated to a
// session's manifest.
type manifest struct {
	Entries        []part   // files listed by Redshift
	Added, Removed []string // files that a Databricks job added and removed
	Filenames      []string // up to 100 files written by the last Hadoop job
}

type part struct {
	manifest string // path of the manifest that lists this part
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
	if !ok {
		return false
	}
	isEmptyManifest := len(start) == 0 && !trigger.MatchString(name)
	return jsonObject.Match(start) || urlLine.Match(start) || isEmptyManifest
}

// readManifest parses a manifest and collects the files that it lists in m.Entries. A JSON file
// that is not a manifest yields no entries.
func readManifest(file string) (m manifest, err error) {
	text, err := config.ReadFile(file, 16<<20)
	if err != nil {
		return m, fmt.Errorf("%w: copy the manifest again, or remove it to read the parts unchecked", err)
	}
	lines := max(bytes.Count(text, []byte("\n")), bytes.Count(text, []byte("\r")))
	if max(lines, bytes.Count(text, []byte(","))) > maxListed {
		return m, fmt.Errorf("%s has more than %d values or lines: remove it to read the parts unchecked",
			file, maxListed)
	}
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	// Use a Decoder to ignore anything after the first JSON value.
	decode := func(into any) error { return json.NewDecoder(bytes.NewReader(text)).Decode(into) }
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

// checkParts compares the export in dir with its manifests, and fails if a part is missing, stale
// or the wrong size.
func (l *listing) checkParts(dir string) error {
	var parts []part
	removedBy := make(map[string]string)
	partial := make(map[string]bool) // folders whose manifests may be incomplete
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
		// Hadoop's file lists can be incomplete, and a Databricks vacuum deletes old commit files.
		if m.Filenames != nil || strings.Contains(file, "_committed_vacuum") {
			partial[filepath.Dir(file)] = true
		}
	}
	named := make(map[string]part)      // listed parts, keyed by local path
	exhaustive := make(map[string]bool) // tables whose manifests are complete, keyed by seriesOf
	for _, p := range parts {
		switch file, size := p.locate(); {
		case p.URL == "", removedBy[filepath.Join(p.manifest, "..", p.URL)] != "":
		// File names repeat across partitions, so two URLs in one manifest can resolve to the same
		// local file. One of the two parts is then missing.
		case file == "", named[file].manifest == p.manifest && named[file].URL != p.URL:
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

// seriesOf returns a key shared by the part files of one table. For example, t/day=3/part-17-a.csv
// gives t/part-0.
func seriesOf(file string) string {
	folder, name := filepath.Split(filepath.ToSlash(file))
	name = digit.ReplaceAllString(series.FindString(name), "0")
	return partition.ReplaceAllString(folder, "") + name
}

// locate finds the part's local file by resolving the longest possible suffix of its URL against
// the folder that the manifest describes. It returns "" if no file matches.
func (p part) locate() (file string, size int64) {
	folder, _, _ := strings.Cut(filepath.Dir(p.manifest), symlinkManifestDir)
	root := os.DirFS(filepath.Clean(folder)) // DirFS rejects ".." path elements
	const maxURL = 2048
	for url, more := p.URL, len(p.URL) <= maxURL; more; _, url, more = strings.Cut(url, "/") {
		if info, err := fs.Stat(root, url); err == nil && !info.IsDir() {
			return filepath.Join(folder, url), info.Size()
		}
	}
	return "", 0
}
