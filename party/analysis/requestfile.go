package analysis

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"riskprop/bus/disk"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// maxRequest is the size of the largest request that is read, in bytes.
const maxRequest = 8 << 20

// readRequest returns the rows of a request, without their days, and the accounts that they name.
func (r *Result) readRequest(path string) ([]booking, map[pair]*Asked, error) {
	text, err := config.ReadFile(path, maxRequest)
	if err != nil {
		return nil, nil, err
	}
	var rows []booking
	byID, byPair := make(map[string]*Asked), make(map[pair]*Asked)
	err = eachRowOf(path, text, requestColumns, 5, func(table *tabular.Reader, cells []string) error {
		if asked := cmp.Or(cells[8], r.Run.Bank); isUnknown(asked) {
			cells[1] = strings.Replace(cells[1], asked, r.Run.Bank, 1)
			cells[3] = strings.Replace(cells[3], asked, r.Run.Bank, 1)
		} else if asked != r.Run.Bank {
			return fmt.Errorf("the request is addressed to %s", ledger.Quote(asked))
		}
		if ledger.IsRounded(cells[0]) || ledger.IsRounded(cells[2]) {
			return errors.New("a spreadsheet has rounded an id")
		}
		if (cells[1] == r.Run.Bank) == (cells[3] == r.Run.Bank) || slices.Contains(cells[:5], "") {
			return fmt.Errorf("expected a payment between an account at %s and one at another bank", r.Run.Bank)
		}
		b, err := parseBooking(table, cells)
		id, key := cells[2], b.to.ID
		if cells[1] == r.Run.Bank {
			id, key = cells[0], b.from.ID
		}
		a := cmp.Or(byID[key], &Asked{ID: id, ListedCurrency: cells[5]})
		if !strings.EqualFold(a.ListedCurrency, cells[5]) {
			return errors.New("the payments of this account are in several currencies")
		}
		a.Listed += b.amount
		byID[key] = a
		byPair[b.pair], byPair[pair{b.to, b.from}] = a, a
		rows = append(rows, b)
		return err
	})
	if err == nil && rows == nil {
		err = fmt.Errorf("%s lists no payments", path)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%w: use the original CSV file of a request to %s", err, r.Run.Bank)
	}
	return rows, byPair, nil
}

// parseBooking parses cells in the order of requestColumns.
func parseBooking(table *tabular.Reader, cells []string) (booking, error) {
	from, to := ledger.Endpoint{Bank: cells[1], ID: cells[0]}, ledger.Endpoint{Bank: cells[3], ID: cells[2]}
	b := booking{pair: pairOf(from, to), count: 1, when: cells[7], day: math.NaN()}
	if count, err := tabular.ParseScore(cells[6]); err == nil {
		b.count = max(1, count)
	}
	if serial, _ := strconv.Atoi(b.when); serial > 30_000 && serial < 80_000 { // a date cell without its format
		b.when = time.Date(1899, time.December, 30+serial, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	}
	n, err := table.Number(tabular.Column(table.Header, "amount"))
	b.amount, _ = strconv.ParseFloat(n.String(), 64)
	if err != nil || !(b.amount >= 0 && b.amount < 1e18) {
		return b, fmt.Errorf("invalid amount %s (expected a number such as 1234.50)", ledger.Quote(cells[4]))
	}
	return b, nil
}

// readMargin returns the payments of some pairs that the bank has booked just outside its data.
func (r *Result) readMargin(asked map[pair]*Asked, booked map[pair][]booking) (rows []booking, err error) {
	for _, name := range []string{config.AdjacentFile, config.MarginFile} {
		path := filepath.Join(r.Folder, name)
		text, err := disk.ReadText(path)
		if r.Folder == "" || errors.Is(err, os.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		repeats := name == config.MarginFile && r.book().periods // a period's margin lies in other periods
		columns := slices.Concat(requestColumns[:7], []string{"date"})
		err = eachRowOf(path, text, columns, 5, func(table *tabular.Reader, cells []string) error {
			b, err := parseBooking(table, cells) // a margin needs no amounts
			b.margin = true
			if err == nil && asked[b.pair] != nil && !(repeats && booked[b.pair] != nil) {
				rows = append(rows, b.dated())
			}
			return nil
		})
		return rows, err
	}
	return nil, nil
}

// hasCoarseMargin reports whether prepare has seen days outside the month, and kept only margin.csv,
// as release 0.3.0 does. That has one sum for a pair, and none if the month has the pair too.
func (r *Result) hasCoarseMargin() bool {
	_, err := os.Stat(filepath.Join(r.Folder, config.AdjacentFile))
	return err != nil && r.totals().Rows.Outside > 0
}

// dated returns a booking with its day, if its date has the ISO form.
func (b booking) dated() booking {
	b.day = math.NaN()
	if date, err := time.Parse(time.DateOnly, b.when); err == nil {
		b.day = weekdayOf(date)
	}
	return b
}

// readings returns the rows with their days, in each layout that fits the most dates. There are
// several if the order of day and month is ambiguous.
func readings(rows []booking) (all [][]booking) {
	most := 0
	for _, layout := range []string{"DD.MM.YYYY", "DD/MM/YYYY", "MM/DD/YYYY", "DD-MM-YYYY", "MM-DD-YYYY",
		"DD. MM. YYYY", "DD-MMM-YY", "YYYY. MM. DD"} {
		parser, read := dates.NewParser(layout), slices.Clone(rows)
		parsed := 0
		for i, b := range read {
			if stamp, ok := parser.Parse(b.when); ok {
				b.when = stamp.Wall.Format(time.DateOnly)
				read[i] = b.dated()
				parsed++
			}
		}
		if parsed > most {
			most, all = parsed, nil
		}
		sameDate := func(a, b booking) bool { return a.when == b.when }
		if parsed == most && (all == nil || !slices.EqualFunc(all[0], read, sameDate)) {
			all = append(all, read)
		}
	}
	return all
}
