package schema

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
)

// KeygenManifest holds the parameters of a key generation; see [PropagateManifest.Keygen].
type KeygenManifest struct {
	Version   uint8
	Session   string
	Roster    [32]byte // digest of the roster
	KeyBits   uint32   // length of the modulus N in bits
	Threshold uint32   // threshold t: t+1 members can decrypt, t semi-honest ones cannot
	Kappa     uint32   // statistical security in bits
	Batch     uint32   // number of candidate moduli generated and tested together
	TrialTo   uint32   // upper bound B2 on the primes used for trial division of candidate moduli
	Deadline  uint64   // Unix time in seconds at which parties stop waiting for missing members; 0 for none
}

// PropagateManifest holds the parameters of a propagation. All members broadcast the same one in
// round 0.
type PropagateManifest struct {
	Version    uint8
	Session    string
	Roster     [32]byte // digest of the roster
	Key        [32]byte // ID of the key
	KeySession string   // ID of the session that generated the key
	Periods    uint32
	Delta      []uint64 // propagation factor δ for each iteration, in units of 2^-WeightBits
	ScoreBits  uint32   // fractional bits of a score
	WeightBits uint32   // fractional bits of a weight
	// OwnFunds treats money without a payer, such as cash deposits, as paid by the account itself.
	// It also lets an account without income keep its score.
	OwnFunds bool
	LeaveOut []string // transaction kinds to exclude, in ascending order
	Outside  bool     // include payments from non-member banks, giving their payers a score of 0
	// MinSources is the number of sources (payers at other member banks) that an account needs for
	// its score to be released. Accounts that depend on no source are exempt. See
	// ledger.Sources.Withheld for the exact rule.
	MinSources      uint32
	FailOnMismatch  bool // abort if two banks disagree on an edge, instead of just reporting it
	FullRandomizer  bool // re-randomize ciphertexts with a full-size exponent instead of a short one
	LimitDisclosure bool // whether MaxSingleSource is enforced
	// MaxSingleSource limits how many accounts per bank may have their score released despite
	// having only one source. Such a score could reveal the source's score. The field is 0 unless
	// LimitDisclosure is set.
	MaxSingleSource uint32
	Covers          string // label for the data the session covers, such as 2026-Q4; may be empty
	MaxRuns         uint32 // how many sessions may send scores per Covers label; 0 for no limit
	MaxAccounts     uint32 // maximum number of accounts a bank may announce; 0 means 2^24
	MaxEdges        uint32 // maximum number of edges (summed payments between two accounts) per pair of banks
	Grace           uint32 // seconds to wait for missing members when decrypting the scores
	Deadline        uint64 // Unix time at which parties stop waiting for missing members; 0 for none

	// Fields added in version 2; zero in version 1. The struct tag omits them from the version 1
	// encoding, and manifest5 encodes them separately. MaxUnmatched, Noise and OpenShare are in
	// millionths.
	LimitUnmatched bool   `msgpack:"-"` // whether MaxUnmatched is enforced
	MaxUnmatched   uint32 `msgpack:"-"` // limit on the unmatched fraction of two banks' edges, by count or amount
	Neighbourhood  bool   `msgpack:"-"` // use the neighbourhood method, which has one period and no Delta
	MinAmount      uint64 `msgpack:"-"` // minimum amount of an included edge, in 1/10000 of the currency unit
	Noise          uint32 `msgpack:"-"` // standard deviation of the noise added to outgoing scores
	OpenShare      uint32 `msgpack:"-"` // fraction of each bank's scores to decrypt; 0 means all

	// Fields added in version 3. Such a session generates its own key, so Key and KeySession are
	// zero. AlertShare is in millionths; see [ShareUnit].
	KeyBits    uint32 `msgpack:"-"` // length of the modulus N in bits
	Threshold  uint32 `msgpack:"-"` // threshold t: t+1 members can decrypt, t semi-honest ones cannot
	AlertShare uint32 `msgpack:"-"` // fraction of each bank's accounts that can become alerts; 0 means no limit
}

// Announcement is a member's broadcast in round 0 of a propagation.
type Announcement struct {
	Manifest   PropagateManifest
	Accounts   uint32   // member's account count, which caps the number of scores released to it
	Commitment [32]byte // hiding commitment to the member's data
}

