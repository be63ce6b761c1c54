package sniff

import (
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// sourceDraft is the draft mapping for one table layout.
type sourceDraft struct {
	*draft
	parsed *config.Map // the parsed draft; nil if it needs manual completion
}

// sources drafts a mapping with one entry under "sources" for each table layout.
func (d *draft) sources(samples []*sample, own string) {
	var all []sourceDraft
	currencies := &profile{values: make(map[string]int)}
	for _, sample := range samples {
		s := sourceDraft{draft: &draft{sample: sample, common: &draft{sample: sample}, oneSided: !sample.hasTwoSides()}}
		s.transactions(own)
		for _, name := range s.currencies.topValues(anyText) {
			currencies.values[name] += s.currencies.values[name]
		}
		text := strings.Replace(s.indented(), "layout: "+config.FillIn, "layout: YYYY-MM-DD", 1) // any will do here
		m, err := config.ParseMap("", []byte("version: 1\ntime: {period: month}\nsources:\n  - name: x\n"+text))
		if err == nil {
			s.parsed = &m.Sources[0].Map
		}
		same := slices.IndexFunc(all, func(other sourceDraft) bool { return reflect.DeepEqual(other.parsed, s.parsed) })
		if err == nil && same >= 0 { // the headers differ only in unused columns
			all[same].paths = append(all[same].paths, s.paths...)
			all[same].general = append(all[same].general, s.general...)
		} else {
			all = append(all, s)
		}
	}
	d.addf("# A mapping with a source for each layout. Check the lines marked UNSURE.")
	d.addf("# All keys are explained in docs/formats.md.\nversion: 1\nsources:")
	for i, s := range all {
		name := sourceName(s.general[0])
		if slices.ContainsFunc(all[:i], func(other sourceDraft) bool { // e.g. export1.csv and export2.csv
			return sourceName(other.general[0]) == name &&
				(s.oneSided != other.oneSided || s.isCash() != other.isCash())
		}) {
			name += "-" + strconv.Itoa(i+1)
		}
		d.addf("  - name: %s", scalar(name))
		d.addf("    # From %d rows of %s.", s.rows, ledger.Quote(columns.LastElements(s.paths[0], 2)))
		if patterns := s.patterns(all[:i], all[i+1:]); patterns != nil {
			d.add("    files: "+sequence(patterns), "these must match its files in every month")
		}
		d.addf("%s", s.indented())
	}
	transfers := all[max(0, slices.IndexFunc(all, func(s sourceDraft) bool { return !s.oneSided }))]
	d.text.WriteString("time:\n" + transfers.common.text.String())
	d.rates(currencies)
}

func (s sourceDraft) isCash() bool {
	return s.oneSided && s.parsed != nil && (s.parsed.AllCash || len(s.parsed.CashIn) > 0)
}

func (s sourceDraft) indented() string {
	return "    " + strings.ReplaceAll(strings.TrimSpace(s.text.String()), "\n", "\n    ")
}

// bind locates the source's columns in header. It returns nil if that fails.
func (s sourceDraft) bind(header []string) *columns.Binding {
	if s.parsed == nil {
		return nil
	}
	names, _ := columns.Names(s.parsed)
	fields, err := columns.Locate(header, names)
	if err != nil {
		return nil
	}
	return &columns.Binding{Names: names, Fields: fields}
}

// patterns returns the most general file patterns that distinguish the files of s from the files of
// the other sources, or nil if the table header is enough to tell them apart. A source without
// counterparties always gets patterns, because its account, date and amount columns would match
// many other tables.
func (s sourceDraft) patterns(earlier, later []sourceDraft) (patterns []string) {
	needed, own := s.oneSided, s.bind(s.header)
	var foreign []string
	for i, other := range slices.Concat(earlier, later) {
		fitsOther := s.bind(other.header) != nil
		if fitsOther {
			foreign = append(foreign, other.paths...)
		}
		if rival := other.bind(s.header); own != nil && rival != nil && !rival.YieldsTo(*own) {
			needed = needed || i < len(earlier) || !fitsOther || own.YieldsTo(*rival)
		}
	}
	const maxDepth = 8
	for depth := 0; needed && depth <= maxDepth; depth++ {
		patterns = nil
		for i, path := range s.paths {
			pattern := special.ReplaceAllString(columns.LastElements(path, depth), "?")
			if depth == 0 {
				pattern = s.general[i]
			}
			patterns = append(patterns, pattern)
		}
		slices.Sort(patterns)
		patterns = slices.Compact(patterns)
		needed = slices.ContainsFunc(foreign, func(path string) bool { return columns.MatchesPath(patterns, path) })
	}
	return patterns
}

var special = regexp.MustCompile(`[\[\\\pC]`)
