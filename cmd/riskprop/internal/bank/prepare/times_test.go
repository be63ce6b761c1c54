package prepare

import (
	"strings"
	"testing"
	"time"

	"riskprop/party/config"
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
			want:    "1,a,2,a,3,1,",
			warning: "t1.csv:3"},
		{name: "lost zeros", rows: "1,2,1,31.10.26,2330", problem: "t1.csv:2: column at"},
		{name: "no time", rows: "1,2,1,31.10.26,25:00", problem: "t1.csv:2: column at"},
	})
	prepare(t, "version: 1\n"+columns+"}", "f,t,x,at\n1,2,3,10:00\n").wantProblem(t, "time_of_day")
}

func TestDateSpellings(t *testing.T) {
	for layout, c := range map[string]struct{ read, refused []string }{
		"YYYY-MM-DD": {
			[]string{"2026-3-5", "2026/03/05", "20260305", "5 March 2026", "March 5th, 2026", "05-MAR-2026", "5. März 2026",
				"5 mrt. 2026", "jeudi 5 mars 2026", "Thu, 05 Mar 2026 10:00:00 GMT", "05MAR2026:10:00:00",
				"2026-03-05-10.00.00.000000"},
			[]string{"05.03.2026", "03/05/2026", "05-03-26", "2026-13-05", "2026-03-051", "5 jui 2026", "46086",
				"2026-03-05 25:00", ""},
		},
		"DD.MM.YY": {[]string{"05.03.26", "5.3.2026", "2026-03-05", "05.03.26 24:00 Uhr"},
			[]string{"03/05/26", "5.3.202"}},
		"DD-MMM-YYYY":         {[]string{"05-Mar-2026", "5-MRZ-26"}, []string{"05-03-2026", "30-Feb-2026"}},
		"MM/DD/YYYY hh:mm":    {[]string{"3/5/2026 12:10 AM", "03/05/2026"}, []string{"13/05/2026"}},
		"hh:mm DD.MM.YYYY":    {read: []string{"10:30 05.03.2026"}},
		"YYYYMMDDhhmmss":      {read: []string{"20260305103000", "20260305T103000Z"}},
		"dd/MM/yyyy HH:mm":    {read: []string{"05/03/2026 10:30"}},
		"dd.mm.yyyy":          {read: []string{"05.03.2026"}},
		"DD-MON-YY":           {read: []string{"05-MAR-26"}},
		"YYMMDD":              {[]string{"260305"}, []string{"20260305"}},
		"YY-MM-DD":            {read: []string{"26-03-05"}},
		"YYYY-DD-MM HH:MM:SS": {read: []string{"2026-05-03"}},
	} {
		m, err := config.ParseMap("m", []byte("version: 1\ntransactions: {source: a, destination: b, amount: c, time: t}\n"+
			`time: {period: month, zone: UTC, layout: "`+layout+`"}`))
		if err != nil {
			t.Fatal(layout, err)
		}
		clock := newClock(m.Time)
		for _, text := range c.read {
			if d, err := clock.read(text); err != nil || d.date().Format(time.DateOnly) != "2026-03-05" {
				t.Errorf("%s: %q is %v, %v", layout, text, d.date(), err)
			}
		}
		for _, text := range c.refused {
			if d, err := clock.read(text); err == nil {
				t.Errorf("%s: %q is %v", layout, text, d.date())
			}
		}
	}
}

// Last month's mapping keeps only the margin of this month's export.
func TestDatesThatLeaveOutMostRows(t *testing.T) {
	const export = "from,to,amount,date\nx,y,1,2026-10-30\nx,y,2,2026-11-10\nx,y,3,2026-11-15\n" +
		"x,y,4,2026-11-20\nx,y,5,2026-12-02\n"
	for month, warns := range map[string]bool{"10": true, "11": false, "12": true} {
		o := prepare(t, "version: 1\ntransactions: {source: from, destination: to, amount: amount, time: date}\n"+
			"time: {layout: YYYY-MM-DD, period: month, start: 2026-"+month+"-01, end: 2026-"+month+"-30}\n", export)
		if o.err != nil || strings.Contains(o.stderr, "leave out 4 of 5 rows") != warns {
			t.Errorf("month %s: %v\n%s", month, o.err, o.stderr)
		}
	}
}

func TestDayOf(t *testing.T) {
	for hour := -72; hour <= 72; hour++ {
		at := time.Unix(int64(hour)*3600, 0).In(time.FixedZone("", -5*3600))
		if got := dayOf(at).date().Format(time.DateOnly); got != at.Format(time.DateOnly) {
			t.Errorf("%v is on %s", at, got)
		}
	}
}
