package sniff

import (
	"cmp"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
)

// purpose is the type of transaction that a file or folder name suggests for rows without a
// counterparty.
type purpose int

const (
	unknownPurpose purpose = iota
	forCash
	forWithdrawals
	forSpending
	forIncome
)

const listWords = `(customer|client|account|holder|kunde|konten|klant|rekening|compte|balance|sald[eio]|solde)` +
	`(s|e?n)?(-?(liste?|lijst|master|stamm|bestand|data|daten|export|extract))*$`

var (
	namesTill     = cell.Matcher(`(?i)teller|(\b|tages|haupt|bar)kasse|schalter|\bkas\b|balie|guichet|caisse`)
	namesSpending = cell.Matcher(`(?i)card|karte|kaart|carte|merchant|h(ä|ae)ndler|commer[cç]ant|pinbetal|pasnummer|` +
		`\b(mcc|pos|pin|cb|visa|maestro|amex|fees?|charges)\b`)
	namesIncome = cell.Matcher(`(?i)interest|zins|\brente|loan|cheque|checks?(\b|_)`)
	namesList   = cell.Matcher("^" + listWords)
	endsAsList  = cell.Matcher(listWords)
	isGrouped   = cell.Matcher(`-(by|per|pro|je|nach|par)-`) // matches names like cash-by-account, which are not lists

	// word matches a word in a file name. varies matches words that may change from month to month.
	word   = regexp.MustCompile(`[\pL\pM]+`)
	varies = cell.Matcher(`(?i)^(.|(jan|febr?)(uar[iy]?)?|janvier|f[eé]vrier|mar(ch|s)?|m(ä|ae)rz|maart|a[pv]r(il)?|` +
		`m[ae][iy]|ju[nl][eiy]?|juin|juillet|aug(ust(us)?)?|ao[uû]t|(sept?|nov|d[eé][cz])(emb(er|re))?|` +
		`o[ck]t(ob(er|re))?|new|old|neu|alt|resend|final|csv|tsv|txt|gz|zst|xlsx|parquet)$`)
	isPart    = cell.Matcher(`^part-|=|^[^\pL]*(\.|$)`)
	isGeneric = cell.Matcher(`^(exports?|extracts?|data|transactions?|umsaetze|umsätze|mutaties|operations|-)*$`)
)

func purposeOf(pattern string) purpose {
	switch name := sourceName(pattern); {
	case cell.IsWithdrawal(name) && !isDeposit(name) && !strings.Contains(name, "in-out"):
		return forWithdrawals
	case namesIncome(name):
		return forIncome
	case cell.IsCash(name), namesTill(name), isDeposit(name):
		return forCash
	case namesSpending(name):
		return forSpending
	}
	return unknownPurpose
}

// generalPatterns returns a glob for each path, built by generalPattern. It ignores folders common
// to all paths, since these cannot tell files apart.
func generalPatterns(paths []string) (patterns []string) {
	elements := func(path string) []string { return strings.Split(columns.LastElements(path, math.MaxInt), "/") }
	shared := elements(paths[0])
	for _, path := range paths {
		own := elements(path)
		for len(shared) >= len(own) || !slices.Equal(shared, own[:len(shared)]) {
			shared = shared[:len(shared)-1]
		}
	}
	for _, path := range paths {
		patterns = append(patterns, generalPattern(elements(path)[len(shared):]...))
	}
	return patterns
}

// generalPattern builds a glob, such as *cash* or *cards*/*, from one element of a path. It omits
// words that change from month to month. Searching from the end, it prefers an element that
// describes the table's contents, and otherwise avoids generic names like "export".
func generalPattern(elements ...string) string {
	var specific, generic string
	for i, element := range slices.Backward(elements) {
		words := slices.DeleteFunc(word.FindAllString(element, -1), varies)
		pattern := "*" + strings.Join(append(words, ""), "*") + strings.Repeat("/*", len(elements)-1-i)
		switch name := sourceName(pattern); {
		case purposeOf(pattern) != unknownPurpose, namesList(name) && specific == "":
			return pattern
		case len(words) == 0, isPart(element), isGeneric(name):
			generic = cmp.Or(generic, pattern)
		default:
			specific = cmp.Or(specific, pattern)
		}
	}
	return cmp.Or(specific, generic)
}

// listPattern returns a glob for a file that is mapped as a customer list. A folder name is used
// only if it suggests a customer list, since parent folders may be unrelated to the export.
func listPattern(path string) string {
	const depth = 4 // path elements to examine, as in customers/year=2026/month=11/part-0
	pattern := generalPattern(strings.Split(columns.LastElements(path, depth), "/")...)
	if namesList(sourceName(pattern)) {
		return pattern
	}
	return generalPattern(filepath.Base(path))
}

// sourceName derives a source name from pattern, so that layouts from the same system share a name.
func sourceName(pattern string) string {
	return cmp.Or(strings.ToLower(strings.Join(word.FindAllString(pattern, -1), "-")), columns.MainSource)
}
