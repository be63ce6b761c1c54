package htmlreport

import (
	"fmt"
	"math"
	"slices"

	"riskprop/party/internal/page/layered"
)

// arrow is an edge of a [Graph].
type arrow struct {
	Path, Head string
	Width      float64
	Title      string
	Label      string // empty if there is no room
	At         layered.Point

	route []layered.Point
}

// newArrow returns the curve along a route of [layered.Layout], and its head.
func newArrow(route []layered.Point, width float64) arrow {
	const length = 9
	tip := route[len(route)-1]
	base := tip.X - math.Copysign(length, tip.X-route[0].X)
	path, command := "", "M"
	for i := 0; i < len(route); i += 2 {
		from, to := route[i], route[i+1]
		if i+2 == len(route) {
			to.X = base
		}
		middle := (from.X + to.X) / 2
		path += fmt.Sprintf("%s%.0f %.0fC%.0f %.0f %.0f %.0f %.0f %.0f",
			command, from.X, from.Y, middle, from.Y, middle, to.Y, to.X, to.Y)
		command = "L"
	}
	half, y := 3+width/2, math.RoundToEven(tip.Y)
	return arrow{Path: path, Width: math.Round(10*width) / 10, route: route,
		Head: fmt.Sprintf("M%.0f %.0fL%.0f %.1fv%.1fz", tip.X, y, base, y-half, 2*half)}
}

// at returns the point of a piece of the arrow at the parameter t of its Bézier curve.
func (a arrow) at(piece int, t float64) layered.Point {
	from, to := a.route[piece], a.route[piece+1]
	return layered.Point{
		X: math.Round(from.X + (to.X-from.X)*(1.5*t*(1-t)+t*t*t)),
		Y: math.Round(from.Y + (to.Y-from.Y)*t*t*(3-2*t)),
	}
}

// clearance returns about how far a point is from the arrow.
func (a arrow) clearance(p layered.Point) float64 {
	least := math.Inf(1)
	for piece := range len(a.route) - 1 {
		if (a.route[piece].X-p.X)*(a.route[piece+1].X-p.X) > 0 {
			continue
		}
		for step := range 33 {
			on := a.at(piece, float64(step)/32)
			least = min(least, math.Hypot(on.X-p.X, on.Y-p.Y))
		}
	}
	return least
}

// placeLabels puts each label where its arrow is farthest from the others. It drops those that
// would cover another one, or could be taken for that of another arrow.
func placeLabels(arrows []arrow, down bool) {
	const enough, least, characterWidth, lineHeight = 16, 7, 7.2, 13
	for i := range arrows {
		a, best := &arrows[i], 0.0
		for _, t := range []float64{0.5, 0.65, 0.35, 0.78, 0.24} {
			p, room := a.at(min(1, len(a.route)-2), t), float64(enough)
			for j, other := range arrows {
				if j != i {
					room = min(room, other.clearance(p))
				}
			}
			covers := slices.ContainsFunc(arrows[:i], func(o arrow) bool {
				x, y := math.Abs(o.At.X-p.X), math.Abs(o.At.Y-p.Y)
				if down {
					x, y = y, x
				}
				return o.Label != "" && y < lineHeight && x < characterWidth*float64(len(a.Label)+len(o.Label))/2
			})
			if !covers && room > best {
				a.At, best = p, room
			}
		}
		if best < least {
			a.Label = ""
		}
	}
}
