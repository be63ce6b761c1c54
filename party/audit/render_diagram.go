package audit

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"riskprop/party/human"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// Dimensions of a sequence diagram, in SVG units.
const (
	diagramWidth = 500
	arrowPitch   = 11 // vertical distance between two senders' arrows
	longestBar   = 30 // maximum length of a bar showing waiting time
	shortestBar  = 3
)

// A full-length bar represents a wait of at least minWaitScale seconds, so that trivial delays do
// not stand out.
const minWaitScale = 10.0

// diagram is the sequence diagram of a session. Each stage is drawn in its own table row, to allow
// page breaks.
type diagram struct {
	Lanes     []string // member names, followed by schema.All for broadcasts
	Lifelines string   // SVG path of the lanes' vertical lines, one unit high
	Crowded   bool     // the names of the lanes do not fit side by side
	Rows      []diagramRow

	largest int64 // size in bytes represented by the widest arrow
}

// diagramRow is the drawing of one session stage.
type diagramRow struct {
	Stage
	Heading string // phase heading; set on the first row of each phase
	Size    string
	Height  float64
	Arrows  []arrowGroup
	Bars    string // SVG path of the bars that show how long each member kept all others waiting
	Waited  string // caption for the longest wait; empty if under a second
}

// arrowGroup holds a row's arrows that share a style and width.
type arrowGroup struct {
	Public       bool
	Width        float64
	Lines, Marks string // SVG paths: Lines draws the shafts, Marks the arrowheads and sender dots
}

// diagram returns the session's sequence diagram.
func (s *Session) diagram() diagram {
	d := diagram{Lanes: append(slices.Clone(s.members), schema.All)}
	for _, lane := range d.Lanes {
		d.Lifelines += fmt.Sprintf("M%.0f 0V1", d.x(lane))
		d.Crowded = d.Crowded || len(lane)*len(d.Lanes) > 60
	}
	longest := minWaitScale
	waits := make([]map[string]float64, len(s.stages))
	for i, stage := range s.stages {
		waits[i] = s.waitsIn(stage)
		for _, seconds := range waits[i] {
			longest = max(longest, seconds)
		}
		for r, bytes := range stage.sent {
			if r.from != r.to {
				d.largest = max(d.largest, bytes)
			}
		}
	}
	for i, stage := range s.stages {
		row := diagramRow{Stage: stage, Size: human.Size(stage.Bytes), Height: 2}
		if i == 0 || stage.Phase != s.stages[i-1].Phase {
			row.Heading = human.Capitalize(stage.Phase) + ": " + propagate.PhasePurpose(stage.Phase)
		}
		d.drawWaits(&row, waits[i], longest)
		d.drawMessages(&row, false)
		d.drawMessages(&row, true)
		row.Height += 2
		d.Rows = append(d.Rows, row)
	}
	return d
}

// Largest formats the size represented by the widest arrow.
func (d diagram) Largest() string { return human.Size(d.largest) }

// waitsIn returns how many seconds each member kept all others waiting during stage.
func (s *Session) waitsIn(stage Stage) map[string]float64 {
	sums := make(map[string]float64)
	for i, r := range s.Rounds {
		if r.Round < stage.First || r.Round > stage.Last {
			continue
		}
		for _, w := range s.waits(i) {
			sums[w.Party] += w.Seconds
		}
	}
	return sums
}

// x returns the horizontal centre of lane.
func (d diagram) x(lane string) float64 {
	return diagramWidth * (float64(slices.Index(d.Lanes, lane)) + 0.5) / float64(len(d.Lanes))
}

// drawWaits draws a bar for each member that kept the others waiting for at least a second. The
// parameter longest is the wait, in seconds, that a full-length bar represents.
func (d diagram) drawWaits(row *diagramRow, waits map[string]float64, longest float64) {
	var maxWait, maxLength float64 // longest wait in this row and the length of its bar
	for _, member := range d.Lanes {
		if waits[member] < 1 {
			continue
		}
		length := max(shortestBar, longestBar*waits[member]/longest)
		row.Bars += fmt.Sprintf("M%.0f %.0fv%.0f", d.x(member), row.Height, length)
		if waits[member] > maxWait {
			maxWait, maxLength = waits[member], length
			row.Waited = fmt.Sprintf("waited %s for %s", duration(waits[member]), member)
		}
	}
	row.Height += maxLength
}

// drawMessages draws the row's broadcasts if public is set, and its sealed messages otherwise. Each
// sender gets one line, with an arrowhead at every recipient.
func (d diagram) drawMessages(row *diagramRow, public bool) {
	for _, from := range row.members {
		recipients := slices.DeleteFunc(slices.Clone(d.Lanes), func(to string) bool {
			return to == from || (to == schema.All) != public || row.sent[route{from, to}] == 0
		})
		for _, to := range recipients {
			group := row.group(public, d.arrowWidth(row.sent[route{from, to}]))
			group.draw(d.x(from), d.x(to), row.Height+arrowPitch/2)
		}
		if len(recipients) > 0 {
			row.Height += arrowPitch
		}
	}
}

// arrowWidth returns the stroke width of an arrow that represents the given number of bytes. The
// scale is logarithmic: d.largest gets the widest stroke, and each factor of ten below it is one
// unit thinner, down to a minimum.
func (d diagram) arrowWidth(bytes int64) float64 {
	const widest, thinnest = 4, 0.5
	return max(thinnest, widest-math.Floor(math.Log10(float64(d.largest)/float64(bytes))))
}

// group returns the arrow group with the given style and width, creating it if necessary.
func (r *diagramRow) group(public bool, width float64) *arrowGroup {
	at := slices.IndexFunc(r.Arrows, func(a arrowGroup) bool { return a.Public == public && a.Width == width })
	if at < 0 {
		at = len(r.Arrows)
		r.Arrows = append(r.Arrows, arrowGroup{Public: public, Width: width})
	}
	return &r.Arrows[at]
}

// draw adds a horizontal arrow at height y.
func (a *arrowGroup) draw(from, to, y float64) {
	const tip = 7
	back := math.Copysign(tip, from-to)
	half := 2.5 + a.Width/2
	a.Lines += fmt.Sprintf("M%.0f %.0fH%.0f", from, y, to+back)
	a.Marks += fmt.Sprintf("M%.0f %.0fl%.0f %.1fv%.1fz", to, y, back, -half, 2*half)
	if dot := fmt.Sprintf("M%.0f %.0fa3 3 0 1 0 .1 0z", from, y-3); !strings.Contains(a.Marks, dot) {
		a.Marks += dot
	}
}
