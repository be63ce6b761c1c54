package evaluate

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/exampledata"
	"riskprop/party/bank/learn"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// month holds one month of a multi-month evaluation. All slices are in order of bank name.
type month struct {
	folders.Input // ledgers read with the session's rules; Name is YYYY-MM
	middle        ledger.Date
	next          string // name of the following month
	features      []*learn.Features
	launders      map[ledger.Endpoint]bool
}

// newMonth reads the banks' files, and computes their features.
func (o Options) newMonth(ctx context.Context, name string, files map[string]ledger.Files) (*month, error) {
	start, err := time.Parse("2006-01", name)
	if err != nil {
		return nil, fmt.Errorf("invalid month folder %s in %s: expected YYYY-MM", name, o.Data)
	}
	m := &month{Input: folders.Input{Name: name}, launders: make(map[ledger.Endpoint]bool)}
	m.middle = ledger.Date(start.Year()*10_000 + int(start.Month())*100 + 15)
	m.next = start.AddDate(0, 1, 0).Format("2006-01")
	rules := config.Parameters{Method: neighbourhood, MinAmount: o.MinAmount, HubLimit: o.HubLimit}.Rules()
	rules.Compact = true
	banks := slices.Sorted(maps.Keys(files))
	for _, bank := range banks {
		l, err := files[bank].ReadOnePeriod(rules, bank, banks)
		if err != nil {
			return nil, err
		}
		f, err := learn.Read(ctx, files[bank], bank)
		if err != nil {
			return nil, err
		}
		m.Ledgers, m.features = append(m.Ledgers, l), append(m.features, f)
	}
	return m, nil
}

// generateMonths returns the months of generated network i.
func (o Options) generateMonths(ctx context.Context, i int) ([]*month, error) {
	world, err := o.world()
	if err != nil {
		return nil, err
	}
	generated, err := world.Months(o.size(i), exampledata.Series{Months: o.Months, Launderers: o.Launderers})
	if err != nil {
		return nil, err
	}
	return each(ctx, len(generated), func(k int) (*month, error) {
		files := make(map[string]ledger.Files)
		for _, f := range generated[k].Folders {
			files[f.Bank] = filesOf(f)
		}
		m, err := o.newMonth(ctx, generated[k].Name, files)
		if err != nil {
			return nil, err
		}
		for bank, ids := range generated[k].Launderers {
			for _, id := range ids {
				m.launders[ledger.Endpoint{Bank: bank, ID: id}] = true
			}
		}
		return m, nil
	})
}

// monthFolders returns the sorted names of the month folders in --data that contain bank data.
func (o Options) monthFolders() (names []string) {
	// Glob cannot fail: the pattern is valid, and unreadable folders yield no matches.
	files, _ := fs.Glob(os.DirFS(string(o.Data)), "[0-9][0-9][0-9][0-9]-[0-9]*/*/"+store.AccountsFile)
	for _, file := range files {
		names = append(names, path.Dir(path.Dir(file)))
	}
	return slices.Compact(names)
}

// readMonths reads all months in --data, with their launderers.
func (o Options) readMonths(ctx context.Context, u *ui.UI) (months []*month, err error) {
	names := o.monthFolders()
	if need := max(2, o.Months); len(names) < need {
		return nil, fmt.Errorf("%s has %d of the %d months needed: add a folder per month, such as 2026-01/BANK/%s",
			o.Data, len(names), need, store.AccountsFile)
	}
	launderers, err := os.Open(filepath.Join(string(o.Data), folders.LaunderersFile))
	if err != nil {
		return nil, fmt.Errorf("%w: list the launderers in it, with the columns month, bank and id", err)
	}
	defer launderers.Close()
	for k, name := range names {
		u.Show("  reading %s …", name)
		dir := filepath.Join(string(o.Data), name)
		files, err := readFiles(dir)
		if err != nil {
			return nil, err
		}
		m, err := o.newMonth(ctx, name, files)
		if err != nil {
			return nil, err
		}
		if k > 0 && name != months[k-1].next {
			return nil, fmt.Errorf("%s has no banks for %s: months must be consecutive", o.Data, months[k-1].next)
		}
		months = append(months, m)
		if !slices.Equal(m.Banks(), months[0].Banks()) {
			return nil, fmt.Errorf("%s and %s have different banks: every month must contain the same bank folders",
				dir, names[0])
		}
		m.Warn(u)
		for _, bank := range m.Banks() {
			u.WarnEach(config.FolderWarnings(filepath.Join(dir, bank)))
		}
	}
	return months, readLaunderers(u, launderers, months)
}

// readLaunderers reads a [folders.LaunderersFile] and records its launderers in months.
func readLaunderers(u *ui.UI, file *os.File, months []*month) error {
	columns := []string{"month", "bank", "id"}
	r, err := tabular.NewReader(file.Name(), file, tabular.Options{IsHeader: tabular.HasColumns(columns...)})
	if err != nil {
		return err
	}
	var fields []int
	for _, name := range columns {
		found := tabular.Columns(r.Header, name)
		if len(found) != 1 {
			return fmt.Errorf("%s:%d: the header has %s: expected the columns month, bank and id, once each",
				r.Name, r.HeaderLine, ledger.QuoteAll(r.Header))
		}
		fields = append(fields, found[0])
	}
	if len(r.Header) > len(columns) {
		u.Warn("%s: extra columns are ignored, so every line counts as a launderer", r.Name)
	}
	r.Use(fields...)
	r.Keys(fields[2])
	for err := r.Next(); err != io.EOF; err = r.Next() {
		if err != nil {
			return err
		}
		if err := addLaunderer(months, r.Row[fields[0]], r.Row[fields[1]], r.Row[fields[2]]); err != nil {
			return fmt.Errorf("%s:%d: %w: correct or remove the line", r.Name, r.Line, err)
		}
	}
	u.WarnEach(r.Notes().Texts())
	return nil
}

// addLaunderer marks an account as a launderer in the month of date, which is YYYY-MM or a full ISO
// date.
func addLaunderer(months []*month, date, bank, id string) error {
	k := slices.IndexFunc(months, func(m *month) bool { return strings.HasPrefix(date+"-", m.Name+"-") })
	if k < 0 {
		return fmt.Errorf("the month %s does not match a month folder, such as %s", ledger.Quote(date), months[0].Name)
	}
	for _, l := range months[k].Ledgers {
		if i, found := l.Find(id); found && strings.EqualFold(l.Bank, bank) {
			months[k].launders[ledger.Endpoint{Bank: l.Bank, ID: l.Accounts[i].ID}] = true
			return nil
		}
	}
	return fmt.Errorf("%s has no account %s at bank %s", months[k].Name, ledger.Quote(id), ledger.Quote(bank))
}
