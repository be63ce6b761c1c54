package sniff

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"riskprop/party/ledger"
)

// draft is a mapping that is being suggested.
type draft struct {
	*sample
	text strings.Builder
	own  *profile // the account of a statement that names payer and payee

	common     *draft // of a source: takes the lines that belong at the top of the mapping
	currencies *profile
	oneSided   bool // the rows name no other party
}

func (d *draft) addf(format string, args ...any) { fmt.Fprintf(&d.text, format+"\n", args...) }

// add adds a line, and marks it if there is a warning.
func (d *draft) add(line, warning string) {
	if warning != "" {
		line = fmt.Sprintf("%-38s # UNSURE: %s", line, warning)
	}
	d.addf("%s", line)
}

// column adds the key for a column, if there is one.
func (d *draft) column(key string, c choice) *profile {
	if c.take().profile != nil {
		c.key = key
		d.add("  "+key+": "+scalar(c.name), c.warning)
	}
	return c.profile
}

func (d *draft) required(key string, c choice) *profile {
	return d.column(key, cmp.Or(c, choice{&profile{name: "FILL IN " + key}, "no column was recognised"}))
}

// isMappable reports whether a mapping can hold a text.
func isMappable(text string) bool {
	return text != "" && len(text) <= ledger.MaxID && utf8.ValidString(text) &&
		!strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}

var plainScalar = regexp.MustCompile(`^\pL([\pL\d_ ./-]*[\pL\d])?$`)

// scalar returns a mappable text as YAML.
func scalar(text string) string {
	if plainScalar.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return strconv.Quote(text)
}

func sequence(texts []string) string {
	var list []string
	for _, text := range texts {
		list = append(list, scalar(text))
	}
	return "[" + strings.Join(list, ", ") + "]"
}
