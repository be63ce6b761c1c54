// Package dates parses dates as banks' systems and spreadsheets write them.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
package dates

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Stamp is a parsed date with an optional time of day and time zone.
type Stamp struct {
	Wall   time.Time      // wall-clock time as written, stored as if it were UTC
	Timed  bool           // whether a time of day was given
	Zone   *time.Location // time zone, or nil if it was missing or unknown
	Unread bool           // whether unrecognized text followed the date or time
}

// dateForm matches dates of one layout.
type dateForm struct {
	pattern *regexp.Regexp // captures a leading time, the three date fields and any trailing text
	order   string         // order of the date fields, such as "DMY"
}

func newDateForm(order, date string) dateForm {
	const before = `^(?:\pL+\.?,? )??(\d\d?[:.]?\d\d(?:[:.]?\d\d)?[ T])??` // optional weekday and time before the date
	return dateForm{regexp.MustCompile(before + date + `(\D.*|\d{4}(?:\d\d)?(?:\D.*)?)?$`), order}
}

// A Parser also accepts these date formats, unless they could be confused with its layout.
var (
	yearFirst   = newDateForm("YMD", `(\d{4})[-/.](\d\d?|\pL+)[-/.](\d\d?)`)
	compactDate = newDateForm("YMD", `((?:19|20)\d\d)(\d\d)(\d\d)`)
	dayAndName  = newDateForm("DMY", `(\d\d?)(?:st|nd|rd|th|er)?[-/. ]*(\pL{3,})[-/., ]*(\d{4})`)
	nameAndDay  = newDateForm("MDY", `(\pL+)[-/. ]+(\d\d?)(?:st|nd|rd|th)?[-/., ]+(\d{4})`)
)

// IsDayAndName reports whether text looks like "5 March 2026".
func IsDayAndName(text string) bool { return dayAndName.pattern.MatchString(text) }

var layoutField = regexp.MustCompile(`Y+|M+|D+`)

// Parser parses dates in a given layout. It never guesses the order of day and month.
type Parser struct {
	forms  []dateForm
	serial bool                      // treat numbers as spreadsheet serial dates
	zones  map[string]*time.Location // cache of time zone lookups
	// Typed indicates that the input comes from a Parquet or xlsx date cell. ISO dates are then
	// accepted whatever the layout.
	Typed bool
}

// NewParser returns a parser for a layout such as DD.MM.YYYY. The special layout "serial" selects
// the day numbers that spreadsheets use to store dates.
func NewParser(layout string) *Parser {
	if layout == "serial" {
		forms := []dateForm{yearFirst, dayAndName, nameAndDay}
		return &Parser{forms: forms, serial: true, zones: map[string]*time.Location{}}
	}
	order, compact := "", strings.Trim(layout, "YMD") == ""
	pattern := layoutField.ReplaceAllStringFunc(regexp.QuoteMeta(layout), func(field string) string {
		order += field[:1]
		switch {
		case strings.HasPrefix(field, "MMM"):
			return `(\pL+)\.?`
		case compact, field == "YYYY" && len(order) < 3:
			return `(\d{` + strconv.Itoa(max(2, len(field))) + `})`
		case field[0] == 'Y':
			return `(\d{4}|\d\d)`
		}
		return `(\d\d?)`
	})
	d := &Parser{
		forms: []dateForm{newDateForm(order, pattern), dayAndName, nameAndDay},
		zones: map[string]*time.Location{},
	}
	if order != "YDM" {
		d.forms = append(d.forms, yearFirst)
	}
	if order == "YMD" && !compact {
		d.forms = append(d.forms, compactDate)
	}
	return d
}

