package archive

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"riskprop/bus"
	"riskprop/bus/disk"
)

// Writer writes an archive. It writes to a temporary file, named after the destination with a
// ".part" suffix, which Finish renames. A Writer is not safe for concurrent use.
type Writer struct {
	path     string
	contents *contents
	packer   *packer
}

// Create returns a Writer for a new archive at path. If path already exists, the error wraps
// fs.ErrExist. If an interrupted export left an unfinished file with the same documents, the Writer
// resumes after that file's last complete record. Otherwise it starts from scratch.
func Create(path string, documents []Document) (*Writer, error) {
	if err := checkDocuments(documents); err != nil {
		return nil, fmt.Errorf("cannot write %s: %w", path, err)
	}
	file, err := openPartial(path)
	if err != nil {
		return nil, err
	}
	w := &Writer{path: path, contents: newContents(file), packer: newPacker()}
	if err := w.begin(documents); err != nil {
		return nil, errors.Join(err, disk.UnlockAndClose(file))
	}
	return w, nil
}

// begin prepares the file for appending records. If the file already holds the same documents, it
// is truncated after its last valid entry. Otherwise it is emptied and the documents are written.
func (w *Writer) begin(documents []Document) error {
	err := w.contents.scan(nil)
	if err != nil && !errors.Is(err, ErrDamaged) {
		return err
	}
	same := func(a, b Document) bool { return a.Name == b.Name && bytes.Equal(a.Data, b.Data) }
	if !slices.EqualFunc(w.contents.documents, documents, same) {
		w.contents = newContents(w.contents.file)
	}
	if err := w.contents.file.Truncate(w.contents.end); err != nil {
		return err
	}
	for _, d := range documents[len(w.contents.documents):] {
		to, err := w.write(entry{name: d.Name, data: d.Data})
		if err == nil {
			err = w.contents.addDocument(d, to)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// write writes e after the last entry and returns the file offset at which e ends.
func (w *Writer) write(e entry) (int64, error) {
	member, err := w.packer.pack(e.write)
	if err != nil {
		return 0, err
	}
	n, err := w.contents.file.WriteAt(member, w.contents.end)
	return w.contents.end + int64(n), err
}

// Has reports whether the file has a record under subject.
func (w *Writer) Has(subject string) bool {
	_, ok := w.contents.records[subject]
	return ok
}

// Add appends r to the archive. Heads must be added in sequence order. Adding an identical record
// again does nothing, so a resumed export can simply add every record. If a different record exists
// under r.Subject, the error wraps bus.ErrTaken.
func (w *Writer) Add(r bus.Record) error {
	if w.Has(r.Subject) {
		return w.checkIdentical(r)
	}
	if err := w.contents.checkRecord(r); err != nil {
		return err
	}
	to, err := w.write(fromRecord(r))
	if err != nil {
		return err
	}
	return w.contents.addRecord(r, to)
}

// checkIdentical returns an error if r differs from the record already stored under its subject.
func (w *Writer) checkIdentical(r bus.Record) error {
	have, err := w.contents.read(r.Subject)
	if err != nil {
		return err
	}
	if have.Seq != r.Seq || !bytes.Equal(have.Data, r.Data) {
		return fmt.Errorf("%s: %s: %w", w.contents.file.Name(), r.Subject, bus.ErrTaken)
	}
	return nil
}

// Finish writes the end-of-archive marker, syncs the file and renames it to the destination path.
// It then syncs the folder, so the archive is durable on success. If the destination already
// exists, the error wraps fs.ErrExist. If Finish fails without renaming the file, a later Create
// can resume it.
func (w *Writer) Finish() error {
	file, end := w.contents.file, w.contents.end
	member, err := w.packer.pack(writeEnd)
	if err != nil {
		return err
	}
	if _, err := file.WriteAt(member, end); err != nil {
		return err
	}
	// Truncate, because an earlier failed write may have left bytes past the end marker.
	if err := errors.Join(file.Truncate(end+int64(len(member))), file.Sync()); err != nil {
		return err
	}
	err = disk.RenameNew(file.Name(), w.path)
	if errors.Is(err, fs.ErrExist) {
		return cmp.Or(disk.CheckNew(w.path), err)
	}
	if err != nil {
		return err
	}
	return errors.Join(disk.SyncFolder(filepath.Dir(w.path)), disk.UnlockAndClose(file))
}

// Close unlocks and closes the unfinished file, leaving it for a later Create to resume. It does
// nothing after a successful Finish.
func (w *Writer) Close() error {
	if err := disk.UnlockAndClose(w.contents.file); !errors.Is(err, fs.ErrClosed) {
		return err
	}
	return nil
}
