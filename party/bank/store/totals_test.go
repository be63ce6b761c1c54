package store

import (
	"errors"
	"reflect"
	"testing"
)

func TestReadTotals(t *testing.T) {
	const keys = `"currency":"EUR","rows":{"outside":2},"written":{"bytes":70,"money":1.5000}}`
	newBank(t, map[string]string{"totals.json": `{"version":1,` + keys})
	got := ReadTotals(".")
	if got.Currency != "EUR" || got.Rows[RowsOutside] != 2 || got.Written.Bytes != 70 {
		t.Errorf("ReadTotals = %+v, want the values of %s", got, keys)
	}
	if got := ReadTotals(""); !reflect.DeepEqual(got, Totals{}) {
		t.Errorf("without a folder: ReadTotals = %+v, want zero", got)
	}

	for _, text := range []string{
		"", `{"version":1,` + keys[:30], `{"version":2,` + keys, `{"daily":1,` + keys, `{"control_sum":"n/a",` + keys,
	} {
		must(t, Write("totals.json", []byte(text)))
		if _, err := DecodeTotals("."); !errors.Is(err, errInvalidTotals) {
			t.Errorf("DecodeTotals of %q = %v, want %v", text, err, errInvalidTotals)
		}
		if got := ReadTotals("."); !reflect.DeepEqual(got, Totals{}) {
			t.Errorf("ReadTotals of %q = %+v, want zero", text, got)
		}
	}
}
