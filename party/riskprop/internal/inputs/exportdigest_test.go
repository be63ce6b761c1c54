package inputs

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"riskprop/party/bank/export"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/month/step"
	_ "riskprop/party/partytest/hermetic"
	"riskprop/party/riskprop/internal/notify"
)

// The expected digests come from release 0.3.0. They are stored in monthly.json, so they must never
// change.
func TestExportDigestIsFrozen(t *testing.T) {
	invitation, err := config.Load("../../../../cmd/riskprop/testdata/releases/v0.3.0/invited/operator/invitation.txt",
		config.ParseInvitation)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ name, digest, mapping string }{
		{"least", "99a17abc52344f76d29249a4c528d9d9951e8b95b74a68b570b7390d0e55c613", `
transactions: {source: a, destination: b, amount: c, time: d}
time: {layout: YYYY-MM-DD, period: month}
`},
		{"payments", "6f0b532de3a5ec604ed9b8aefa7042792b8771e4e29a5cd0571b1693579b6d12", `
delimiter: ";"
decimal: ","
encoding: windows-1252
sheet: "Überweisungen <&>"
missing: [n/a, unknown]
transactions: {source: a, source_bank: b, destination: c, destination_bank: d, amount: e, currency: f, time: g,
  kind: h, label: i, count: j}
accounts: {id: k, bank: l, score: m, own_funds: o, business: p, label: q}
negative: reversal
only: {status: [booked, "final*"]}
skip: {channel: [test]}
reversals: {flag: [R]}
time: {layout: DD.MM.YYYY, period: 7d, margin: 3d, zone: Europe/Amsterdam, export_zone: America/New_York}
rates: {EUR: 1, USD: 0.92}
banks: {"010": alice, "020": bob}
bank_zeros: strip
cash: {in: [deposit], out: [atm]}
`},
		{"statement", "b1360c9a13960a631c1f9b1832df845765344eea09e45eea4976cf5a88b3e121", `
header: false
transactions: {account: column 1, counterparty: column 2, amount: column 3, direction: column 4, time: column 5}
direction: {debit: [af], credit: [bij]}
time: {layout: unix, period: month}
`},
	} {
		dir := t.TempDir()
		settings := &config.Monthly{Exports: dir, Mapping: filepath.Join(dir, "mapping.yaml")}
		err := os.WriteFile(settings.Mapping, []byte("version: 1"+c.mapping), 0o600)
		for _, name := range []string{"payments.csv", "more/customers.csv"} {
			path := filepath.Join(dir, "2025-01", name)
			written := time.Unix(1_738_400_000, 0)
			err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(name), 0o600),
				os.Chtimes(path, written, written))
		}
		if err != nil {
			t.Fatal(err)
		}
		bank := &config.Party{Name: "alice", Invitation: invitation, Monthly: settings, State: dir}
		e := NewExports(bank, false, new(notify.Notifier))
		digest, err := e.Digest("2025-01")
		if err != nil || digest != c.digest {
			t.Errorf("%s: %s, %v", c.name, digest, err)
		}
	}
}

// A digest stored by release 0.3.0 remains valid as long as it covers every table and the export is
// unchanged.
func TestStoredExportDigest(t *testing.T) {
	const release = "../../../../cmd/riskprop/testdata/releases/v0.3.0/invited/alice/"
	bank, err := config.Load(release+"config.yaml", config.ParseParty)
	if err != nil {
		t.Fatal(err)
	}
	mapping, err := config.LoadMap(release + "mapping.yaml")
	if err != nil {
		t.Fatal(err)
	}
	bank.Data = t.TempDir()
	bank.State = t.TempDir()
	bank.Monthly.Exports = t.TempDir()
	e := NewExports(bank, false, new(notify.Notifier))
	dir, linked := e.dir("2025-01"), t.TempDir()
	err = errors.Join(os.Mkdir(dir, 0o700), bank.Invitation.Complete(mapping, "alice", "2025-01"))
	var files []export.File
	for _, name := range []string{"_SUCCESS", "payments.csv"} {
		file, path := export.File{Name: name, Size: 1, ModTime: time.Unix(1e9, 0)}, filepath.Join(dir, name)
		err = errors.Join(err, os.WriteFile(path, []byte("x"), 0o600), os.Chtimes(path, file.ModTime, file.ModTime))
		files = append(files, file)
	}
	stored := listingDigest(mapping, files)
	if err := errors.Join(err, store.WriteRecord(bank.Data, step.Record{Export: stored})); err != nil {
		t.Fatal(err)
	}
	if digest, err := e.Digest("2025-01"); err != nil || digest != stored {
		t.Errorf("with a marker: %s, %v", digest, err)
	}
	err = errors.Join(os.WriteFile(linked+"/more.csv", []byte("x"), 0o600), os.Symlink(linked, dir+"/tables"))
	if digest, unlisted := e.Digest("2025-01"); err != nil || unlisted != nil || digest == stored {
		t.Errorf("with a linked folder: %s, %v, %v", digest, err, unlisted)
	}
}

