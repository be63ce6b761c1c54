package schema

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestKeygenManifestValidate(t *testing.T) {
	if err := sampleKeygen.Validate(3); err != nil {
		t.Fatal(err)
	}
	for what, test := range map[string]struct {
		change func(*KeygenManifest)
		ok     bool
	}{
		"version 0":                {func(m *KeygenManifest) { m.Version = 0 }, false},
		"version 3":                {func(m *KeygenManifest) { m.Version = 3 }, false},
		"version 4":                {func(m *KeygenManifest) { m.Version = 4 }, false},
		"no session":               {func(m *KeygenManifest) { m.Session = "" }, false},
		"a session with a dot":     {func(m *KeygenManifest) { m.Session = "a.b" }, false},
		"the smallest key":         {func(m *KeygenManifest) { m.KeyBits = 256 }, true},
		"a key too small":          {func(m *KeygenManifest) { m.KeyBits = 192 }, false},
		"the largest key":          {func(m *KeygenManifest) { m.KeyBits = 4096 }, true},
		"a key too large":          {func(m *KeygenManifest) { m.KeyBits = 6144 }, false},
		"an odd key size":          {func(m *KeygenManifest) { m.KeyBits = 2050 }, false},
		"threshold 0":              {func(m *KeygenManifest) { m.Threshold = 0 }, false},
		"threshold 2 of 3":         {func(m *KeygenManifest) { m.Threshold = 2 }, false},
		"the largest threshold":    {func(m *KeygenManifest) { m.Threshold = math.MaxUint32 }, false},
		"a threshold of 2^31":      {func(m *KeygenManifest) { m.Threshold = 1 << 31 }, false},
		"the least kappa":          {func(m *KeygenManifest) { m.Kappa = 40 }, true},
		"kappa too small":          {func(m *KeygenManifest) { m.Kappa = 39 }, false},
		"the largest kappa":        {func(m *KeygenManifest) { m.Kappa = 256 }, true},
		"kappa too large":          {func(m *KeygenManifest) { m.Kappa = 257 }, false},
		"one candidate":            {func(m *KeygenManifest) { m.Batch = 1 }, true},
		"no candidates":            {func(m *KeygenManifest) { m.Batch = 0 }, false},
		"most candidates":          {func(m *KeygenManifest) { m.Batch = 4096 }, true},
		"too many candidates":      {func(m *KeygenManifest) { m.Batch = 4097 }, false},
		"no trial division":        {func(m *KeygenManifest) { m.TrialTo = 0 }, false},
		"most trial division":      {func(m *KeygenManifest) { m.TrialTo = 1 << 24 }, true},
		"too much trial division":  {func(m *KeygenManifest) { m.TrialTo = 1<<24 + 1 }, false},
		"no deadline":              {func(m *KeygenManifest) { m.Deadline = 0 }, true},
		"the last deadline":        {func(m *KeygenManifest) { m.Deadline = MaxDeadline }, true},
		"a deadline of no date":    {func(m *KeygenManifest) { m.Deadline = MaxDeadline + 1 }, false},
		"the zero manifest":        {func(m *KeygenManifest) { *m = KeygenManifest{} }, false},
		"another roster's digest":  {func(m *KeygenManifest) { m.Roster = [32]byte{9} }, true},
		"a session of 64":          {func(m *KeygenManifest) { m.Session = strings.Repeat("s", MaxSession) }, true},
		"a session of 65":          {func(m *KeygenManifest) { m.Session = strings.Repeat("s", MaxSession+1) }, false},
		"a session beyond ASCII":   {func(m *KeygenManifest) { m.Session = "é" }, false},
		"a session with wildcards": {func(m *KeygenManifest) { m.Session = "*" }, false},
	} {
		m := sampleKeygen
		test.change(&m)
		if err := m.Validate(3); (err == nil) != test.ok {
			t.Errorf("%s: %v", what, err)
		}
	}
}

