package prepare

import (
	"encoding/json"
	"io"
	"os"

	"riskprop/cmd/riskprop/internal/convert/tables"
	"riskprop/party/ledger/tabular"
)

// Labels is the hidden command that converts an xlsx or Parquet labels file to CSV.
type Labels struct {
	File  string   `arg:"" help:"The table."`
	ID    string   `arg:"" help:"The column of the account."`
	Label string   `arg:"" help:"The column of the outcome."`
	Dates []string `arg:"" help:"The names that the column of the date may have."`
}

// Run prints the CSV rows, then a zero byte, then the warnings and problems as JSON.
func (l Labels) Run() error {
	out := tabular.NewWriter(os.Stdout)
	warnings, problems := l.convert(out)
	if err := out.Flush(); err != nil {
		return err
	}
	reply, _ := json.Marshal(map[string][]string{"warnings": warnings, "problems": problems}) // cannot fail for strings
	_, err := os.Stdout.Write(append([]byte{0}, reply...))
	return err
}

// convert copies the table to out, inserting blank lines so that rows keep their original line
// numbers. Columns other than the account id, label and dates are left empty.
func (l Labels) convert(out *tabular.Writer) (warnings, problems []string) {
	t, err := tables.Open(l.File, tables.Options{Options: tabular.Options{IsHeader: tabular.HasColumns(l.ID, l.Label)}})
	if err != nil {
		return nil, []string{err.Error()}
	}
	defer t.Close()
	header := t.Reader.Header
	var used []int
	for _, name := range append(l.Dates, l.ID, l.Label) {
		used = append(used, tabular.Columns(header, name)...)
	}
	t.Use(used...)
	t.Keys(tabular.Column(header, l.ID))
	written := 0
	write := func(line int, row []string) {
		for written++; written < line; written++ {
			out.Write()
		}
		out.Write(row...)
	}
	write(t.HeaderLine, header)
	row := make([]string, len(header))
	for err := t.Next(); err != io.EOF; err = t.Next() {
		if err != nil {
			problems = append(problems, err.Error())
			continue
		}
		for _, field := range used {
			row[field] = t.Row[field]
		}
		write(t.Line, row)
	}
	return t.Notes().Texts(), problems
}
