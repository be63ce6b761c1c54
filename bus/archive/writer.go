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

// Writer writes a file. Until Finish, the file is beside its place and has .part after its name. A
// Writer is not safe for concurrent use.
type Writer struct {
	path     string
	contents *contents
	packer   *packer
}

// Create begins the file path, which must not exist yet; an error that says it does wraps
// fs.ErrExist. If an earlier export to path was interrupted, and began with the same documents, the
// Writer goes on after the last complete record. Otherwise it starts anew.
func Create(path string, documents []Document) (*Writer, error) {
	if err := checkDocuments(documents); err != nil {
		return nil, fmt.Errorf("cannot write %s: %w", path, err)
	}
	file, err := openPart(path)
	if err != nil {
		return nil, err
	}
	w := &Writer{path: path, contents: newContents(file), packer: newPacker()}
	if err := w.begin(documents); err != nil {
		return nil, errors.Join(err, disk.UnlockAndClose(file))
	}
	return w, nil
}

// begin finds out what the file has already, and removes what it cannot go on with.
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

// write writes e after the last entry and returns the offset behind it.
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
	_, there := w.contents.records[subject]
	return there
}

// Add writes the next head, or a part. If the file has the same record already, Add does nothing,
// so a Writer that goes on can be given all records again. If the file has another record
// under this subject, the error wraps bus.ErrTaken.
func (w *Writer) Add(r bus.Record) error {
	if w.Has(r.Subject) {
		return w.compare(r)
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

// compare returns an error if the file has another record under r's subject.
func (w *Writer) compare(r bus.Record) error {
	have, err := w.contents.read(r.Subject)
	if err != nil {
		return err
	}
	if have.Seq != r.Seq || !bytes.Equal(have.Data, r.Data) {
		return fmt.Errorf("%s: %s: %w", w.contents.file.Name(), r.Subject, bus.ErrTaken)
	}
	return nil
}

// Finish ends the file, makes it durable and gives it its name. If there is a file with this name
// by now, the error wraps fs.ErrExist. After any error, the unfinished file remains for a later
// Create.
func (w *Writer) Finish() error {
	file, end := w.contents.file, w.contents.end
	member, err := w.packer.pack(writeEnd)
	if err != nil {
		return err
	}
	if _, err := file.WriteAt(member, end); err != nil {
		return err
	}
	// A write that failed may have left something behind the end.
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

// Close leaves the unfinished file for a later Create. After Finish it does nothing.
func (w *Writer) Close() error {
	if err := disk.UnlockAndClose(w.contents.file); !errors.Is(err, fs.ErrClosed) {
		return err
	}
	return nil
}
