package analysis

import (
	"bufio"
	"bytes"
	"io"
	"math"
	"os"
	"slices"
	"strings"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// ReadScores reads the results of one bank.
func ReadScores(path string) ([]ledger.Score, error) {
	scores, _, err := readScores(path)
	return scores, err
}

// readScores also returns the rows, if [readWritten] accepts the file.
func readScores(path string) ([]ledger.Score, [][]writtenRow, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, nil, err
	}
	defer file.Close()
	var text bytes.Buffer
	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
		if scores, rows := readWritten(file, int(info.Size()), 1<<18); scores != nil {
			return scores, rows, nil
		}
		text.Grow(int(info.Size()) + bytes.MinRead)
	}
	if _, err := text.ReadFrom(file); err != nil {
		return nil, nil, err
	}
	scores, err := ledger.ParseScores(ledger.File{Name: path, Data: text.Bytes()})
	return scores, nil, err
}

// writtenRow is a row of a scores.csv, with the values of its [checkedColumns]. An empty one is 0.
type writtenRow struct {
	ledger.Score
	checked [len(checkedColumns)]float64
}

// readWritten is the fast path of [ledger.ParseScores] for a file as [writeScores] writes it, with
// plain ids. It reads pieces of a size concurrently, and returns nil for any other file.
func readWritten(file io.ReaderAt, size, piece int) ([]ledger.Score, [][]writtenRow) {
	linesFrom := func(offset int) *bufio.Reader {
		return bufio.NewReaderSize(io.NewSectionReader(file, int64(offset), int64(size-offset)), 1<<14)
	}
	header, _ := linesFrom(0).ReadSlice('\n') // after an error it has no layout
	layout, known := layoutOf(string(header))
	if !known {
		return nil, nil
	}
	pieces := parallel.Map(size, piece, func(from, to int) []writtenRow {
		return layout.rows(linesFrom(from), min(to, size-1)-from)
	})
	count := 0
	for _, rows := range pieces {
		if rows == nil {
			return nil, nil
		}
		count += len(rows)
	}
	scores := slices.Grow([]ledger.Score(nil), count)
	for _, rows := range pieces {
		for _, row := range rows {
			scores = append(scores, row.Score)
		}
	}
	parallel.Sort(scores, func(a, b ledger.Score) int { return strings.Compare(a.ID, b.ID) })
	if len(slices.CompactFunc(scores, func(a, b ledger.Score) bool { return a.ID == b.ID })) < count {
		return nil, nil
	}
	return scores, pieces
}

// layout has the fields of some columns, or -1. Those of id, initial_score and risk_score are 0 to 2.
type layout struct {
	width, g, basis int
	checked         [len(checkedColumns)]int
}

func layoutOf(header string) (l layout, known bool) {
	for _, a := range []Account{{}, {limited: true}, {neighbourhood: true}} {
		if names := a.Header(); header == strings.Join(names, ",")+"\n" {
			l = layout{width: len(names), g: slices.Index(names, "g"), basis: slices.Index(names, "basis")}
			for i, name := range checkedColumns {
				l.checked[i] = slices.Index(names, name)
			}
			return l, true
		}
	}
	return l, false
}

// rows parses the lines that begin at the offsets from 1 to last. It returns nil if one is not plain.
func (l layout) rows(lines *bufio.Reader, last int) []writtenRow {
	const shortRow = 140 // bytes
	rows, cells := make([]writtenRow, 0, last/shortRow), make([][]byte, 0, l.width)
	line, err := lines.ReadSlice('\n') // the header, or the last line of the piece before
	for at := len(line); err == nil && at <= last; at += len(line) {
		line, err = lines.ReadSlice('\n')
		row, ok := l.row(splitPlain(cells, line))
		if !ok {
			return nil
		}
		rows = append(rows, row)
	}
	if err != nil {
		return nil
	}
	return rows
}

func (l layout) row(cells [][]byte) (row writtenRow, ok bool) {
	if len(cells) != l.width || len(cells[0]) == 0 || len(cells[0]) > ledger.MaxID {
		return row, false
	}
	row.ID = string(cells[0])
	row.Initial = parseDecimal(cells[1])
	row.Final = parseDecimal(cells[2])
	row.Withheld = len(cells[2]) == 0
	if l.basis >= 0 {
		row.Local = string(cells[l.basis]) == string(ledger.BasisAlone)
		if string(cells[l.basis]) != string(row.Basis()) {
			return row, false
		}
	}
	if l.g >= 0 && !row.Withheld {
		digits, negative := bytes.CutPrefix(cells[l.g], []byte("-"))
		row.G = parseDecimal(digits)
		if len(digits) == 0 || math.IsNaN(row.G) {
			return row, false
		}
		if negative {
			row.G = 0 - row.G // and not -0
		}
	}
	for i, field := range l.checked {
		row.checked[i] = parseDecimal(cells[field])
	}
	whole := len(cells[1]) == len("0.")+decimals // or else the row could be a total
	return row, whole && row.Initial <= 1 && row.Final <= 1 && !slices.ContainsFunc(row.checked[:], math.IsNaN)
}

// plainBytes are those that need no quotes, escapes, trimming or decoding.
var plainBytes = func() (is [256]bool) {
	for _, c := range "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz-_./:" {
		is[c] = true
	}
	return is
}()

// splitPlain appends the cells of a line, or returns nil unless they consist of plainBytes.
func splitPlain(cells [][]byte, line []byte) [][]byte {
	start := 0
	for i, c := range line {
		if plainBytes[c] {
			continue
		}
		if c != ',' && c != '\n' {
			return nil
		}
		cells = append(cells, line[start:i])
		start = i + 1
	}
	return cells
}

// parseDecimal returns the value of up to 15 digits with at most one point between them, or else NaN.
// Dividend and divisor are exact, so the result is correctly rounded.
func parseDecimal(text []byte) float64 {
	units, places := int64(0), 0
	for i, c := range text {
		switch {
		case '0' <= c && c <= '9' && i < 15+min(places, 1):
			units = 10*units + int64(c-'0')
		case c == '.' && places == 0 && 0 < i && i < len(text)-1:
			places = len(text) - 1 - i
		default:
			return math.NaN()
		}
	}
	return float64(units) / math.Pow10(places)
}