// Parse parses a date in the parser's layout or another unambiguous format.
func (d *Parser) Parse(text string) (Stamp, bool) {
	const longest = 80
	if len(text) > longest {
		return Stamp{}, false
	}
	if s, ok := parseISO(text); ok && (d.Typed || d.forms[0].order != "YDM") {
		return s, true
	}
	if d.serial {
		if s, ok := parseSerial(text); ok {
			return s, true
		}
	}
	for _, form := range d.forms {
		found := form.pattern.FindStringSubmatch(text)
		if found == nil {
			continue
		}
		field := func(name byte) string { return found[2+strings.IndexByte(form.order, name)] }
		year := intOrZero(field('Y'))
		month := monthOf(field('M'))
		day := intOrZero(field('D'))
		if len(field('Y')) == 2 {
			year = 1969 + (year+31)%100 // two-digit years map to 1969 through 2068, as in POSIX
		}
		date := time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
		if date.Month() != month || date.Day() != day {
			return Stamp{}, false
		}
		return d.WithTime(date, found[1]+found[5])
	}
	return Stamp{}, false
}

// ParseUnix parses a Unix timestamp in seconds. A number of 13, 16 or 19 digits is read as
// milliseconds, microseconds or nanoseconds, and must be before the year 2100.
func ParseUnix(text string) (Stamp, bool) {
	const year2100 = "4102444800"
	if whole := strings.TrimSuffix(text, ".0"); len(whole) == 13 || len(whole) == 16 || len(whole) == 19 {
		if isDigits(whole) && whole[0] != '0' && whole < year2100 {
			text = whole[:len(year2100)]
		}
	}
	seconds, _ := strconv.ParseFloat(text, 64)
	if !(seconds >= 1e8 && seconds < 1e10) { // the range excludes dates written as YYYYMMDD or YYYYMMDDhhmm[ss]
		return Stamp{}, false
	}
	return Stamp{Wall: time.Unix(int64(seconds), 0).UTC(), Timed: true, Zone: time.UTC}, true
}

// parseSerial parses a spreadsheet's serial date: five digits that count the days since
// 30 December 1899, and an optional fraction for the time of day.
func parseSerial(text string) (Stamp, bool) {
	whole, fraction, _ := strings.Cut(strings.Replace(text, ",", ".", 1), ".")
	if len(whole) != 5 || whole[0] == '0' || !isDigits(whole) || !isDigits(fraction) {
		return Stamp{}, false
	}
	share, _ := strconv.ParseFloat("0."+fraction, 64) // only digits, so it cannot fail
	const day = 24 * time.Hour
	clock := min(time.Duration(share*float64(day)).Round(time.Second), day-time.Second)
	date := time.Date(1899, time.December, 30+intOrZero(whole), 0, 0, 0, 0, time.UTC)
	return Stamp{Wall: date.Add(clock), Timed: share > 0}, true
}

func isDigits(text string) bool { return strings.Trim(text, "0123456789") == "" }

// parseISO is a fast path for ISO 8601 dates and timestamps, the most common input.
func parseISO(text string) (Stamp, bool) {
	switch {
	case len(text) < len(time.DateOnly) || text[4] != '-':
		return Stamp{}, false
	case len(text) == len(time.DateOnly):
		at, err := time.Parse(time.DateOnly, text)
		return Stamp{Wall: at}, err == nil
	case !strings.ContainsAny(text[10:], "Z+-"):
		at, err := time.Parse(time.DateTime, strings.Replace(text, "T", " ", 1))
		return Stamp{Wall: at, Timed: true}, err == nil
	}
	at, err := time.ParseInLocation(time.RFC3339, text, time.UTC)
	_, offset := at.Zone()
	return Stamp{Wall: at.UTC().Add(time.Duration(offset) * time.Second), Timed: true, Zone: at.Location()}, err == nil
}

var (
	timeOfDay = regexp.MustCompile(`(?i)^[T ,_:./-]*(\d\d?)(?:[:.h]?(\d\d)(?:[:.]?\d\d(?:[.,:]\d+)?)?)?` +
		`\pZ*([AP]M\b)?(?:Uhr)? *(.*)$`)
	zoneOffset = regexp.MustCompile(`^(?:UTC|GMT)? ?([+-])(1[0-4]|0?\d)(?::?([0-5]\d))?(?:[ \[(].*)?$`)
)

