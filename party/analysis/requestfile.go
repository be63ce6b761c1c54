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
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// maxRequest is the size limit for a request file, in bytes.
const maxRequest = 8 << 20

// readRequest parses another bank's request file. It returns the listed payments, with their dates
// not yet parsed. The map gives, for each payer-payee pair, the account at this bank that the
// request asks about.
func (r Requests) readRequest(path string) ([]booking, map[pair]*Asked, error) {
	text, err := config.ReadFile(path, maxRequest)
	if err != nil {
		return nil, nil, err
	}
	var rows []booking
	byID, byPair := make(map[string]*Asked), make(map[pair]*Asked)
	err = eachRowOf(path, text, requestColumns, 5, func(table *tabular.Reader, cells []string) error {
		if asked := cmp.Or(cells[8], r.Run.Bank); isUnknownBank(asked) {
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

// parseBooking parses one payment row. Its cells must be in the order of requestColumns.
func parseBooking(table *tabular.Reader, cells []string) (booking, error) {
	from, to := ledger.Endpoint{Bank: cells[1], ID: cells[0]}, ledger.Endpoint{Bank: cells[3], ID: cells[2]}
	b := booking{pair: pairOf(from, to), count: 1, when: cells[7], day: math.NaN()}
	if count, err := tabular.ParseScore(cells[6]); err == nil {
		b.count = max(1, count)
	}
	if serial, _ := strconv.Atoi(b.when); serial > 30_000 && serial < 80_000 { // spreadsheet serial date
		b.when = time.Date(1899, time.December, 30+serial, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
	}
	n, err := table.Number(tabular.Column(table.Header, "amount"))
	b.amount, _ = strconv.ParseFloat(n.String(), 64)
	if err != nil || !(b.amount >= 0 && b.amount < 1e18) {
		return b, fmt.Errorf("invalid amount %s (expected a number such as 1234.50)", ledger.Quote(cells[4]))
	}
	return b, nil
}

// readMargin returns the payments booked just before or after the run's periods, for the
// payer-payee pairs in the asked map. It reads adjacent.csv or, if that is missing, margin.csv.
func (r Requests) readMargin(asked map[pair]*Asked, booked map[pair][]booking) (rows []booking, err error) {
	for _, name := range []string{store.AdjacentFile, store.MarginFile} {
		path := filepath.Join(r.Folder, name)
		text, err := disk.ReadText(path)
		if r.Folder == "" || errors.Is(err, os.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		// With several periods, margin.csv may repeat payments that are already booked in another
		// period.
		repeats := name == store.MarginFile && r.book().periods
		columns := slices.Concat(requestColumns[:7], []string{"date"})
		err = eachRowOf(path, text, columns, 5, func(table *tabular.Reader, cells []string) error {
			b, err := parseBooking(table, cells) // margin files may omit amounts; such rows are skipped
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

// hasCoarseMargin reports whether adjacent.csv is missing although "riskprop prepare" saw payments
// outside the month. This happens with data from release 0.3.0. The fallback, margin.csv, has only
// one total per payer-payee pair and omits pairs that also occur within the month.
func (r Requests) hasCoarseMargin() bool {
	_, err := os.Stat(filepath.Join(r.Folder, store.AdjacentFile))
	return err != nil && store.ReadTotals(r.Folder).Rows[store.RowsOutside] > 0
}

// dated returns a copy of b with b.day computed from b.when. The day is NaN unless b.when is an ISO
// date.
func (b booking) dated() booking {
	b.day = math.NaN()
	if date, err := time.Parse(time.DateOnly, b.when); err == nil {
		b.day = businessDay(date)
	}
	return b
}

// dateInterpretations returns a copy of rows with the dates parsed, using the layout that fits the
// most rows. If the order of day and month is ambiguous, it returns a copy for each reading.
func dateInterpretations(rows []booking) (all [][]booking) {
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