// Polling must not reread a file whose size and modification time are unchanged. An edit that
// preserves both therefore goes unnoticed until Rehash.
func TestPollSkipsFilesWithUnchangedMetadata(t *testing.T) {
	const month, first = "2025-01", 1_000_000_000
	dir := t.TempDir()
	bank := &config.Party{Name: "a", State: dir, Monthly: &config.Monthly{Exports: dir}}
	e := NewExports(bank, false, new(notify.Notifier))
	path := filepath.Join(e.dir(month), "payments.csv")
	for _, c := range []struct {
		text         string
		time         int64
		reread, same bool
	}{
		{"531.02", first, false, true},
		{"531.02", first + 9, false, true},
		{"931.02", first + 9, false, true},
		{"931.02", first + 9, true, false},
		{"731.02", first, false, false},
		{"531.02", first + 99, false, true},
	} {
		err := store.Write(path, []byte(c.text))
		if err := errors.Join(err, os.Chtimes(path, time.Time{}, time.Unix(c.time, 0))); err != nil {
			t.Fatal(err)
		}
		if c.reread {
			e.Rehash(month)
		}
		if files, err := e.list(month); err != nil || files[0].ModTime.Equal(time.Unix(first, 0)) != c.same {
			t.Errorf("%+v: %v, %v", c, files, err)
		}
	}
}

func TestAddedMappingFields(t *testing.T) {
	type later struct {
		Z, Unset, Old string
		A             []struct{ Unset, Set int }
	}
	value := reflect.ValueOf(later{Z: "z", A: []struct{ Unset, Set int }{{Set: 1}}})
	if got := stableFields(value, []string{"Old"}); !slices.Equal(got, []string{"Old", "A", "Z"}) {
		t.Errorf("the fields are %q", got)
	}
	if got := string(stableJSON(value)); got != `{"A":[{"Set":1}],"Z":"z"}` {
		t.Errorf("the encoding is %s", got)
	}
}

// Changing any field of a mapping, however deeply nested, must change its encoding.
func TestEveryMappingFieldIsEncoded(t *testing.T) {
	for path, pair := range differingPairs(t, reflect.TypeFor[*config.Map]()) {
		a, b := pair[0].Interface().(*config.Map), pair[1].Interface().(*config.Map)
		if slices.Equal(encodeMapping(a), encodeMapping(b)) {
			t.Errorf("Map%s does not reach the digest: add it in encodeMapping, if it is set", path)
		}
	}
}

// differingPairs maps the path of each leaf field in a type to two values that differ only in that
// field.
func differingPairs(t *testing.T, of reflect.Type, outer ...reflect.Type) map[string][2]reflect.Value {
	if of == reflect.TypeFor[config.Source]() && slices.Contains(outer, of) { // sources do not nest
		return nil
	}
	for _, leaf := range [][2]any{
		{"a", "b"}, {1, 2}, {false, true}, {time.Unix(1, 0), time.Unix(2, 0)}, {time.UTC, time.FixedZone("X", 1)},
	} {
		a, b := reflect.ValueOf(leaf[0]), reflect.ValueOf(leaf[1])
		if a.CanConvert(of) {
			return map[string][2]reflect.Value{"": {a.Convert(of), b.Convert(of)}}
		}
	}
	pairs := make(map[string][2]reflect.Value)
	wrap := func(step string, inner reflect.Type, put func(outer, inner reflect.Value)) {
		for path, pair := range differingPairs(t, inner, append(outer, of)...) {
			for i, value := range pair {
				pair[i] = reflect.New(of).Elem()
				put(pair[i], value)
			}
			pairs[step+path] = pair
		}
	}
	switch of.Kind() {
	case reflect.Struct:
		for field := range of.Fields() {
			if field.Name == "lines" { // the layout of the file is no setting, and must not change the digest
				continue
			}
			if !field.IsExported() {
				t.Fatalf("%v.%s is not exported, and so does not reach the digest", of, field.Name)
			}
			wrap("."+field.Name, field.Type, func(outer, v reflect.Value) { outer.FieldByIndex(field.Index).Set(v) })
		}
	case reflect.Pointer:
		wrap("", of.Elem(), func(outer, v reflect.Value) {
			outer.Set(reflect.New(of.Elem()))
			outer.Elem().Set(v)
		})
	case reflect.Slice:
		wrap("[]", of.Elem(), func(outer, v reflect.Value) { outer.Set(reflect.Append(outer, v)) })
	case reflect.Map:
		wrap("[]", of.Elem(), func(outer, v reflect.Value) {
			outer.Set(reflect.MakeMap(of))
			outer.SetMapIndex(reflect.Zero(of.Key()), v)
		})
	default:
		t.Fatalf("add two values of %v to this test", of)
	}
	return pairs
}