// ShareUnit represents 100 % in the manifest fields that are given in millionths.
const ShareUnit = 1_000_000

// MaxAccounts is the maximum number of accounts per bank.
const MaxAccounts = 1 << 24

// MaxEdges1 is the largest number of edges between two banks in a manifest of version 1.
const MaxEdges1 = 1 << 27

// MaxEdges2 replaces [MaxEdges1] from manifest version 2 on. It is large enough for a country with
// 500 million payments, even if half of them are between the same two banks.
const MaxEdges2 = 1 << 28

// MaxIterations is the largest number of iterations in a period.
const MaxIterations = 1000

// MaxKinds is the maximum number of transaction kinds a session can exclude.
const MaxKinds = 50

// maxKind is the maximum length in bytes of a transaction kind, and of PropagateManifest.Covers.
const maxKind = 64

// maxGrace is the longest allowed grace period in seconds: one week.
const maxGrace = 7 * 24 * 3600

// MaxDeadline is the last second of the year 9999, in Unix time.
const MaxDeadline = 253402300799

// Field is one field of a manifest as text, for display and for [Compare].
type Field struct{ Name, Value string }

// Fields returns the fields of the manifest, with the names that a configuration file uses.
func (m PropagateManifest) Fields() []Field {
	delta := make([]string, len(m.Delta))
	for i, d := range m.Delta {
		delta[i] = fraction(d, m.WeightBits)
	}
	rules, outside := "reference", "ignore"
	if m.Neighbourhood {
		rules, outside = "none", "none"
	}
	fields := []Field{
		{"version", decimal(uint32(m.Version))}, {"session", m.Session}, {"roster", hexText(m.Roster)},
		{"key", hexText(m.Key)}, {"key_session", m.KeySession},
		{"periods", decimal(m.Periods)}, {"delta", strings.Join(delta, " ")},
		{"score_bits", decimal(m.ScoreBits)}, {"weight_bits", decimal(m.WeightBits)},
		{"rules", either(m.OwnFunds, "own_funds", rules)},
		{"leave_out", fmt.Sprintf("%q", m.LeaveOut)},
		{"outside", either(m.Outside, "income", outside)},
		{"min_sources", decimal(m.MinSources)},
		{"mismatch", either(m.FailOnMismatch, "fail", "ignore")},
		{"randomizer", either(m.FullRandomizer, "full", "short")},
		{"disclosure.max_single_source", limitText(m.LimitDisclosure, decimal(m.MaxSingleSource))},
		{"covers", m.Covers}, {"max_runs", decimal(m.MaxRuns)},
		{"max_accounts", decimal(m.MaxAccounts)}, {"max_edges", decimal(m.MaxEdges)},
		{"grace", decimal(m.Grace) + "s"}, {"deadline", deadlineText(m.Deadline)},
	}
	if !m.extended() {
		return fields
	}
	if m.OwnKey() { // overwrite key and key_session, so that later fields keep their positions for Compare
		fields[3], fields[4] = Field{"key_bits", decimal(m.KeyBits)}, Field{"threshold", decimal(m.Threshold)}
	}
	fields = append(fields, Field{"max_unmatched", limitText(m.LimitUnmatched, shareText(m.MaxUnmatched))})
	return append(fields, m.methodFields()...)
}

// either is the conditional expression set ? yes : no.
func either(set bool, yes, no string) string {
	if set {
		return yes
	}
	return no
}

// limitText formats an optional limit, showing "none" if the limit is not enforced.
func limitText(applies bool, limit string) string {
	switch {
	case applies:
		return limit
	case limit != "0": // invalid, but possible in a peer's manifest, so show the value
		return "none (" + limit + ")"
	}
	return "none"
}

// fraction returns d/2^bits as the shortest decimal number from which d can be recovered by
// rounding. If bits > 64, as in an invalid manifest, the result has the form "d/2^bits" instead.
func fraction(d uint64, bits uint32) string {
	if bits > 64 {
		return fmt.Sprintf("%d/2^%d", d, bits)
	}
	number, unit := new(big.Int).SetUint64(d), powerOfTwo(int(bits))
	for digits, power := 0, big.NewInt(1); ; digits, power = digits+1, power.Mul(power, big.NewInt(10)) {
		value := roundedQuotient(new(big.Int).Mul(number, power), unit)
		if roundedQuotient(new(big.Int).Mul(value, unit), power).Cmp(number) != 0 {
			continue // try another digit; the loop ends at the latest when 10^digits > 2^bits
		}
		text := value.String()
		text = strings.Repeat("0", max(0, digits+1-len(text))) + text
		if digits == 0 {
			return text
		}
		return text[:len(text)-digits] + "." + text[len(text)-digits:]
	}
}