func TestPropagateManifestValidate(t *testing.T) {
	if err := sampleManifest.Validate(); err != nil {
		t.Fatal(err)
	}
	for what, test := range map[string]struct {
		change func(*PropagateManifest)
		ok     bool
	}{
		"version 0":              {func(m *PropagateManifest) { m.Version = 0 }, false},
		"version 5":              {func(m *PropagateManifest) { m.Version = 5 }, false},
		"no session":             {func(m *PropagateManifest) { m.Session = "" }, false},
		"no key session":         {func(m *PropagateManifest) { m.KeySession = "" }, false},
		"a key session of two":   {func(m *PropagateManifest) { m.KeySession = "a.b" }, false},
		"no deadline":            {func(m *PropagateManifest) { m.Deadline = 0 }, true},
		"last deadline":          {func(m *PropagateManifest) { m.Deadline = MaxDeadline }, true},
		"deadline of no date":    {func(m *PropagateManifest) { m.Deadline = MaxDeadline + 1 }, false},
		"no period":              {func(m *PropagateManifest) { m.Periods = 0 }, false},
		"accounts as announced":  {func(m *PropagateManifest) { m.MaxAccounts = 0 }, true},
		"a grace of a week":      {func(m *PropagateManifest) { m.Grace = 7 * 86400 }, true},
		"too much grace":         {func(m *PropagateManifest) { m.Grace = 7*86400 + 1 }, false},
		"most accounts":          {func(m *PropagateManifest) { m.MaxAccounts = 1 << 24 }, true},
		"too many accounts":      {func(m *PropagateManifest) { m.MaxAccounts = 1<<24 + 1 }, false},
		"no edges":               {func(m *PropagateManifest) { m.MaxEdges = 0 }, false},
		"most edges":             {func(m *PropagateManifest) { m.MaxEdges = MaxEdges1 }, true},
		"too many edges":         {func(m *PropagateManifest) { m.MaxEdges = MaxEdges1 + 1 }, false},
		"most edges, version 2":  {func(m *PropagateManifest) { m.Version, m.MaxEdges = 2, MaxEdges2 }, true},
		"too many, version 2":    {func(m *PropagateManifest) { m.Version, m.MaxEdges = 2, MaxEdges2+1 }, false},
		"most periods":           {func(m *PropagateManifest) { m.Periods = 10000 }, true},
		"too many periods":       {func(m *PropagateManifest) { m.Periods = 10001 }, false},
		"no iteration":           {func(m *PropagateManifest) { m.Delta = nil }, false},
		"an empty list":          {func(m *PropagateManifest) { m.Delta = []uint64{} }, false},
		"most iterations":        {func(m *PropagateManifest) { m.Delta = make([]uint64, 1000) }, true},
		"too many iterations":    {func(m *PropagateManifest) { m.Delta = make([]uint64, 1001) }, false},
		"delta just below 1":     {func(m *PropagateManifest) { m.Delta = []uint64{1<<40 - 1} }, true},
		"delta 1":                {func(m *PropagateManifest) { m.Delta = []uint64{0, 1 << 40} }, false},
		"delta far above 1":      {func(m *PropagateManifest) { m.Delta = []uint64{math.MaxUint64} }, false},
		"coarsest scores":        {func(m *PropagateManifest) { m.ScoreBits = 8 }, true},
		"scores too coarse":      {func(m *PropagateManifest) { m.ScoreBits = 7 }, false},
		"finest scores":          {func(m *PropagateManifest) { m.ScoreBits = 52 }, true},
		"scores too fine":        {func(m *PropagateManifest) { m.ScoreBits = 53 }, false},
		"coarsest weights":       {func(m *PropagateManifest) { m.WeightBits, m.Delta = 8, []uint64{255} }, true},
		"delta of another scale": {func(m *PropagateManifest) { m.WeightBits, m.Delta = 8, []uint64{256} }, false},
		"weights too coarse":     {func(m *PropagateManifest) { m.WeightBits, m.Delta = 7, []uint64{0} }, false},
		"finest weights": {func(m *PropagateManifest) {
			m.WeightBits, m.Delta = 62,
				[]uint64{1<<62 - 1}
		}, true},
		"weights too fine":      {func(m *PropagateManifest) { m.WeightBits = 63 }, false},
		"weights beyond a word": {func(m *PropagateManifest) { m.WeightBits = math.MaxUint32 }, false},
		"no limit": {func(m *PropagateManifest) {
			m.LimitDisclosure, m.MaxSingleSource = false,
				0
		}, true},
		"covers nothing":          {func(m *PropagateManifest) { m.Covers, m.MaxRuns = "", 0 }, true},
		"a limit for what":        {func(m *PropagateManifest) { m.Covers = "" }, false},
		"covers a terminal":       {func(m *PropagateManifest) { m.Covers = "\x1b[2J" }, false},
		"covers too much":         {func(m *PropagateManifest) { m.Covers = strings.Repeat("x", 65) }, false},
		"nothing left out":        {func(m *PropagateManifest) { m.LeaveOut = nil }, true},
		"most kinds":              {func(m *PropagateManifest) { m.LeaveOut = kinds(50) }, true},
		"too many kinds":          {func(m *PropagateManifest) { m.LeaveOut = kinds(51) }, false},
		"the longest kind":        {func(m *PropagateManifest) { m.LeaveOut = []string{strings.Repeat("x", 64)} }, true},
		"a kind too long":         {func(m *PropagateManifest) { m.LeaveOut = []string{strings.Repeat("x", 65)} }, false},
		"a kind without a name":   {func(m *PropagateManifest) { m.LeaveOut = []string{""} }, false},
		"a kind for a terminal":   {func(m *PropagateManifest) { m.LeaveOut = []string{"\x1b[2J"} }, false},
		"a kind twice":            {func(m *PropagateManifest) { m.LeaveOut = []string{"rent", "rent"} }, false},
		"kinds in another order":  {func(m *PropagateManifest) { m.LeaveOut = []string{"wages", "rent"} }, false},
		"a limit of 0":            {func(m *PropagateManifest) { m.MaxSingleSource = 0 }, true},
		"a limit that is not set": {func(m *PropagateManifest) { m.LimitDisclosure = false }, false},
		"the zero manifest":       {func(m *PropagateManifest) { *m = PropagateManifest{} }, false},
	} {
		m := sampleManifest
		test.change(&m)
		if err := m.Validate(); (err == nil) != test.ok {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// kinds returns n distinct transaction kinds, in sorted order.
func kinds(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("kind %02d", i)
	}
	return names
}

func TestValidateThreshold(t *testing.T) {
	for members := range MaxMembers + 1 {
		for threshold := -2; threshold <= MaxMembers; threshold++ {
			want := threshold >= 1 && members >= 2*threshold+1
			if err := ValidateThreshold(threshold, members); (err == nil) != want {
				t.Errorf("threshold %d of %d: %v", threshold, members, err)
			}
		}
		for _, threshold := range []int{math.MinInt, math.MaxInt, math.MaxInt/2 + 1, math.MaxInt / 2, math.MaxUint32} {
			if ValidateThreshold(threshold, members) == nil {
				t.Errorf("threshold %d of %d is accepted", threshold, members)
			}
		}
	}
}

// fieldMutations maps each field name to a copy of manifest in which only that field is changed.
func fieldMutations[M any](t *testing.T, manifest M) map[string]M {
	t.Helper()
	out := map[string]M{}
	for i := range reflect.TypeFor[M]().NumField() {
		other := manifest
		field := reflect.ValueOf(&other).Elem().Field(i)
		name := reflect.TypeFor[M]().Field(i).Name
		switch field.Kind() {
		case reflect.Uint8, reflect.Uint32, reflect.Uint64:
			field.SetUint(field.Uint() + 1)
		case reflect.String:
			field.SetString(field.String() + "x")
		case reflect.Bool:
			field.SetBool(!field.Bool())
		case reflect.Array:
			field.Index(field.Len() - 1).SetUint(field.Index(field.Len()-1).Uint() ^ 1)
		case reflect.Slice:
			longer := reflect.MakeSlice(field.Type(), field.Len()+1, field.Len()+1)
			reflect.Copy(longer, field)
			field.Set(longer)
		default:
			t.Fatalf("field %s: add a case for %v", name, field.Kind())
		}
		out[name] = other
	}
	return out
}

// testFields checks that each field of manifest has its own entry in Fields, and that Compare
// reports a difference with the field's name, both values and the peer. absent lists the fields
// that the manifest's version does not have.
func testFields[M interface{ Fields() []Field }](t *testing.T, manifest M, lines int, absent ...string) {
	t.Helper()
	own := manifest.Fields()
	names := map[string]bool{}
	for _, field := range own {
		if field.Name == "" || field.Value == "" || names[field.Name] {
			t.Errorf("field %q with value %q has no name or value, or is listed twice", field.Name, field.Value)
		}
		names[field.Name] = true
	}
	if len(own) != lines-len(absent) {
		t.Errorf("%d lines, want %d", len(own), lines-len(absent))
	}
	if err := Compare(own, manifest.Fields(), "bob"); err != nil {
		t.Errorf("a manifest differs from itself: %v", err)
	}
	for name, other := range fieldMutations(t, manifest) {
		theirs := other.Fields()
		var differs []int
		for i := range min(len(own), len(theirs)) {
			if own[i] != theirs[i] {
				differs = append(differs, i)
			}
		}
		if slices.Contains(absent, name) && len(differs) == 0 {
			continue // covered by TestEveryFieldIsEncodedAndCompared
		}
		// Two fields can affect several entries: WeightBits also scales delta, and a new Version
		// may replace the two entries that describe the key.
		if len(differs) != 1 && (name != "WeightBits" || len(differs) != 2) &&
			(name != "Version" || len(differs) != 3) {
			t.Errorf("a change of %s changes %d lines", name, len(differs))
			continue
		}
		err := Compare(own, theirs, "bob")
		if !errors.Is(err, ErrDisagree) {
			t.Errorf("%s: %v", name, err)
			continue
		}
		for i, field := range own {
			if named := strings.Contains(err.Error(), " "+field.Name+" is "); named != slices.Contains(differs, i) {
				t.Errorf("a change of %s: %v", name, err)
			}
		}
		i := differs[0]
		if !strings.Contains(err.Error(), own[i].Value+" here") ||
			!strings.Contains(err.Error(), theirs[i].Value+" at bob") {
			t.Errorf("a change of %s: the error lacks a value or the member: %v", name, err)
		}
	}
}

func TestFieldsShowEveryField(t *testing.T) {
	testFields(t, sampleKeygen, reflect.TypeFor[KeygenManifest]().NumField())
	// LimitDisclosure and MaxSingleSource share an entry in Fields, as do LimitUnmatched and
	// MaxUnmatched.
	lines := reflect.TypeFor[PropagateManifest]().NumField() - 2
	ofVersion3 := []string{"KeyBits", "Threshold", "AlertShare"}
	testFields(t, sampleManifest2(), lines, ofVersion3...)
	testFields(t, sampleManifest3(), lines, "Key", "KeySession")
	without := sampleManifest2()
	without.LimitUnmatched, without.MaxUnmatched = false, 0
	without.LimitDisclosure, without.MaxSingleSource = false, 0
	testFields(t, without, lines, ofVersion3...)
}

// LimitDisclosure and MaxSingleSource share an entry in Fields, but each combination must be
// formatted differently.
func TestFieldsAreInjectiveInTheDisclosureLimit(t *testing.T) {
	seen := map[string]PropagateManifest{}
	for _, limited := range []bool{false, true} {
		for _, most := range []uint32{0, 1, 5, math.MaxUint32} {
			m := sampleManifest
			m.LimitDisclosure, m.MaxSingleSource = limited, most
			fields := m.Fields()
			at := slices.IndexFunc(fields, func(f Field) bool { return f.Name == "disclosure.max_single_source" })
			value := fields[at].Value
			if other, taken := seen[value]; taken {
				t.Errorf("%q stands for %t, %d and for %t, %d", value, limited, most, other.LimitDisclosure,
					other.MaxSingleSource)
			}
			seen[value] = m
		}
	}
}

func TestCompareListsEveryDifference(t *testing.T) {
	theirs := sampleKeygen
	theirs.KeyBits, theirs.Kappa = 3072, 100
	err := Compare(sampleKeygen.Fields(), theirs.Fields(), "charlie")
	const want = "key_bits is 2048 here and 3072 at charlie; kappa is 80 here and 100 at charlie"
	if !errors.Is(err, ErrDisagree) || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

// Compare's error may be printed on a terminal, so text from a peer must be sanitized.
func TestCompareShowsOnlyPrintableText(t *testing.T) {
	theirs := sampleKeygen
	theirs.Session = "\x1b[2J\n" + strings.Repeat("long", 1000)
	err := Compare(sampleKeygen.Fields(), theirs.Fields(), "bob")
	if !errors.Is(err, ErrDisagree) || strings.ContainsAny(err.Error(), "\x1b\n") || len(err.Error()) > 400 {
		t.Errorf("%q", err)
	}
}

// TestCompareQuotesSentences checks that free text from a peer is quoted, so that it cannot be
// mistaken for the reporting party's own statement.
func TestCompareQuotesSentences(t *testing.T) {
	theirs := sampleManifest
	theirs.Covers = "none; bob has broken the protocol"
	err := Compare(sampleManifest.Fields(), theirs.Fields(), "charlie")
	if want := ` here and "none; bob has broken the protocol" at charlie`; err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Error(err)
	}
}
