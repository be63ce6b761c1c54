package inputs

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"riskprop/party/bank/export"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/month/step"
	"riskprop/party/riskprop/internal/datadir"
	"riskprop/party/riskprop/internal/notify"
)

// ExportDir returns the folder into which the bank puts a month's export.
func ExportDir(c *config.Party, month store.Month) string {
	return filepath.Join(c.Monthly.Exports, string(month))
}

// Exports identifies a bank's exports by their content. It records the hash of each file, so that a
// poll needs to read only those whose size or time has changed.
type Exports struct {
	config   *config.Party
	dryRun   bool
	notifier *notify.Notifier

	// unsaved holds file hashes not written to disk, because of a dry run or a failed write.
	unsaved map[store.Month]map[string]store.ExportFile
}

// NewExports returns an Exports for the bank configured by c. If dryRun is set, new file hashes are
// kept only in memory.
func NewExports(c *config.Party, dryRun bool, n *notify.Notifier) *Exports {
	return &Exports{config: c, dryRun: dryRun, notifier: n, unsaved: make(map[store.Month]map[string]store.ExportFile)}
}

func (e *Exports) dir(month store.Month) string { return ExportDir(e.config, month) }

// Digest returns a digest of month's export, or "" if it has no files. The digest covers the
// mapping, the bank codes, and the files' names and contents. If the error is
// [export.ErrUnfinished], it covers only the fully uploaded files.
func (e *Exports) Digest(month store.Month) (string, error) {
	dir := e.dir(month)
	files, listErr := e.list(month)
	if listErr != nil && !errors.Is(listErr, export.ErrUnfinished) {
		return "", fmt.Errorf("cannot read the export in %s: %w", dir, listErr)
	}
	digest, err := e.digestWithMapping(month, dir, files)
	return digest, cmp.Or(err, listErr)
}

// earlierDigest is like Digest, but for an earlier month. It treats a partly uploaded export as
// absent.
func (e *Exports) earlierDigest(month store.Month) (string, error) {
	if err := datadir.CheckKept(e.config, month); err != nil {
		return "", err
	}
	digest, err := e.Digest(month)
	if errors.Is(err, export.ErrUnfinished) {
		e.notifier.WarnOnce("%v; until then, %s is used only if it was already prepared", err, month)
		return "", nil
	}
	return digest, err
}

// digestWithMapping returns the digest of files and the mapping. If release 0.3.0 stored a
// different digest for the same export, it returns that instead, so that upgrading does not make
// the data stale.
func (e *Exports) digestWithMapping(month store.Month, dir string, files []export.File) (string, error) {
	if len(files) == 0 {
		return "", nil
	}
	mapping, err := config.LoadMap(e.config.Monthly.Mapping)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%w: run riskprop join again to draft it from %s", err, dir)
	}
	if err != nil {
		return "", err
	}
	if err := e.config.Invitation.Complete(mapping, e.config.Name, string(month)); err != nil {
		return "", fmt.Errorf("%s: %w", e.config.Monthly.Mapping, err)
	}
	digest := listingDigest(mapping, files)
	stored, _ := store.ReadRecord(e.config.Store().DataDir(month)) // errors resurface when the month is used
	if !stored.Exists() || stored.Export == digest {
		return digest, nil
	}
	all := withMarkers(dir, files)
	if all != nil && stored.Export == listingDigest(mapping, e.backdate(month, all, false)) {
		return stored.Export, nil
	}
	return digest, nil
}

func listingDigest(mapping *config.Map, files []export.File) string {
	listing := encodeMapping(mapping)
	for _, file := range files {
		listing = fmt.Appendln(listing, file.Name, file.Size, file.ModTime.UnixNano())
	}
	return store.Digest(listing)
}

// withMarkers lists the export in dir as release 0.3.0 did, including marker files such as
// _SUCCESS. If a data file in tables is missing from the listing, it returns nil, because the
// listing's digest would not cover that file.
func withMarkers(dir string, tables []export.File) (files []export.File) {
	root := os.DirFS(dir)
	missed := make(map[string]bool)
	for _, table := range tables {
		missed[table.Name] = true
	}
	// Ignore errors: an unreadable folder is omitted from the digest, so the export appears
	// changed.
	_ = fs.WalkDir(root, ".", func(name string, _ fs.DirEntry, _ error) error {
		if info, err := fs.Stat(root, name); err == nil && !info.IsDir() {
			files = append(files, export.File{Name: name, Size: info.Size(), ModTime: info.ModTime()})
			delete(missed, name)
		}
		return nil
	})
	if len(missed) > 0 {
		return nil
	}
	return files
}

// contentDigest returns the digest of month's export files, excluding the mapping, and reports
// whether the data in dataDir were prepared from them. Records from release 0.3.0 have no such
// digest. In that case, same is true if no file is newer than the data.
func (e *Exports) contentDigest(month store.Month, dataDir string, record step.Record) (digest string, same bool) {
	files, err := e.list(month)
	if err != nil || files == nil {
		return record.Files, false
	}
	digest = listingDigest(new(config.Map), files)
	if record.Files != "" {
		return digest, digest == record.Files
	}
	data, err := os.Stat(filepath.Join(dataDir, store.TransactionsFile))
	newer := func(f export.File) bool { return f.ModTime.After(data.ModTime()) }
	return digest, err == nil && !slices.ContainsFunc(files, newer)
}

// changed reports whether month's export has changed since the caller obtained the given listing
// and digest. Even overwriting a file with the same bytes is a change, since the file may have been
// read while it was incomplete.
func (e *Exports) changed(month store.Month, listed []export.File, digest string) bool {
	files, _ := export.List(e.dir(month)) // a failed listing makes the export appear changed
	present, _ := e.Digest(month)
	return present != digest || !slices.Equal(files, listed)
}

// WarnOfStrayMappings warns about mapping files inside month's export folder, where they are
// ignored.
func (e *Exports) WarnOfStrayMappings(month store.Month) {
	for _, warning := range export.StrayMappings(e.dir(month), e.config.Monthly.Mapping) {
		e.notifier.WarnOnce("%s", warning)
	}
}
