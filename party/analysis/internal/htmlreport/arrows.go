package htmlreport

import (
	"fmt"
	"math"

	"riskprop/party/analysis/internal/htmlreport/layered"
)

const headLength = 9 // arrowhead length in pixels

// arrow is an edge of a [Graph].
type arrow struct {
	Path, Head string
	Width      float64
	Title      string
	Faded      bool

	amount, time string // first and second line of the label
	route        []layered.Point
	bend         float64 // position of the curve's bend, from 0 to 1; see [bendOf]
}

// bendOf returns where edge bends, as a fraction of its length. Edges that fan in or out bend near
// their shared node, leaving a level stretch for the label at the other end.
func bendOf(edge layered.Edge, all []layered.Edge) float64 {
	excess := 0 // target's in-degree minus source's out-degree
	for _, e := range all {
		if e.To == edge.To {
			excess++
		}
		if e.From == edge.From {
			excess--
		}
	}
	return 0.5 + 0.1*float64(min(max(excess, -3), 3))
}

// newArrow builds the SVG curve and arrowhead for a route from [layered.Layout].
func newArrow(route []layered.Point, bend, width float64) arrow {
	tip := route[len(route)-1]
	base := tip.X - math.Copysign(headLength, tip.X-route[0].X)
	path, command := "", "M"
	for i := 0; i < len(route); i += 2 {
		from, to := route[i], route[i+1]
		if i+2 == len(route) {
			to.X = base
		}
		turn := from.X + bend*(to.X-from.X)
		path += fmt.Sprintf("%s%.0f %.0fC%.0f %.0f %.0f %.0f %.0f %.0f",
			command, from.X, from.Y, turn, from.Y, turn, to.Y, to.X, to.Y)
		command = "L"
	}
	half, y := 3+width/2, math.RoundToEven(tip.Y)
	return arrow{Path: path, Width: math.Round(10*width) / 10, route: route, bend: bend,
		Head: fmt.Sprintf("M%.0f %.0fL%.0f %.1fv%.1fz", tip.X, y, base, y-half, 2*half)}
}

// at evaluates the Bézier curve of the given route segment at parameter t.
func (a arrow) at(segment int, t float64) layered.Point {
	from, to := a.route[segment], a.route[segment+1]
	return layered.Point{
		X: math.Round(from.X + (to.X-from.X)*(3*a.bend*t*(1-t)+t*t*t)),
		Y: math.Round(from.Y + (to.Y-from.Y)*t*t*(3-2*t)),
	}
}

// clearance returns the approximate distance from p to the arrow. It returns limit if that is less,
// or if the arrow does not span p.X.
func (a arrow) clearance(p layered.Point, limit float64) float64 {
	for piece := range len(a.route) - 1 {
		from, to := a.route[piece], a.route[piece+1]
		gap := max(min(from.Y, to.Y)-p.Y, p.Y-max(from.Y, to.Y)) - 1 // at rounds by less than 1
		if (from.X-p.X)*(to.X-p.X) > 0 || gap > limit {
			continue
		}
		for step := range 33 {
			if on := a.at(piece, float64(step)/32); math.Abs(on.X-p.X) < limit && math.Abs(on.Y-p.Y) < limit {
				limit = min(limit, math.Hypot(on.X-p.X, on.Y-p.Y))
			}
		}
	}
	return limit
}
