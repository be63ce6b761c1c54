package tabular

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"riskprop/party/ledger/warning"
)

const (
	noteTitle     = "skipped above the table"
	noteComment   = "skipped as a comment or footer"
	noteHeader    = "skipped as a repeated header"
	noteTotal     = "skipped as a total"
	noteStray     = "a stray quote in an unused column was read as text"
	noteEscapes   = "this is the first row that needs backslashes to be read as escapes"
	noteMultiline = "a quoted field spans lines that are as wide as rows, and was read as one value"
	noteTrailing  = "rows have more delimiters than the header, and the empty fields at their end were ignored"
	notePoint     = "a point before three digits was read as a decimal point, not a thousands separator"
)

// note is a warning, with a count of the affected lines and the first few line numbers.
type note struct {
	text        string
	first       []string
	count, last int
}

type notes []note

func (ns *notes) add(text string, line int) {
	at := slices.IndexFunc(*ns, func(n note) bool { return n.text == text })
	if at < 0 {
		at = len(*ns)
		*ns = append(*ns, note{text: text})
	}
	if n := &(*ns)[at]; n.last != line {
		n.count++
		n.last = line
		if n.count <= 5 {
			n.first = append(n.first, strconv.Itoa(line))
		}
	}
}

// Notes returns warnings about rows skipped and assumptions made so far, one per cause. They give
// the file name and line numbers, but no cell contents.
func (r *Reader) Notes() warning.List {
	all := slices.Clone(r.notes)
	if r.text != nil && r.text.escapeLine > 0 {
		all.add(noteEscapes, r.text.escapeLine)
	}
	for _, c := range r.columns {
		if c.assumed && !r.options.Canonical {
			all.add(notePoint, c.line)
		}
	}
	var list warning.List
	for _, n := range all {
		lines := "line " + n.first[0]
		if n.count > 1 {
			lines = "lines " + strings.Join(n.first, ", ")
		}
		if more := n.count - len(n.first); more > 0 {
			lines += fmt.Sprintf(" and %d more", more)
		}
		list = append(list, warning.In(warning.Data, r.Name, "%s: %s", lines, n.text))
	}
	if r.FillsWorksheet() && !r.ChecksCutOff {
		list = append(list, warning.In(warning.Data, r.Name, "the table ends exactly at the last row of an Excel "+
			"worksheet, so later rows were probably cut off: export it again without a spreadsheet"))
	}
	return list
}

// FillsWorksheet reports whether the table ended exactly at the xlsx or xls row limit, which
// suggests truncation.
func (r *Reader) FillsWorksheet() bool {
	row := r.Line
	if r.text != nil {
		row = r.text.lastRow
	}
	return r.ended && (row == 1<<20 || row == 1<<16)
}

// footer matches comments and summaries that reports and database clients print around a table.
// Unrecognized lines with too few fields are reported as errors, since they may be damaged rows.
var footer = regexp.MustCompile("(?i)^(# |// |-- |```" + `|\(?\d+ (rows?|records?|zeilen|datensätze|rijen|lignes)\b|` +
	`[*= -]*(end of|ende de[rs]|einde|fin d[eu]|generated|exported|created|printed|erstellt|page|seite|source|notes?|` +
	`number of|anzahl|rows|records|count)[ :])`)

// clientOutput matches a whole line that a database client prints around a result: a prompt, timing
// or success message. Error messages deliberately do not match, since they may indicate missing
// rows.
var clientOutput = regexp.MustCompile(`^((SQL|mysql|MariaDB \S+|sqlite|hive|db2 =|\w+=\*?|\d\d?)[>#]( .*)?|\+[-+]+|` +
	`(Completion time|Total execution time|Elapsed|Time|Time taken):? [\d:.,T+ -]+(ms|seconds)?( \([\d:.,]+\))?|` +
	`Time taken: .* row\(s\)|SQL Server Execution Times:|CPU time = .* ms\.|` +
	`[\d,.]+ rows? (in set|selected)\b.*|Query OK,.*|Empty set \(.*|no rows selected|Bye|` +
	`(COPY|SELECT) \d+|BEGIN|COMMIT|ROLLBACK|SET|RESET|Timing is o(n|ff)\.|Output format is \w+\.|` +
	`Changed (database context|language setting) to .*|Warning: Null value is eliminated .*|` +
	`(Commit complete|Session altered|Commands? completed successfully|PL/SQL procedure successfully completed)\.|` +
	`Disconnected from Oracle .*|Version \d+(\.\d+){4}|(DB2\d{4}I|SQL3104N|SQL3105N) .*)$`)

// skipReason returns the reason for skipping a non-empty row, or "" if it is data.
func (r *Reader) skipReason(cells []string) string {
	first, short := cells[0], r.text != nil && len(cells) < r.namedWidth
	onlyFirst := r.namedWidth > 1 && isEmpty(cells[1:])
	switch {
	case len(cells) >= r.namedWidth &&
		slices.EqualFunc(cells[:r.namedWidth], r.Header[:r.namedWidth], strings.EqualFold):
		return noteHeader
	case onlyFirst && ((short && first[0] == '#') || footer.MatchString(first)),
		short && clientOutput.MatchString(strings.Join(cells[:lastFilled(cells)+1], ",")),
		r.text != nil && len(cells) != max(r.width, r.namedWidth) && strings.HasPrefix(first, "# "),
		strings.HasPrefix(first, "--") && strings.Trim(strings.Join(cells, ""), "-+ ") == "":
		return noteComment
	case r.isTotal(cells, short) && (short || r.IsData == nil || !r.IsData(cells)):
		return noteTotal
	}
	return ""
}

// isTotal reports whether cells is a totals row. Such a row has a caption like "Total" and no
// account id. The caption is optional if the table has several id columns and the row is complete
// and holds only amounts.
func (r *Reader) isTotal(cells []string, short bool) bool {
	inKey := false
	for _, key := range r.keys {
		if !short && key < len(cells) && cells[key] != "" {
			inKey = true
			if !IsCaption(cells[key]) {
				return false
			}
		}
	}
	captions, others := 0, 0
	for _, cell := range cells {
		word, _, _ := strings.Cut(cell, " ")
		switch {
		case cell == "", cell == Faulty:
		case IsCaption(cell), IsCaption(word):
			captions++
		case !isNumber(cell) && !isCurrency(cell):
			others++
		}
	}
	if inKey || short {
		return captions == 1 && others == 0
	}
	return captions > 0 || (others == 0 && len(r.keys) > 1)
}

// IsCaption reports whether a cell is the caption of a total, such as "Total:" or "Sum (3 rows)".
func IsCaption(cell string) bool {
	for i, c := range []byte(cell) {
		if c == '(' || (c == ':' && (i+1 == len(cell) || cell[i+1] == ' ')) {
			cell = cell[:i]
			break
		}
		if isDigit(c) || i > 24 {
			return false
		}
	}
	switch Fold(cell) {
	case "total", "totals", "subtotal", "grandtotal", "totalamount", "sum", "openingbalance", "closingbalance",
		"summe", "gesamt", "gesamtsumme", "gesamtergebnis", "zwischensumme", "ergebnis", "anfangssaldo", "endsaldo",
		"totaal", "subtotaal", "eindtotaal", "beginsaldo", "eindsaldo", "somme", "soustotal", "totalgeneral", "totaux",
		"totale", "totalt", "suma", "summa", "razem", "celkem", "toplam", "yhteensa", "итого", "всего", "合计", "合計":
		return true
	}
	return false
}
