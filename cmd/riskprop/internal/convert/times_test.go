package convert_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestMargin(t *testing.T) {
	const mapping = "transactions: {source: f, source_bank: fb, destination: t, destination_bank: tb, " +
		"amount: x, time: d, kind: k}"
	const from = "time: {layout: DD.MM.YY, start: 2026-10-01, period: "
	const october = from + "month, end: 2026-10-31"
	const ends = "1,a,2,b,1,25.9.26, / 1,a,2,b,2,26.9.26, / 1,a,3,a,4,31.10.26, / 1,a,2,b,8,5.11.26, / 1,a,2,b,16,6.11.26,"
	runExamples(t, mapping, "f,fb,t,tb,x,d,k", []example{
		{name: "both ends", mapping: october + "}", rows: ends, want: "1,a,3,a,4,0,", margin: "1,a,2,b,10,0,"},
		{name: "wider", mapping: october + ", margin: 6d}", rows: ends, want: "1,a,3,a,4,0,", margin: "1,a,2,b,27,0,"},
		{name: "off", mapping: october + ", margin: 0}", rows: ends, want: "1,a,3,a,4,0,", warning: "4 of 5 rows"},
		{name: "listed in the period", mapping: october + "}",
			rows: "2,b,1,a,1,30.9.26, / 2,b,1,a,2,9.10.26, / 2,b,1,a,4,1.11.26,x",
			want: "2,b,1,a,2,0,", margin: "2,b,1,a,4,0,x"},
		{name: "not within the bank", mapping: october + "}", rows: ",,1,a,1,30.9.26, / 2,b,1,a,2,9.10.26, / 3,a,1,a,4,1.11.26,",
			want: "2,b,1,a,2,0,"},
		{name: "not covered", mapping: october + "}", rows: "1,a,2,b,1,31.10.26,", want: "1,a,2,b,1,0,",
			warning: "2026-09-26 to 2026-11-05"},
		{name: "only the margin", mapping: october + "}", rows: "2,b,1,a,1,1.11.26,", margin: "2,b,1,a,1,0,",
			warning: "no payment"},
		{name: "another month", mapping: october + "}", rows: "2,b,1,a,1,1.11.26, / 2,b,1,a,1,20.11.26,", problem: "2026-11-20"},
		{name: "mistyped year", mapping: from + "month}", rows: "1,a,2,a,1,9.10.62, / 1,a,2,a,1,9.10.26,",
			want: "1,a,2,a,1,0, / 1,a,2,a,1,432,", warning: "t1.csv:2"},
		{name: "dummy date", mapping: from + "month}", rows: "1,a,2,a,1,31.12.9999,", problem: "t1.csv:2"},
		{name: "no end", mapping: from + "month}", rows: "1,a,2,b,1,31.10.26, / 1,a,3,b,2,1.10.26,",
			want: "1,a,2,b,1,0, / 1,a,3,b,2,0,", margin: "1,a,2,b,1,1,"},
		{name: "short periods", mapping: from + "3d}", rows: "1,a,2,b,1,5.10.26,",
			want: "1,a,2,b,1,1,", margin: "1,a,2,b,1,0, / 1,a,2,b,1,2, / 1,a,2,b,1,3,"},
		{name: "numbered days", mapping: "time: {layout: days, period: 28d}", rows: "1,a,2,b,1,28,",
			want: "1,a,2,b,1,1,", margin: "1,a,2,b,1,0,"},
	})
}

