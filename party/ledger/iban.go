package ledger

import (
	"cmp"
	"sort"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
	"golang.org/x/text/width"
)

// ibanLengths lists the country codes in the IBAN registry in ascending order, each followed by its
// IBAN length.
const ibanLengths = "AD24 AE23 AL28 AT20 AZ28 BA20 BE16 BG22 BH22 BI27 BR29 BY28 CH21 CR22 CY28 CZ24 DE22 " +
	"DJ27 DK18 DO28 EE20 EG29 ES24 FI18 FK18 FO18 FR27 GB22 GE22 GI23 GL18 GR27 GT28 HN28 HR21 HU28 IE22 IL23 IQ23 " +
	"IS26 IT27 JO30 KW30 KZ20 LB28 LC32 LI21 LT20 LU20 LV21 LY25 MC27 MD24 ME22 MK19 MN20 MR27 MT31 MU30 NI28 NL18 " +
	"NO15 OM23 PK24 PL28 PS29 PT25 QA29 RO24 RS22 RU33 SA24 SC31 SD18 SE24 SI19 SK24 SM27 SO23 ST25 SV28 TL23 TN24 " +
	"TR26 UA29 VA22 VG24 XK20 YE30"

// hasRegisteredLength reports whether ibanLengths lists iban's country with its length.
func hasRegisteredLength(iban string) bool {
	const step = len("AD24 ")
	entry := iban[:2] + strconv.Itoa(len(iban))
	_, found := sort.Find(len(ibanLengths)/step+1, func(i int) int {
		return strings.Compare(entry, ibanLengths[i*step:][:step-1])
	})
	return found
}

// NormalizeID returns the form in which ids are converted and compared: composed (Unicode NFC) and,
// for an IBAN, in upper case without separators.
func NormalizeID(id string) string { return normalizeIBAN(norm.NFC.String(id)) }

// Spellings returns the forms in which a data folder may hold the account id: as given, normalized
// and decomposed.
func Spellings(id string) []string { return []string{id, NormalizeID(id), norm.NFD.String(id)} }

// normalizeIBAN returns an IBAN in its electronic form: upper case, without separators or an "IBAN"
// prefix. Any other id, such as NL-ALICE-0017 or a case-sensitive hash, is returned unchanged.
// Reading a data folder must change ids in no other way, since audits recompute sessions from it.
//
// An id is treated as an IBAN if it starts with two letters and two digits, and has at least two
// of: the right length for its country, a valid checksum, and typical formatting (spaces, the
// prefix, or only digits after the bank code). Test data with made-up check digits is therefore
// normalized too.
func normalizeIBAN(id string) string {
	if len(id) < 15 || !mayChange(id) {
		return id
	}
	return compactIBAN(id)
}

// mayChange cheaply reports whether normalizeIBAN might change id. It rules out most ids that do
// not start like an IBAN or already consist of upper-case letters and digits.
func mayChange(id string) bool {
	if strings.EqualFold(id[:4], "IBAN") {
		return true
	}
	seen := 0 // number of letters and digits seen
	for _, c := range id {
		letter := isUpper(c) || isLowerASCII(c)
		maybePrefix := seen == 1 && (c == 'B' || c == 'b') // id may start with "I.B.A.N."
		if seen == 4 || c > unicode.MaxASCII || maybePrefix {
			break
		}
		if (letter && seen >= 2) || (isDigit(c) && seen < 2) {
			return false
		}
		if letter || isDigit(c) {
			seen++
		}
	}
	for _, c := range id {
		if !isUpper(c) && !isDigit(c) {
			return true
		}
	}
	return false
}

// compactIBAN is the slow path of normalizeIBAN.
func compactIBAN(id string) string {
	compact := make([]byte, 0, 40)
	spaced, punctuated := false, false
	for _, c := range id {
		if c > unicode.MaxASCII {
			c = cmp.Or(width.LookupRune(c).Folded(), c)
		}
		switch {
		case isUpper(c), isDigit(c):
			compact = append(compact, byte(c))
		case isLowerASCII(c):
			compact = append(compact, byte(c-'a'+'A'))
		case c == '-', c == '.':
			punctuated = true
		case unicode.IsSpace(c), unicode.Is(unicode.Cf, c), c == ':' && string(compact) == "IBAN":
			spaced = true
		default:
			return id
		}
	}
	iban, prefixed := strings.CutPrefix(string(compact), "IBAN")
	if len(iban) < 15 || len(iban) > 34 ||
		strings.ContainsFunc(iban[:2], isDigit) || strings.ContainsFunc(iban[2:4], isUpper) {
		return id
	}
	registered := hasRegisteredLength(iban)
	typical := prefixed || (!punctuated && (spaced || !strings.ContainsFunc(iban[8:], isUpper)))
	both, either := registered && typical, registered || typical
	if both || (either && validChecksum(iban)) {
		return strings.Clone(iban)
	}
	return id
}

// validChecksum reports whether iban passes the ISO 7064 MOD 97-10 check.
func validChecksum(iban string) bool {
	var rest rune
	for _, c := range iban[4:] + iban[:4] {
		if isDigit(c) {
			rest = (rest*10 + c - '0') % 97
		} else {
			rest = (rest*100 + c - 'A' + 10) % 97
		}
	}
	return rest == 1
}

func isUpper(c rune) bool { return c >= 'A' && c <= 'Z' }
func isDigit(c rune) bool { return c >= '0' && c <= '9' }
