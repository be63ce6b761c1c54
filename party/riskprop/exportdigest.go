package riskprop

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"riskprop/party/config"
	"riskprop/party/export"
	"riskprop/party/internal/datadir"
	"riskprop/party/internal/store"
)

func (m *Month) exportDir(month store.Month) string {
	return filepath.Join(m.Config.Monthly.Exports, string(month))
}

// exportDigest changes with the mapping, the bank codes, and the names and contents of the files of a
// month's export. It is empty if there are none.
// With [export.ErrUnfinished], it is the digest of the finished files.
func (m *Month) exportDigest(month store.Month) (string, error) {
	dir := m.exportDir(month)
	files, unlisted := m.listExport(month)
	if unlisted != nil && !errors.Is(unlisted, export.ErrUnfinished) {
		return "", fmt.Errorf("the export in %s: %w", dir, unlisted)
	}
	digest, err := m.filesDigest(month, dir, files)
	return digest, cmp.Or(err, unlisted)
}

// earlierDigest is exportDigest for an earlier month, whose unfinished export counts as none.
func (w *monthWork) earlierDigest(month store.Month) (string, error) {
	if err := datadir.CheckKept(w.Config, month); err != nil {
		return "", err
	}
	digest, err := w.exportDigest(month)
	if errors.Is(err, export.ErrUnfinished) {
		w.notifier.WarnOnce("%v. Until then, %s serves only if it was prepared before", err, month)
		return "", nil
	}
	return digest, err
}

// noteUpload keeps an error about an unfinished upload for the snapshot, and returns any other.
func (w *monthWork) noteUpload(err error) error {
	if !errors.Is(err, export.ErrUnfinished) {
		return err
	}
	w.upload = err
	w.notifier.WarnOnce("%v", err)
	return nil
}

func (m *Month) filesDigest(month store.Month, dir string, files []export.File) (string, error) {
	if len(files) == 0 {
		return "", nil
	}
	mapping, err := config.LoadMap(m.Config.Monthly.Mapping)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%w: draft it with riskprop prepare --suggest --bank %s %s", err, m.Config.Name, dir)
	}
	if err != nil {
		return "", err
	}
	if err := m.Config.Invitation.Complete(mapping, m.Config.Name, string(month)); err != nil {
		return "", fmt.Errorf("%s: %w", m.Config.Monthly.Mapping, err)
	}
	digest := listingDigest(mapping, files)
	stored, _ := store.ReadRecord(m.files().DataDir(month)) // an error shows when the month is needed
	if !stored.Exists() || stored.Export == digest {
		return digest, nil
	}
	all := withMarkers(dir, files)
	if all != nil && stored.Export == listingDigest(mapping, m.backdate(month, all, false)) {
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

// withMarkers returns the files whose digest release 0.3.0 has stored, which include markers such
// as _SUCCESS. It returns nil if they lack one of the tables, since that digest misses its changes.
func withMarkers(dir string, tables []export.File) (files []export.File) {
	root := os.DirFS(dir)
	missed := make(map[string]bool)
	for _, table := range tables {
		missed[table.Name] = true
	}
	_ = fs.WalkDir(root, ".", func(name string, _ fs.DirEntry, _ error) error { // an error gives another digest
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
