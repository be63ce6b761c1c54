package blackbox_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"reflect"
	"slices"
	"sync"

	"riskprop/party"
	"riskprop/schema"
)

// field returns the unexported field of the addressable struct v that path leads to. The result can
// be read and set.
func field(v reflect.Value, path ...string) reflect.Value {
	for _, name := range path {
		v = v.FieldByName(name)
	}
	return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
}

// transcriptOf returns the transcript that m's next head signs.
func transcriptOf(m *party.Machine) [32]byte {
	return field(reflect.ValueOf(m).Elem(), "heads", "transcript").Interface().([32]byte)
}

// pagesOf describes the pages that member has sent ahead of its head: their count, the last one's
// digest and their combined list of parts.
func pagesOf(m *party.Machine, member int) (count int, last [32]byte, joined schema.Head) {
	head := field(reflect.ValueOf(m).Elem(), "heads", "byMember").Index(member)
	count = field(head, "pages", "count").Interface().(int)
	last = field(head, "pages", "last").Interface().([32]byte)
	joined = field(head, "pages", "joined").Interface().(schema.Head)
	return count, last, joined
}

// stateDigest hashes all state reachable from m, except precomputed results and the fields in
// ignored. For function values, it hashes only whether they are nil.
func stateDigest(m *party.Machine, ignored ...string) [32]byte {
	copied := reflect.ValueOf(new(*m))
	for _, name := range append(ignored, "next", "computed") {
		field(copied.Elem(), name).SetZero()
	}
	return digest(copied)
}

// digestBesideCollector is like stateDigest but ignores the [party.Collector], which keeps a
// round's last part even if the round then fails.
func digestBesideCollector(m *party.Machine) [32]byte { return stateDigest(m, "collector") }

// digestBesideObjections is like stateDigest but ignores m.objections in a round decided by votes.
// That field is updated even on a fatal error, for use by [party.Machine.FinishAlone].
func digestBesideObjections(m *party.Machine) [32]byte {
	if field(reflect.ValueOf(m).Elem(), "plan", "Majority").Bool() {
		return stateDigest(m, "objections")
	}
	return stateDigest(m)
}

func digest(v reflect.Value) [32]byte {
	w := walker{seen: make(map[pointer]uint64)}
	w.value(v)
	return sha256.Sum256(w.data)
}

type walker struct {
	data []byte             // unambiguous encoding of the values visited so far
	seen map[pointer]uint64 // visit order of each pointer, so that none is followed twice
}

type pointer struct {
	to   uintptr
	kind reflect.Type
}

func (w *walker) number(x uint64) { w.data = binary.AppendUvarint(w.data, x) }

func (w *walker) value(v reflect.Value) {
	if !v.IsValid() {
		w.number(0)
		return
	}
	w.number(uint64(v.Kind()))
	switch v.Kind() {
	case reflect.Bool:
		w.number(map[bool]uint64{true: 1}[v.Bool()])
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		w.number(uint64(v.Int()))
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		w.number(v.Uint())
	case reflect.Float64:
		w.number(math.Float64bits(v.Float()))
	case reflect.String:
		w.number(uint64(v.Len()))
		w.data = append(w.data, v.String()...)
	case reflect.Func:
		w.number(map[bool]uint64{true: 1}[v.IsNil()])
	case reflect.Pointer:
		w.pointer(v)
	case reflect.Interface:
		if !v.IsNil() {
			w.data = append(w.data, v.Elem().Type().String()...)
		}
		w.value(v.Elem())
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[sync.Pool]() {
			return // scratch memory, not state
		}
		for i := range v.NumField() {
			w.value(v.Field(i))
		}
	case reflect.Slice, reflect.Array:
		w.list(v)
	case reflect.Map:
		w.entries(v)
	default:
		panic("party: no digest of a " + v.Type().String())
	}
}

func (w *walker) pointer(v reflect.Value) {
	at := pointer{v.Pointer(), v.Type()}
	order, met := w.seen[at]
	if v.IsNil() || met {
		w.number(order)
		return
	}
	w.seen[at] = uint64(len(w.seen) + 1)
	w.value(v.Elem())
}

func (w *walker) list(v reflect.Value) {
	w.number(uint64(v.Len()))
	if v.Type().Elem().Kind() == reflect.Uint8 && v.Kind() == reflect.Slice {
		w.data = append(w.data, v.Bytes()...)
		return
	}
	for i := range v.Len() {
		w.value(v.Index(i))
	}
}

// entries encodes the map v deterministically by sorting its entries by key digest.
func (w *walker) entries(v reflect.Value) {
	type entry struct {
		digest []byte
		value  reflect.Value
	}
	var entries []entry
	for it := v.MapRange(); it.Next(); {
		key := digest(it.Key())
		entries = append(entries, entry{key[:], it.Value()})
	}
	slices.SortFunc(entries, func(a, b entry) int { return bytes.Compare(a.digest, b.digest) })
	w.number(uint64(len(entries)))
	for _, e := range entries {
		w.data = append(w.data, e.digest...)
		w.value(e.value)
	}
}
