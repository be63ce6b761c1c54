package tabular

import (
	"fmt"
	"regexp"
	"strings"
)

var (
	iso20022 = regexp.MustCompile(`(camt|pain|pacs)\.\d{3}`)
	markup   = regexp.MustCompile(`^<(\?xml|!|[\w:]+(\s+[\w:]+=|>\s*<))`)
	mt940    = regexp.MustCompile(`(?s)^\{1:|(^|[\r\n]):20:.*[\r\n]:25:`)
	json     = regexp.MustCompile(`^(\{\s*["}]|\[\s*[\[\]{"])`)
)

// CheckFormat returns an error naming the file's format if it recognizes one other than delimited
// text. start should hold at least the first 512 bytes of the file.
func CheckFormat(start []byte) error {
	const export, save, unpack = "export the table as CSV", "save it as CSV", "unpack it and use the tables inside"
	raw := string(start[:min(len(start), 4096)])
	for _, f := range []struct {
		at                  int
		magic, name, remedy string
	}{
		{0, "PAR1\x15", "Parquet", "convert it with riskprop prepare"},
		{0, "PARE", "encrypted Parquet", "export it without encryption"},
		{30, "mimetypeapplication/vnd.oasis", "an OpenDocument file (ods)", save},
		{0, "PK\x03\x04", "a ZIP archive or an xlsx workbook", "unpack it, or " + save},
		{0, "PK\x05\x06", "an empty ZIP archive", export},
		{0, "\xd0\xcf\x11\xe0", "an old Excel workbook (xls), or one with a password", save},
		{257, "ustar", "a tar archive", unpack},
		{0, "7z\xbc\xaf", "a 7z archive", unpack},
		{0, "Rar!\x1a", "a RAR archive", unpack},
		{0, "\x1f\x8b", "compressed with gzip", "unpack it"},
		{0, "\x28\xb5\x2f\xfd", "compressed with zstd", "unpack it"},
		{0, "BZh", "compressed with bzip2", "unpack it"},
		{0, "\xfd7zXZ", "compressed with xz", "unpack it"},
		{0, "\x04\x22\x4d\x18", "compressed with lz4", "unpack it"},
		{0, "%PDF-", "a PDF document", export},
		{0, "SQLite format 3", "an SQLite database", export},
		{8, "DUCK", "a DuckDB database", export},
		{0, "ARROW1", "an Arrow (Feather) file", export},
		{0, "Obj\x01", "an Avro file", export},
		{0, "ORC", "an ORC file", export},
		{0, "OFXHEADER", "an OFX statement", export},
		{0, "!Type:", "a QIF statement", export},
		{0, "-----BEGIN PGP", "encrypted with PGP", "decrypt it"},
		{0, "age-encryption.org/", "encrypted with age", "decrypt it"},
		{0, "version https://git-lfs", "a Git LFS pointer", "fetch the file with git lfs pull"},
	} {
		// Short alphabetic signatures also occur in text ("PARE" in PARENT_ID, "ustar" in mustard).
		// Except for "BZh", they match only if raw also contains a NUL byte.
		word := len(f.magic) <= 5 && f.magic != "BZh" && Fold(f.magic) == strings.ToLower(f.magic)
		if strings.HasPrefix(raw[min(f.at, len(raw)):], f.magic) && (!word || strings.Contains(raw, "\x00")) {
			return fmt.Errorf("this is %s: %s", f.name, f.remedy)
		}
	}
	// Strip NULs and invalid bytes so that the patterns also match UTF-16 text.
	text := strings.TrimLeft(strings.ReplaceAll(strings.ToValidUTF8(raw, ""), "\x00", ""), "\ufeff \t\r\n")
	var name string
	switch isMarkup, lower := markup.MatchString(text), strings.ToLower(text); {
	case isMarkup && iso20022.MatchString(text):
		name = "an ISO 20022 " + iso20022.FindString(text) + " message in XML"
	case isMarkup && (strings.Contains(lower, "<html") || strings.HasPrefix(lower, "<table")):
		name = "an HTML page"
	case isMarkup:
		name = "XML"
	case mt940.MatchString(text):
		name = "a SWIFT message such as an MT940 statement"
	case json.MatchString(text):
		name = "JSON"
	default:
		return nil
	}
	return fmt.Errorf("this is %s: %s", name, export)
}
