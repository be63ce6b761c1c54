package disk

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

const (
	textPiece = 16 << 20 // bytes: far more than any row or value

	// The most bytes of JSON. Only those files are large that repeat the bank's labels.
	maxStreamed = 2 << 30
	maxLoaded   = 512 << 20
)

// OpenText opens a CSV, JSON or HTML file that riskprop has written. Such files grow with a bank, so
// their size proves little. A large one is first scanned in constant memory, and refused unless each
// piece of it can be such text. It is exported for riskprop's own commands.
func OpenText(path string) (*os.File, error) {
	if err := checkText(path, maxStreamed); err != nil {
		return nil, err
	}
	return os.Open(path)
}

// ReadText reads a file that [OpenText] accepts. It is exported for riskprop's own commands.
func ReadText(path string) ([]byte, error) {
	if err := checkText(path, maxLoaded); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

func checkText(path string, maxJSON int64) error {
	info, err := os.Stat(path)
	if err != nil || info.Size() < textPiece {
		return nil // opening reports the error
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	isJSON := filepath.Ext(path) == ".json"
	piece := make([]byte, textPiece)
	for i := range info.Size() / textPiece {
		if _, err := io.ReadFull(file, piece); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		plausible := bytes.ContainsAny(piece, "\r\n") && bytes.ContainsAny(piece, ",;\t<")
		if isJSON {
			plausible = info.Size() <= maxJSON && (i > 0 || piece[0] == '{') && bytes.Count(piece, []byte{'"'}) > 1000
		}
		if !plausible || bytes.IndexByte(piece, 0) >= 0 {
			return fmt.Errorf("%s is damaged (%d bytes): restore it from a backup", path, info.Size())
		}
	}
	return nil
}
