package tabular

import (
	"fmt"
	"strings"
)

// numberColumn holds the number format inferred so far for a column.
type numberColumn struct {
	numberFormat
	aside numberFormat // separate state used by NumberAside
}

type numberFormat struct {
	mark     rune
	line     int  // line from which mark was inferred
	assumed  bool // mark was guessed from the delimiter, and no number confirms it
	searched bool // searchMark has already looked ahead in this column
	currency string
}

// Number parses a cell of the current row; see [ParseNumber]. Options.Decimal applies only to cells
// of kind [Text]. Errors include neither the cell's position nor its text.
//
// If Options.Decimal is 0, all numbers in a column must use the same decimal mark. For an ambiguous
// number such as 9.000 or 1,234, the mark is inferred from earlier rows or from up to 10,000 later
// rows. If that fails, Number returns [ErrAmbiguous]. One exception keeps riskprop's own output
// readable: in comma-delimited text, a number such as 12.345 is taken to have a decimal point
// unless it ends in 0.
func (r *Reader) Number(field int) (Number, error) {
	text, c := r.Row[field], &r.columns[field]
	if r.Kind(field) != Text {
		return ParseNumber(text, '.')
	}
	n, err := ParseNumber(text, r.options.Decimal)
	switch {
	case err == ErrAmbiguous:
		r.searchMark(field)
		if c.mark == 0 || c.assumed {
			if r.Delimiter != ',' || n.Mark != '.' || strings.HasSuffix(n.Fraction, "0") {
				return Number{}, err
			}
			if !c.assumed {
				c.mark = '.'
				c.line = r.Line
				c.assumed = true
				r.formatChanged = true
			}
		}
		n, err = ParseNumber(text, c.mark)
	case err != nil || n.Mark == 0:
	case c.mark != 0 && c.mark != n.Mark:
		err = fmt.Errorf("the decimal mark is %q here but %q on line %d (use the same mark in all rows)",
			n.Mark, c.mark, c.line)
	case c.mark == 0 || c.assumed:
		c.mark = n.Mark
		c.line = r.Line
		c.assumed = false
		r.formatChanged = true
	}
	if err != nil || n.Currency == "" || r.options.MixedCurrencies {
		return n, err
	}
	if c.currency == "" {
		c.currency = n.Currency
		r.formatChanged = true
	}
	if !SameCurrency(n.Currency, c.currency) {
		return n, fmt.Errorf("amounts in %s and %s cannot be added up: put the currency in a column of its own",
			c.currency, n.Currency)
	}
	return n, nil
}

// NumberAside is like Number, but tracks the column's decimal mark and currency separately. Use it
// to parse additional rows without affecting the results of Number.
func (r *Reader) NumberAside(field int) (Number, error) {
	c := &r.columns[field]
	c.numberFormat, c.aside = c.aside, c.numberFormat
	n, err := r.Number(field)
	c.numberFormat, c.aside = c.aside, c.numberFormat
	return n, err
}

// searchMark looks ahead, at most once per column, for a number with an unambiguous decimal mark.
func (r *Reader) searchMark(field int) {
	c := &r.columns[field]
	if c.mark != 0 || c.searched {
		return
	}
	c.searched = true
	r.formatChanged = true
	r.readAhead(10_000)
	for _, record := range r.ahead {
		typed := field < len(record.Kinds) && record.Kinds[field] != Text
		if record.err != nil || field >= len(record.Cells) || typed || r.skipReason(record.Cells) != "" {
			continue
		}
		if n, err := ParseNumber(record.Cells[field], 0); err == nil && n.Mark != 0 {
			c.mark, c.line = n.Mark, record.Line
			return
		}
	}
}
