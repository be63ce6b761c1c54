package cell

import (
	"regexp"
	"strings"

	"riskprop/party/ledger"
)

// bankCodeLength is the length of the national bank code in the IBANs of each country.
var bankCodeLength = func() map[string]int {
	lengths := make(map[string]int)
	for length, countries := range []string{
		2: "EE FK GE IS MD SA SD TN XK",
		3: "AE AL BA BE CY FI GR HU IL KZ LU LY ME MK OM RS SE TL VA",
		4: "AD AZ BG BH BY CR CZ DK DO EG ES FO GB GI GL GT HN IE IQ JO KW LB LC LV MN MT MU NI NL NO PK PS PT QA RO " +
			"SC SK SO ST SV VG YE",
		5: "AT BI CH DJ FR IT LI LT MC MR SI SM TR",
		6: "UA", 7: "HR", 8: "BR DE PL", 9: "RU",
	} {
		for country := range strings.FieldsSeq(countries) {
			lengths[country] = length
		}
	}
	return lengths
}()

// BankCode is the country and national bank code of an IBAN. It is zero for other ids.
type BankCode struct{ Country, Code string }

// String joins country and code with a space, so that the result is never the name of a member.
func (c BankCode) String() string { return c.Country + " " + c.Code }

// BankCodeOf returns the bank code in a normalized account id, or the zero BankCode if id is not an
// IBAN. Check digits are not verified: pseudonymized IBANs rarely have valid ones.
func BankCodeOf(id string) BankCode {
	if !HasIBANStart(id) {
		return BankCode{}
	}
	country, start := id[:2], 4
	length := bankCodeLength[country]
	if length == 0 || strings.ContainsFunc(id, func(r rune) bool {
		return (r < '0' || r > '9') && (r < 'A' || r > 'Z')
	}) {
		return BankCode{}
	}
	if country == "IT" || country == "SM" { // a check letter precedes the bank code
		start++
	}
	return BankCode{country, id[start : start+length]}
}

// HasIBANStart cheaply checks whether id has the length and prefix of an IBAN.
func HasIBANStart(id string) bool {
	return len(id) >= 15 && len(id) <= 34 && !IsDigit(id[0]) && IsDigit(id[2]) && IsDigit(id[3])
}

// IsDigit reports whether c is an ASCII digit.
func IsDigit(c byte) bool { return '0' <= c && c <= '9' }

var bicForm = regexp.MustCompile(`^[A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{2}(?:[A-Z0-9]{3})?$`)

// FoldBankCode returns code in canonical form: upper case, without spaces, and without a BIC's
// head-office suffix XXX.
func FoldBankCode(code string) string {
	code = strings.ToUpper(strings.Join(strings.Fields(code), ""))
	if len(code) == 11 && bicForm.MatchString(code) {
		return strings.TrimSuffix(code, "XXX")
	}
	return code
}

// IsIBAN reports whether text has the form of an IBAN, ignoring case and spacing.
func IsIBAN(text string) bool { return BankCodeOf(ledger.NormalizeID(text)) != BankCode{} }

// IsBIC reports whether text has the form of a BIC from a country that uses IBANs.
func IsBIC(text string) bool {
	code := strings.ToUpper(text)
	return bicForm.MatchString(code) && bankCodeLength[code[4:6]] > 0
}

// HasBICForm is like IsBIC, but requires upper case and accepts any two letters as the country.
func HasBICForm(code string) bool { return bicForm.MatchString(code) }

// IsIBANPrefix reports whether code starts with an IBAN country code followed by a digit, as in
// DE10010010.
func IsIBANPrefix(code string) bool {
	return len(code) > 2 && bankCodeLength[code[:2]] > 0 && IsDigit(code[2])
}

// CodeForm is the form of a bank code. An account can have one code of each form.
type CodeForm uint8

// Bank code forms, from most to least specific.
const (
	NationalCode CodeForm = iota // a national bank code, such as a sort code
	BranchBIC
	HeadOfficeBIC
	NoCode // a bank name or US routing number
)

// NormalBranchCode is like [FoldBankCode], but also removes hyphens, and strips the country prefix
// and leading zeros from a national code. It returns the code and its form.
func NormalBranchCode(text string) (string, CodeForm) {
	code := FoldBankCode(strings.ReplaceAll(AsWhole(text), "-", ""))
	switch {
	case HasBICForm(code) && len(code) == 8:
		return code, HeadOfficeBIC
	case HasBICForm(code):
		return code, BranchBIC
	case !strings.ContainsAny(code, "123456789"), isRoutingNumber(code):
		return code, NoCode
	case IsIBANPrefix(code):
		code = code[2:]
	}
	return strings.TrimLeft(code, "0"), NationalCode
}

// isRoutingNumber reports whether code has the nine digits and the checksum of a US routing number.
// One account can have several routing numbers, so different numbers do not imply different
// accounts.
func isRoutingNumber(code string) bool {
	if len(code) != 9 || strings.Trim(code, "0123456789") != "" {
		return false
	}
	sum := 0
	for i, digit := range code {
		sum += [...]int{3, 7, 1}[i%3] * int(digit-'0')
	}
	return sum%10 == 0
}
