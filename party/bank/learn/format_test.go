package learn

import (
	"bytes"
	"encoding/json"
	"io"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

func encoded(file interface{ Encode(io.Writer) error }) []byte {
	var text bytes.Buffer
	err := file.Encode(&text)
	return must(text.Bytes(), err)
}

// edited returns a copy of file with the first occurrence of from replaced by to.
func edited(t *testing.T, file []byte, from, to string) []byte {
	t.Helper()
	if !bytes.Contains(file, []byte(from)) {
		t.Fatalf("the file has no %s", from)
	}
	return bytes.Replace(file, []byte(from), []byte(to), 1)
}

func TestStoredModel(t *testing.T) {
	long.NoRace(t)
	for name, m := range map[string]*Model{
		"own reports":     pastModel(),
		"with experience": must(pastHistory().Consult(pastModel(), peerExperience())),
		"only experience": must(history(Month{Features: laterMonth()}).Consult(nil, peerExperience())),
	} {
		stored := must(ParseModel(ledger.File{Data: encoded(m)}))
		if !strings.HasPrefix(stored.Notice, "SECRET") || stored.Bank != "a" || stored.Reported != m.Reported {
			t.Errorf("%s: %+v, %d reported", name, stored.header, stored.Reported)
		}
		for _, f := range []*Features{pastHistory().months[0].Features, laterMonth()} {
			if !reflect.DeepEqual(must(stored.Score(f, []string{"00003"})), must(m.Score(f, []string{"00003"}))) {
				t.Errorf("%s: the results differ", name)
			}
		}
		if got := precision(stored); !(got > 0.6) {
			t.Errorf("%s: the average precision in a later month is %v", name, got)
		}
	}
}

func TestScoreRefuses(t *testing.T) {
	if _, err := pastModel().Score(laterMonth(), []string{"stranger"}); err == nil {
		t.Error("an unknown account is reported")
	}
	if _, err := pastModel().Score(read("id,risk_score\n1,0\n", columns+"\n"), nil); err == nil {
		t.Error("a month without time is scored")
	}
}

func TestParseExperience(t *testing.T) {
	good := encoded(peerExperience()[0])
	var indented bytes.Buffer
	if err := json.Indent(&indented, good, "\r", " "); err != nil {
		t.Fatal(err)
	}
	for _, file := range [][]byte{good, append([]byte("\uFEFF"), indented.Bytes()...)} {
		if got := must(ParseExperience(ledger.File{Data: file})); !bytes.Equal(encoded(got), good) {
			t.Errorf("%s is read as %+v", file, got)
		}
	}
	forged := func(change func(x *Experience)) []byte { return encoded(modifiedExperience(change)) }
	for name, file := range map[string][]byte{
		"a weight less":      forged(func(x *Experience) { x.Weights = x.Weights[1:] }),
		"a weight more":      forged(func(x *Experience) { x.Weights = append(x.Weights, 0) }),
		"no weights":         forged(func(x *Experience) { x.Weights = nil }),
		"a feature less":     forged(func(x *Experience) { x.Features = x.Features[1:] }),
		"a large weight":     forged(func(x *Experience) { x.Weights[0] = -maxNorm - 0.1 }),
		"many large weights": forged(func(x *Experience) { x.Weights = slices.Repeat([]float64{2}, len(x.Weights)) }),
		"overflowing norm":   forged(func(x *Experience) { copy(x.Weights, []float64{1.7e308, 1.7e308}) }),
		"no reports":         forged(func(x *Experience) { x.Reports = 0 }),
		"negative reports":   forged(func(x *Experience) { x.Reports = -40 }),
		"no bank":            forged(func(x *Experience) { x.Bank = "" }),
		"a path as bank":     forged(func(x *Experience) { x.Bank = "../b" }),
		"escapes in bank":    forged(func(x *Experience) { x.Bank = "b\x1b[2J" }),
		"a long bank":        forged(func(x *Experience) { x.Bank = strings.Repeat("b", 1000) }),
		"no version":         forged(func(x *Experience) { x.Version = 0 }),
		"a later version":    forged(func(x *Experience) { x.Version++ }),
		"another format":     forged(func(x *Experience) { x.Format = "\x1b[2J" }),
		"infinite weight":    edited(t, good, `"weights":[`, `"weights":[1e999,`),
		"too many reports":   edited(t, good, `"reports":`, `"reports":99999999999999999999`),
		"an unknown field":   edited(t, good, `{`, `{"\u001b[2J":1,`),
		"truncated":          good[:len(good)-2],
		"twice":              slices.Concat(good, good),
		"empty":              nil,
		"null":               []byte("null"),
		"a model":            encoded(tinyModel()),
	} {
		_, err := ParseExperience(ledger.File{Name: "b.json", Data: file})
		if err == nil || !strings.HasPrefix(err.Error(), "b.json") || strings.Contains(err.Error(), "\x1b") {
			t.Errorf("%s: %q", name, err)
		}
	}
}

// tinyMonth returns a month of three accounts with one feature.
func tinyMonth() *Features {
	f := &Features{Names: []string{"x"}, values: []float32{0, 1, 5},
		Ledger: &ledger.Ledger{Bank: "a", Accounts: []ledger.Account{{ID: "1"}, {ID: "2"}, {ID: "3"}}}}
	f.accounts = 3
	f.summarise()
	return f
}

func tinyExperience() *Experience {
	x := &Experience{tinyMonth().header(experienceFormat, ""), 9, []float64{1, 0, -1}}
	x.Bank = "b"
	return x
}

// tinyModel returns a model for tinyMonth. Only its first ensemble member has a tree.
func tinyModel() *Model {
	m := history(Month{Features: tinyMonth()}).newModel()
	m.Reported, m.Experience, m.repeats = MinReported, []*Experience{tinyExperience()}, make([]repeat, repeats)
	for i := range repeats * folds {
		m.repeats[i/folds].Members[i%folds] = member{Linear: []float64{1, 0}, Profile: []float64{0, 1, 0}}
	}
	m.repeats[0].Members[0].Trees = forest{{{Left: 1, Threshold: 2}, {Value: -1}, {Value: 1}}}
	return m
}

func TestParseModelRefuses(t *testing.T) {
	good := encoded(tinyModel())
	must(ParseModel(ledger.File{Data: good}))
	// forged encodes a modified model with a valid checksum.
	forged := func(change func(m *Model, first *member)) []byte {
		m := tinyModel()
		change(m, &m.repeats[0].Members[0])
		return encoded(m)
	}
	for name, file := range map[string][]byte{
		"an edited threshold": edited(t, good, `"threshold":2`, `"threshold":3`),
		"an edited salt":      edited(t, good, `"salt":0`, `"salt":1`),
		"an edited file of b": edited(t, good, `"reports":9`, `"reports":8`),
		"an edited notice":    edited(t, good, "SECRET", "PUBLIC"),
		"an unknown field":    edited(t, good, `"prior":`, `"bias":0,"prior":`),
		"truncated":           good[:len(good)/2],
		"an experience":       encoded(tinyExperience()),

		"a later version":    forged(func(m *Model, _ *member) { m.Version++ }),
		"a repeat less":      forged(func(m *Model, _ *member) { m.repeats = m.repeats[1:] }),
		"negative reports":   forged(func(m *Model, _ *member) { m.Reported = -9 }),
		"no knowledge":       forged(func(m *Model, _ *member) { m.Reported, m.Experience = 0, nil }),
		"null experience":    forged(func(m *Model, _ *member) { m.Experience[0] = nil }),
		"a bad experience":   forged(func(m *Model, _ *member) { m.Experience[0].Reports = -MinReported }),
		"a wider experience": forged(func(m *Model, _ *member) { m.Experience = peerExperience() }),
		"a short regression": forged(func(_ *Model, m *member) { m.Linear = m.Linear[1:] }),
		"a short profile":    forged(func(_ *Model, m *member) { m.Profile = m.Profile[1:] }),
		"an empty tree":      forged(func(_ *Model, m *member) { m.Trees[0] = nil }),
		"a cycle":            forged(func(_ *Model, m *member) { m.Trees[0][1].Left = 1 }),
		"a missing leaf":     forged(func(_ *Model, m *member) { m.Trees[0] = m.Trees[0][:2] }),
		"a missing feature":  forged(func(_ *Model, m *member) { m.Trees[0][0].Feature = 1 }),
	} {
		_, err := ParseModel(ledger.File{Name: "model.json", Data: file})
		if err == nil || !strings.HasPrefix(err.Error(), "model.json") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// No list or map of a model may take much more memory than the file.
func TestParseModelBoundsMemory(t *testing.T) {
	for _, shape := range []string{
		`"repeats":[*0]`, `"repeats":[*0],"repeats":[]`, `"experience":[*0]`, `"importance":[*0]`, `"features":[*0]`,
		`"repeats":[{"members":[{"trees":[*0]}]}]`, `"repeats":[{"members":[{"trees":[[*0]]}]}]`,
		`"experience":[{"weights":[*0]}]`,
	} {
		for _, count := range []int{maxValues - 10, 1 << 20} {
			list := strings.Replace(shape, "*0", strings.Repeat("{},", count)+"{}", 1)
			file := ledger.File{Data: []byte(`{"format":"riskprop model","version":1,` + list + "}")}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := ParseModel(file)
			runtime.ReadMemStats(&after)
			if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; err == nil || allocated > 200 {
				t.Errorf("%s with %d values: %v, after allocating %d MiB", shape, count, err, allocated)
			}
		}
	}
}

func TestLargestModelOpens(t *testing.T) {
	m := tinyModel()
	tree := make([]node, 2*leaves-1)
	for i := range leaves - 1 {
		tree[i] = node{Feature: 99, Left: uint8(2*i + 1), Threshold: 1, Value: 1}
	}
	m.Features = make([]string, 100)
	x := m.Experience[0]
	x.Features, x.Weights = m.Features, make([]float64, m.profileWidth())
	m.Experience = slices.Repeat(m.Experience, 64)
	for i := range repeats * folds {
		m.repeats[i/folds].Members[i%folds] = member{
			Trees: slices.Repeat(forest{tree}, treeCount), Linear: make([]float64, 101), Profile: x.Weights,
		}
	}
	must(ParseModel(ledger.File{Data: encoded(m)}))
}

// FuzzParseModel checks that an accepted model either scores every account or returns an error, and
// still parses after re-encoding.
func FuzzParseModel(f *testing.F) {
	f.Add(encoded(tinyModel()))
	month := tinyMonth()
	f.Fuzz(func(t *testing.T, file []byte) {
		var stored modelFile
		if json.Unmarshal(file, &stored) == nil { // recompute the checksum so that mutations get past it
			file = must(json.Marshal(stored.withChecksum()))
		}
		m, err := ParseModel(ledger.File{Data: file})
		if err != nil {
			return
		}
		if r, err := m.Score(month, nil); err == nil && len(r.Scores) != len(month.Ledger.Accounts) {
			t.Errorf("scores %v", r.Scores)
		}
		if _, err := ParseModel(ledger.File{Data: encoded(m)}); err != nil {
			t.Errorf("written again: %v", err)
		}
	})
}

// FuzzParseExperience checks that no experience file can produce a score outside [0, 1) or make a
// stored model unusable.
func FuzzParseExperience(f *testing.F) {
	f.Add(encoded(tinyExperience()))
	month := tinyMonth()
	f.Fuzz(func(t *testing.T, file []byte) {
		x, err := ParseExperience(ledger.File{Data: file})
		if err != nil {
			return
		}
		m, err := history(Month{Features: month}).Consult(nil, []*Experience{x})
		if err != nil {
			return
		}
		scores := must(must(ParseModel(ledger.File{Data: encoded(m)})).Score(month, nil)).Scores
		if !(slices.Min(scores) >= 0 && slices.Max(scores) < 1) {
			t.Errorf("scores %v", scores)
		}
	})
}