// roundedQuotient returns a/b rounded to the nearest integer, with halves rounded up. The result
// overwrites the first argument.
func roundedQuotient(a, b *big.Int) *big.Int {
	twice := new(big.Int).Lsh(b, 1)
	return a.Div(a.Lsh(a, 1).Add(a, b), twice)
}

// keySizes returns the valid values of KeyBits. Those below 2048 are for tests.
func keySizes() []uint32 { return []uint32{256, 512, 1024, 2048, 3072, 4096} }

// Validate returns an error if a field is out of range for the given number of members. It does not
// check the roster digest.
func (m KeygenManifest) Validate(members int) error {
	switch {
	case m.Protocol() == 0:
		return fmt.Errorf("unsupported version %d: expected %d or %d", m.Version, ManifestVersion1, ManifestVersion2)
	case !slices.Contains(keySizes(), m.KeyBits):
		return fmt.Errorf("key_bits must be one of %v, got %d", keySizes(), m.KeyBits)
	case m.Kappa < 40 || m.Kappa > 256:
		return fmt.Errorf("kappa must be between 40 and 256, got %d", m.Kappa)
	case m.Batch < 1 || m.Batch > 4096:
		return fmt.Errorf("batch must be between 1 and 4096, got %d", m.Batch)
	case m.TrialTo < 1 || m.TrialTo > 1<<24:
		return fmt.Errorf("trial_to must be between 1 and 2^24, got %d", m.TrialTo)
	case m.Deadline > MaxDeadline:
		return fmt.Errorf("deadline %d is after the year 9999", m.Deadline)
	}
	if err := ValidateSession(m.Session); err != nil {
		return err
	}
	return ValidateThreshold(int(m.Threshold), members)
}

// Validate returns an error if a field is out of range. It does not check the digest of the roster,
// or whether the key exists.
func (m PropagateManifest) Validate() error {
	switch {
	case m.Protocol() == 0:
		return fmt.Errorf("unsupported version %d: expected %d to %d", m.Version, ManifestVersion1, ManifestVersion5)
	case m.Periods < 1 || m.Periods > 10000:
		return fmt.Errorf("periods must be between 1 and 10000, got %d", m.Periods)
	case m.Iterations() < 1 || m.Iterations() > MaxIterations:
		return fmt.Errorf("iterations must be between 1 and %d, got %d", MaxIterations, len(m.Delta))
	case m.ScoreBits < 8 || m.ScoreBits > 52:
		return fmt.Errorf("score_bits must be between 8 and 52, got %d", m.ScoreBits)
	case m.MaxAccounts > MaxAccounts:
		return fmt.Errorf("max_accounts must be at most 2^24, got %d", m.MaxAccounts)
	case m.Grace > maxGrace:
		return fmt.Errorf("grace must be at most %d s, got %d s", maxGrace, m.Grace)
	case m.MaxEdges < 1 || m.MaxEdges > MaxEdges2:
		return fmt.Errorf("max_edges must be between 1 and 2^28, got %d", m.MaxEdges)
	case m.MaxEdges > MaxEdges1 && !m.extended():
		return fmt.Errorf("max_edges %d is above 2^27, which needs version: 5", m.MaxEdges)
	case m.WeightBits < 8 || m.WeightBits > 62:
		return fmt.Errorf("weight_bits must be between 8 and 62, got %d", m.WeightBits)
	case m.Deadline > MaxDeadline:
		return fmt.Errorf("deadline %d is after the year 9999", m.Deadline)
	case !m.LimitDisclosure && m.MaxSingleSource != 0:
		return fmt.Errorf("disclosure.max_single_source is %d, but must be 0 if there is no limit", m.MaxSingleSource)
	case m.LimitUnmatched && !m.extended():
		return errors.New("max_unmatched needs version: 5")
	case m.MaxUnmatched > ShareUnit || (!m.LimitUnmatched && m.MaxUnmatched != 0):
		return fmt.Errorf("max_unmatched must be between 0 and 1, and 0 if there is no limit, got %s",
			shareText(m.MaxUnmatched))
	}
	switch {
	case len(m.Covers) > maxKind || m.Covers != Printable(m.Covers):
		return fmt.Errorf("covers must be at most %d bytes of printable text, got %.40q", maxKind, m.Covers)
	case m.Covers == "" && m.MaxRuns > 0:
		return errors.New("max_runs needs covers to be set: it counts the sessions that share that value")
	}
	if err := m.validateMethod(); err != nil {
		return err
	}
	if err := validateKinds(m.LeaveOut); err != nil {
		return fmt.Errorf("leave_out: %w", err)
	}
	for i, d := range m.Delta {
		if d >= 1<<m.WeightBits {
			return fmt.Errorf("delta of iteration %d must be below 1, got %s", i, fraction(d, m.WeightBits))
		}
	}
	if err := ValidateSession(m.Session); err != nil {
		return err
	}
	return m.validateKey()
}

