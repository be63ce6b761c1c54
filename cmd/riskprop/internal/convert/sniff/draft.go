package sniff

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// draft builds the text of a suggested mapping.
type draft struct {
	*sample
	text strings.Builder
	own  *profile // account holder column, if a statement also names payer and payee

	common     *draft // collects top-level keys if this draft is an entry of "sources"; otherwise nil
	currencies *profile
	loneBank   *profile           // bank column that is unmapped because the other side has none
	isOutgoing func(row int) bool // reports whether money leaves the account in a row of the sample
	directed   bool               // some row of the sample shows that the table distinguishes directions
	oneSided   bool               // rows have no counterparty
}

func (d *draft) addf(format string, args ...any) { fmt.Fprintf(&d.text, format+"\n", args...) }

// add appends line, followed by an UNSURE comment if warning is not empty.
func (d *draft) add(line, warning string) {
	if warning != "" {
		line = fmt.Sprintf("%-38s # UNSURE: %s", line, warning)
	}
	d.addf("%s", line)
}

// column maps key to the chosen column, if any, and reserves and returns that column.
func (d *draft) column(key string, c choice) *profile {
	if c.take().profile != nil {
		c.key = key
		d.add("  "+key+": "+scalar(c.name), c.warning)
	}
	return c.profile
}

// required is like column, but writes a placeholder if no column was chosen, or if nothing speaks
// for the chosen one. The draft then cannot be used until the user has decided.
func (d *draft) required(key string, c choice) *profile {
	c = cmp.Or(c, choice{&profile{name: config.FillIn + " " + key}, "no column was recognised"}).take()
	candidates := []string{scalar(c.name)}
	if c.warning == byValuesAlone {
		candidates = append(candidates, d.rivalsOf(c.profile)...)
	}
	if c.warning == unordered || len(candidates) > 1 {
		c.key = key
		d.add("  "+key+": "+config.FillIn+" "+key, "perhaps "+strings.Join(candidates, " or ")+", but "+c.warning)
		return c.profile
	}
	return d.column(key, c)
}

// rivalsOf returns the names of the unreserved columns that have IBANs or numbers, as c does.
func (d *draft) rivalsOf(c *profile) (names []string) {
	hasIBANs, hasNumbers := c.mostly(cell.IsIBAN), c.mostly(isNumber)
	for _, other := range d.columns {
		if !other.taken && ((hasIBANs && other.mostly(cell.IsIBAN)) || (hasNumbers && other.mostly(isNumber))) {
			names = append(names, scalar(other.name))
		}
	}
	return names
}

// Warnings about a column that can keep it out of the draft.
const (
	byValuesAlone = "chosen by its values alone"
	unordered     = "neither column's name says whose account it has"
)

// IsMappable reports whether text can be used as a value in a mapping.
func IsMappable(text string) bool {
	return text != "" && len(text) <= ledger.MaxID && utf8.ValidString(text) &&
		!strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}

var plainScalar = regexp.MustCompile(`^[[:alpha:]]([\w ./-]*[[:alnum:]])?$`)

// scalar formats text, which must satisfy IsMappable, as a YAML scalar. The result is ASCII,
// because Windows PowerShell garbles all other characters when it redirects the draft to a file.
func scalar(text string) string {
	if plainScalar.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return strconv.QuoteToASCII(text)
}

var quotedScalar = regexp.MustCompile(`"(\\.|[^"\\])*"`)

// explainEscapes appends a comment to each line of a draft that shows a value only with escapes.
// The comment has the value as it is spelled in the table.
func explainEscapes(draft string) string {
	lines := strings.Split(draft, "\n")
	for i, line := range lines {
		var values []string
		for _, quoted := range quotedScalar.FindAllString(line, -1) {
			value, _ := strconv.Unquote(quoted) // text in a comment need not be a valid scalar
			if IsMappable(value) && !strings.Contains(line, strconv.Quote(value)) {
				values = append(values, strconv.Quote(value))
			}
		}
		if values != nil {
			lines[i] += " # " + strings.Join(values, ", ")
		}
	}
	return strings.Join(lines, "\n")
}

// FormatConditions returns the line of a mapping that lists conditions under key.
func FormatConditions(key string, conditions []config.Condition) string {
	var entries []string
	for _, c := range conditions {
		entries = append(entries, scalar(c.Column)+": "+sequence(c.Values))
	}
	return key + ": {" + strings.Join(entries, ", ") + "}"
}

func sequence(texts []string) string {
	var list []string
	for _, text := range texts {
		list = append(list, scalar(text))
	}
	return "[" + strings.Join(list, ", ") + "]"
}
