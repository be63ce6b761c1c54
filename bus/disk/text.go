package disk

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

const (
	textChunkSize = 16 << 20 // bytes scanned at a time; far larger than any row or value

	// Maximum JSON file sizes in bytes, for OpenText and ReadText respectively. JSON files that
	// include the bank's labels (its decisions on alerts) can be large.
	maxStreamed = 2 << 30
	maxLoaded   = 512 << 20
)

// OpenText opens a regular CSV, JSON or HTML file written by riskprop. It first scans a large file
// in constant memory, and rejects the file if a chunk does not look like the expected format. Size
// alone does not indicate corruption, because big banks produce large files. JSON files are limited
// to 2 GiB.
func OpenText(path string) (*os.File, error) {
	if err := checkText(path, maxStreamed); err != nil {
		return nil, err
	}
	return os.Open(path)
}

// ReadText reads a whole file after validating it like [OpenText], but with a lower size limit for
// JSON.
func ReadText(path string) ([]byte, error) {
	if err := checkText(path, maxLoaded); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

// CheckRegular returns an error if path is a folder, or a device or pipe, which may never end. It
// leaves a missing or inaccessible file to the code that opens it.
func CheckRegular(path string) error {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", path)
	}
	return nil
}

func checkText(path string, maxJSON int64) error {
	info, err := os.Stat(path)
	if err != nil || info.Size() < textChunkSize {
		return CheckRegular(path) // devices and pipes have size 0
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	isJSON := filepath.Ext(path) == ".json"
	piece := make([]byte, textChunkSize)
	for i := range info.Size() / textChunkSize {
		if _, err := io.ReadFull(file, piece); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		plausible := bytes.ContainsAny(piece, "\r\n") && bytes.ContainsAny(piece, ",;\t<")
		if isJSON {
			marks := bytes.Count(piece, []byte{'"'}) + bytes.Count(piece, []byte(",\n")) // of strings or of numbers
			plausible = info.Size() <= maxJSON && (i > 0 || piece[0] == '{') && marks > 1000
		}
		if !plausible || bytes.IndexByte(piece, 0) >= 0 {
			return fmt.Errorf("%s is damaged (%d bytes): restore it from a backup", path, info.Size())
		}
	}
	return nil
}