func TestZones(t *testing.T) {
	const months = "time: {layout: YYYY-MM-DD, period: month, start: 2026-10-01, margin: 0"
	const instant = "1,2,1,2026-10-31T23:30:00Z / 1,2,2,2026-11-01T00:30:00+01:00 / 1,2,4,2026-10-31 6:30:00.5 PM -05 / " +
		"1,2,8,2026-11-01 00:30 CET / 1,2,16,2026-11-01 05:00:00 +0530 IST / 1,2,32,2026-11-01 08:30 Asia/Tokyo"
	const naive = "1,2,1,2026-10-31 23:30:00 / 1,2,2,2026-10-31 / 1,2,4,2026-09-30 22:30"
	runExamples(t, "transactions: {source: from, destination: to, amount: amount, time: at}", "from,to,amount,at", []example{
		{name: "UTC by default", mapping: months + "}", rows: instant, want: "1,a,2,a,63,0,", warning: "time.zone"},
		{name: "date as local midnight", mapping: months + "}", rows: "1,2,1,2026-10-01T00:00:00+02:00", want: "1,a,2,a,1,0,"},
		{name: "consortium", mapping: months + ", zone: Europe/Berlin}", rows: instant, want: "1,a,2,a,63,1,"},
		{name: "offset", mapping: months + `, zone: "+01:00"}`, rows: instant, want: "1,a,2,a,63,1,"},
		{name: "naive", mapping: months + ", zone: Europe/Berlin}", rows: naive, want: "1,a,2,a,3,0,"},
		{name: "naive in UTC", mapping: months + ", zone: Europe/Berlin, export_zone: UTC}", rows: naive,
			want: "1,a,2,a,6,0, / 1,a,2,a,1,1,"},
		{name: "ambiguous", mapping: months + ", zone: UTC}", rows: "1,2,1,2026-10-31 23:30 IST",
			problem: "t1.csv:2: column at"},
		{name: "unread", mapping: months + "}", rows: "1,2,1,2026-10-31 23:30 IST", want: "1,a,2,a,1,0,", warning: "t1.csv:2"},
	})
}

func TestTimeOfDayColumn(t *testing.T) {
	const columns = "transactions: {source: f, destination: t, amount: x, time_of_day: at"
	const zones = "time: {layout: DD.MM.YY, period: month, start: 2026-10-01, zone: Europe/Berlin, export_zone: UTC}"
	runExamples(t, columns+", time: day} / "+zones, "f,t,x,day,at", []example{
		{name: "before midnight", rows: "1,2,1,31.10.26,22:59 / 1,2,2,31.10.26, / 1,2,4,31.10.26,23:30+01:00",
			want: "1,a,2,a,7,0,"},
		{name: "after midnight", rows: "1,2,1,31.10.26,11:00 PM / 1,2,2,2026-10-31T00:00:00,233000",
			want: "1,a,2,a,3,1,"},
		{name: "lost zeros", rows: "1,2,1,31.10.26,2330", problem: "t1.csv:2: column at"},
		{name: "no time", rows: "1,2,1,31.10.26,25:00", problem: "t1.csv:2: column at"},
	})
	prepare(t, "version: 1\n"+columns+"}", "f,t,x,at\n1,2,3,10:00\n").wantProblem(t, "time_of_day")
}

// A date range that excludes most rows causes a warning, as when last month's mapping is applied to
// this month's export.
func TestDateRangeExcludesMostRows(t *testing.T) {
	const export = "from,to,amount,date\nx,y,1,2026-10-30\nx,y,2,2026-11-10\nx,y,3,2026-11-15\n" +
		"x,y,4,2026-11-20\nx,y,5,2026-12-02\n"
	for month, warns := range map[string]bool{"10": true, "11": false, "12": true} {
		o := prepare(t, "version: 1\ntransactions: {source: from, destination: to, amount: amount, time: date}\n"+
			"time: {layout: YYYY-MM-DD, period: month, start: 2026-"+month+"-01, end: 2026-"+month+"-30}\n", export)
		if o.err != nil || strings.Contains(o.stderr, "4 of 5 rows are neither") != warns {
			t.Errorf("month %s: %v\n%s", month, o.err, o.stderr)
		}
	}
}

// The error for an empty date suggests a filter that works, and does not blame the layout.
func TestEmptyDate(t *testing.T) {
	const remedy = `skip: {"date": [""]}`
	table := header + lines("1,a,2,b,3,2026-10-01 / 1,a,2,b,4, / 1,a,2,b,5,NULL")
	o := prepare(t, plainMap, table)
	if output := fmt.Sprint(o.stderr, o.err); !strings.Contains(output, remedy) || strings.Contains(output, "layout") {
		t.Errorf("got %s, want only the remedy %s", output, remedy)
	}
	prepare(t, plainMap+remedy, table).wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,b,3,0,\n")
}
