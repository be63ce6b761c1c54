package learn

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"gonum.org/v1/gonum/floats"

	"riskprop/bus/disk"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// File format identifiers. Increment formatVersion whenever the file layout, the meaning of the
// features or the scoring formula changes.
const (
	modelFormat      = "riskprop model"
	experienceFormat = "riskprop experience"
	formatVersion    = 1

	modelNotice = "SECRET: this file discloses which accounts are reported. It must not leave the bank."

	maxValues = 50_000 // JSON values in a file; a model has at most 21,000, and 150 for each experience file
)

// header is the common header of model and experience files. It identifies the features they use.
type header struct {
	Format   string   `json:"format"`
	Version  int      `json:"version"`
	Notice   string   `json:"notice,omitempty"`
	Bank     string   `json:"bank"`
	Time     string   `json:"time"`
	Features []string `json:"features"`

	file string // file name, for error messages
}

func (f *Features) header(format, notice string) header {
	return header{format, formatVersion, notice, f.Ledger.Bank, f.Time, f.Names, f.source}
}

func (h header) profileWidth() int { return 2*len(h.Features) + 1 }

// checkFeatures returns an error unless f has the same time column and feature names as h.
func (h header) checkFeatures(f *Features) error {
	switch {
	case h.Time != f.Time:
		return fmt.Errorf("%s uses the time column %s, but %s uses %q: convert all data with riskprop prepare --days",
			h.file, ledger.Quote(cmp.Or(h.Time, "none")), f.source, cmp.Or(f.Time, "none"))
	case !slices.Equal(h.Features, f.Names):
		return fmt.Errorf("%s does not list the features that riskprop computes: use an unmodified copy", h.file)
	}
	return nil
}

// modelFile is the serialized form of a Model.
type modelFile struct {
	Model
	Repeats []repeat `json:"repeats"`
	SHA256  string   `json:"sha256"` // checksum of the compact JSON encoding with this field empty
}

// withChecksum returns a copy of f with SHA256 set.
func (f modelFile) withChecksum() modelFile {
	f.SHA256 = ""
	text, _ := json.Marshal(f) // fails only for non-finite numbers, which Encode then reports
	f.SHA256 = fmt.Sprintf("%x", sha256.Sum256(text))
	return f
}

// Encode writes m in the format read by [ParseModel]. The output must be kept secret.
func (m *Model) Encode(to io.Writer) error {
	return json.NewEncoder(to).Encode(modelFile{*m, m.repeats, ""}.withChecksum())
}

// Encode writes x in the format read by [ParseExperience].
func (x *Experience) Encode(to io.Writer) error { return json.NewEncoder(to).Encode(x) }

// ParseModel parses and checks a stored model.
func ParseModel(f ledger.File) (*Model, error) {
	stored, err := decode[modelFile](f, modelFormat)
	if err != nil {
		return nil, err
	}
	m := &stored.Model
	m.repeats = stored.Repeats
	m.file = f.Name
	if !m.valid() || stored.withChecksum().SHA256 != stored.SHA256 {
		return nil, fmt.Errorf("%s: the model is damaged or was edited: restore it, or train again", f.Name)
	}
	return m, nil
}

func (m *Model) valid() bool {
	for _, r := range m.repeats {
		for _, member := range r.Members {
			if len(member.Linear) != len(m.Features)+1 || len(member.Profile) != m.profileWidth() ||
				!member.Trees.valid(len(m.Features)) {
				return false
			}
		}
	}
	for _, x := range m.Experience {
		if x == nil || !x.valid() || len(x.Features) != len(m.Features) {
			return false
		}
	}
	return (m.Reported > 0 && len(m.repeats) == repeats) || (m.Reported == 0 && len(m.Experience) > 0)
}

// ParseExperience parses and validates another bank's experience file. It does not authenticate the
// author.
func ParseExperience(f ledger.File) (*Experience, error) {
	x, err := decode[Experience](f, experienceFormat)
	if err != nil {
		return nil, err
	}
	x.file = f.Name
	if !x.valid() || floats.Norm(x.Weights, 2) > maxNorm {
		return nil, fmt.Errorf("%s: invalid bank name, report count or weights: contact the sender", f.Name)
	}
	return x, nil
}

func (x *Experience) valid() bool {
	return schema.ValidateName(x.Bank) == nil && x.Reports >= 1 && len(x.Weights) == x.profileWidth()
}

func decode[T modelFile | Experience](f ledger.File, format string) (*T, error) {
	text := bytes.TrimPrefix(f.Data, []byte("\uFEFF"))
	var head header
	err := disk.DecodeJSON(text, &head, maxValues)
	switch {
	case err != nil || head.Format != format:
		return nil, fmt.Errorf("%s is not a complete %s file in UTF-8: learn --save-model writes models (which are "+
			"secret), and learn --save-experience writes experience files", f.Name, format)
	case head.Version != formatVersion:
		return nil, fmt.Errorf("%s has version %d, but this release reads version %d: upgrade riskprop",
			f.Name, head.Version, formatVersion)
	}
	content := new(T)
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if decoder.Decode(content) != nil { // drop the decoder's error, which would quote the file's contents
		return nil, fmt.Errorf("%s has an unknown key or a value of the wrong type: use an unmodified copy", f.Name)
	}
	return content, nil
}