// validateKinds checks that kinds holds at most MaxKinds valid names in strictly ascending order.
func validateKinds(kinds []string) error {
	if len(kinds) > MaxKinds {
		return fmt.Errorf("too many transaction kinds: %d, the maximum is %d", len(kinds), MaxKinds)
	}
	for i, kind := range kinds {
		if err := ValidateKind(kind); err != nil {
			return err
		}
		if i > 0 && kinds[i-1] >= kind {
			return fmt.Errorf("%q is listed twice or not in ascending order", kind)
		}
	}
	return nil
}

// ValidateKind checks that a transaction kind is 1 to 64 bytes of printable text.
func ValidateKind(kind string) error {
	if kind == "" || len(kind) > maxKind || kind != Printable(kind) {
		return fmt.Errorf("transaction kind %.40q must be 1 to %d bytes of printable text", kind, maxKind)
	}
	return nil
}

// ValidateThreshold returns an error unless t >= 1 and members >= 2t+1.
func ValidateThreshold(t, members int) error {
	if t < 1 || t > (members-1)/2 { // divide, because 2t+1 could overflow
		return fmt.Errorf("threshold %d with %d members: it must be at least 1 and at most %d "+
			"(members >= 2·threshold+1)",
			t, members, (members-1)/2)
	}
	return nil
}

// ErrDisagree indicates that members have different manifests, rosters or protocol versions. This
// is a configuration mistake, not a protocol violation.
var ErrDisagree = errors.New("the parties describe the session differently")

// Disagreement lists the differences between this party's manifest and other members' manifests. It
// wraps [ErrDisagree].
type Disagreement struct{ Differences []string }

func (d *Disagreement) Error() string {
	return ErrDisagree.Error() + ": " + strings.Join(d.Differences, "; ")
}

func (d *Disagreement) Unwrap() error { return ErrDisagree }

// Compare compares this party's manifest fields with another member's. It returns a [Disagreement]
// that lists the differences, or nil if there are none.
func Compare(own []Field, theirs []Field, member string) error {
	var texts []string
	// Extra fields can be ignored: if the lengths differ, so do the version fields.
	for i := range min(len(own), len(theirs)) {
		if own[i] != theirs[i] {
			value := fmt.Sprintf("%.80s", Printable(theirs[i].Value))
			isFreeText := slices.Contains([]string{"session", "key_session", "covers"}, own[i].Name)
			if isFreeText && ValidateSession(value) != nil {
				value = strconv.Quote(value) // so a peer's text cannot be mistaken for part of the error message
			}
			texts = append(texts, fmt.Sprintf("%s is %s here and %s at %s", own[i].Name, own[i].Value, value, member))
		}
	}
	if texts == nil {
		return nil
	}
	return &Disagreement{texts}
}

// deadlineText formats deadline. Distinct deadlines give distinct strings, as Compare requires.
func deadlineText(deadline uint64) string {
	return either(deadline == 0, "none", fmt.Sprint(deadline, " (Unix time)"))
}

func decimal(x uint32) string        { return strconv.FormatUint(uint64(x), 10) }
func hexText(digest [32]byte) string { return fmt.Sprintf("%x", digest) }