// WithTime combines date with the time of day and zone in text. Seconds are dropped, since they
// cannot change the day.
func (d *Parser) WithTime(date time.Time, text string) (Stamp, bool) {
	found := timeOfDay.FindStringSubmatch(text)
	if found == nil {
		return Stamp{Wall: date, Unread: text != "" && d.zone(strings.TrimSpace(text)) == nil}, true
	}
	hour, minute := intOrZero(found[1]), intOrZero(found[2])
	if hour > 24 || minute > 59 {
		return Stamp{}, false
	}
	switch strings.ToUpper(found[3]) {
	case "AM":
		hour %= 12
	case "PM":
		hour = hour%12 + 12
	}
	minutes := min(60*hour+minute, 24*60-1) // clamp 24:00 to 23:59 to stay on the same day
	zone := d.zone(found[4])
	return Stamp{date.Add(time.Duration(minutes) * time.Minute), true, zone, zone == nil && found[4] != ""}, true
}

// zoneHours maps time zone abbreviations to UTC offsets in hours. Ambiguous ones, such as IST, are
// omitted.
var zoneHours = map[string]int{
	"Z": 0, "UTC": 0, "GMT": 0, "WET": 0, "WEST": 1, "CET": 1, "MEZ": 1, "CEST": 2, "MESZ": 2, "EET": 2, "EEST": 3,
	"EST": -5, "EDT": -4, "UTC UTC": 0, "GMT GMT": 0, "CET CET": 1, "CET CEST": 2,
}

// zone resolves a UTC offset, abbreviation or IANA name. It returns nil for an unknown zone.
func (d *Parser) zone(text string) *time.Location {
	zone, known := d.zones[text]
	if known {
		return zone
	}
	if hours, ok := zoneHours[strings.ToUpper(text)]; ok {
		zone = time.FixedZone("", 3600*hours)
	} else if found := zoneOffset.FindStringSubmatch(text); found != nil {
		zone = time.FixedZone("", intOrZero(found[1]+"60")*(60*intOrZero(found[2])+intOrZero(found[3])))
	} else if strings.Contains(text, "/") {
		name, _, _ := strings.Cut(text, " ")                                            // drop a suffix such as " CET"
		zone, _ = time.LoadLocation(zoneWord.ReplaceAllStringFunc(name, spellZoneWord)) // nil for an unknown zone
	}
	if len(d.zones) < 1000 {
		d.zones[strings.Clone(text)] = zone
	}
	return zone
}

var zoneWord = regexp.MustCompile(`[A-Za-z]+`)

// spellZoneWord capitalizes one word of a zone name as the IANA database does.
func spellZoneWord(word string) string {
	const irregular = "US GMT UTC UCT ACT LHI NSW IN au es of McMurdo DumontDUrville ComodRivadavia DeNoronha " +
		"EasterIsland BajaNorte BajaSur"
	for spelled := range strings.FieldsSeq(irregular) {
		if strings.EqualFold(word, spelled) {
			return spelled
		}
	}
	return strings.ToUpper(word[:1]) + strings.ToLower(word[1:])
}

// intOrZero parses a decimal integer, returning 0 for empty or non-numeric text.
func intOrZero(text string) int {
	n, _ := strconv.Atoi(cmp.Or(text, "0"))
	return n
}

// monthNames lists each month's English, German, Dutch and French names.
var monthNames = [12]string{
	" january januar jänner januari janvier", " february februar februari février fevrier",
	" march märz maerz mrz maart mrt mars",
	" april avril", " may mai mei", " june juni juin", " july juli juillet",
	" augustus août aout", " september septembre",
	" october oktober octobre", " november novembre", " december dezember décembre decembre",
}

// monthOf parses a month number, name or unambiguous abbreviation. It returns 0 for an unknown
// name.
func monthOf(text string) (month time.Month) {
	if len(text) < 3 {
		return time.Month(intOrZero(text))
	}
	text = " " + strings.ToLower(text)
	for i, names := range monthNames {
		if strings.Contains(names, text) {
			if month != 0 {
				return 0
			}
			month = time.Month(i + 1)
		}
	}
	return month
}
