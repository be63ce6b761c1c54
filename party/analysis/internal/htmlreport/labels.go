package htmlreport

import (
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/analysis/internal/htmlreport/layered"
)

const characterWidth, lineHeight = 7.2, 13 // in pixels

// label is a line of text on an arrow. Point is its centre, in page coordinates.
type label struct {
	layered.Point
	Text  string
	Time  bool // whether this is the date line below the amount
	Faded bool
}

func (l label) overlaps(other label) bool {
	characters := utf8.RuneCountInString(l.Text + other.Text)
	return math.Abs(l.Y-other.Y) < lineHeight && math.Abs(l.X-other.X) < characterWidth*float64(characters)/2
}

// placeLabels positions the label of each arrow. It prefers spots where both the amount and the
// date fit, and then the spot farthest from other arrows. It omits text that would overlap another
// label or seem to belong to another arrow.
func placeLabels(arrows []arrow, down bool) (labels []label) {
	const enough, least = 48, 7
	for i, a := range arrows {
		var best []label
		var bestRoom float64
		for _, spot := range a.spots() {
			room := float64(enough)
			for j, other := range arrows {
				if j != i {
					room = other.clearance(spot.Point, room)
				}
			}
			lines := a.linesAt(spot, down, labels)
			if room >= least && (len(lines) > len(best) || (len(lines) == len(best) && room > bestRoom)) {
				best, bestRoom = lines, room
			}
		}
		labels = append(labels, best...)
	}
	return labels
}

// spot is a candidate position for an arrow's label.
type spot struct {
	layered.Point
	margin float64 // free space between the spot and the nearest column of nodes or arrowheads
}

// spots returns candidate label positions on the arrow's first and last segments, most central
// first.
func (a arrow) spots() (list []spot) {
	for _, piece := range slices.Compact([]int{0, len(a.route) - 2}) {
		for _, t := range []float64{0.5, 0.65, 0.35, 0.78, 0.24, 0.85, 0.15, 0.9, 0.1} {
			p := a.at(piece, t)
			margin := min(math.Abs(p.X-a.route[piece].X), math.Abs(p.X-a.route[piece+1].X)-headLength)
			list = append(list, spot{p, margin})
		}
	}
	return list
}

// linesAt returns the lines of a's label, positioned at p. It stops at the first line that is
// empty, does not fit, or overlaps a label already placed.
func (a arrow) linesAt(p spot, down bool, placed []label) (lines []label) {
	if down {
		p.X, p.Y = p.Y, p.X
	}
	for i, text := range []string{a.amount, a.time} {
		line := label{layered.Point{X: p.X, Y: p.Y + lineHeight*float64(i)}, text, i > 0, a.Faded}
		reach := characterWidth * float64(utf8.RuneCountInString(text)) / 2
		if down {
			reach = lineHeight * (float64(i) + 0.5)
		}
		if text == "" || reach > p.margin || slices.ContainsFunc(placed, line.overlaps) {
			break
		}
		lines = append(lines, line)
	}
	return lines
}

// spansYears reports whether the payments of links are dated in more than one calendar year.
func spansYears(links []link) bool {
	var all cases.Flow
	for _, l := range links {
		all.Add(l.Flow)
	}
	first, last, dated := datesOf(all.When)
	return dated && first.Year() != last.Year()
}

// datesOf returns the first and last day of s. dated is false if s has only day or period numbers.
func datesOf(s cases.Span) (first, last time.Time, dated bool) {
	first, err := time.Parse(time.DateOnly, s.First())
	last, _ = time.Parse(time.DateOnly, s.Last()) // same format as s.First
	return first, last, err == nil
}

// shortSpan formats a time span for an arrow's label, as in "8–9 Mar" or "days 3–97". If withYear
// is set, dates include the year. The forms are short, since a label that does not fit between two
// columns of nodes is omitted.
func shortSpan(s cases.Span, withYear bool) string {
	first, last, dated := datesOf(s)
	year := ""
	if withYear {
		year = last.Format(" 2006")
	}
	switch {
	case !dated:
		return strings.Replace(s.String(), " to ", "–", 1)
	case first.Equal(last):
		return first.Format("2 Jan") + year
	case first.Year() != last.Year() && last.Sub(first) < 300*24*time.Hour:
		return first.Format("1/2006") + "–" + last.Format("1/2006")
	case first.Year() != last.Year():
		return first.Format("2006") + "–" + last.Format("2006")
	case first.Month() == last.Month():
		return first.Format("2") + "–" + last.Format("2 Jan") + year
	case withYear:
		return first.Format("Jan") + "–" + last.Format("Jan") + year
	}
	return first.Format("2 Jan") + "–" + last.Format("2 Jan")
}
