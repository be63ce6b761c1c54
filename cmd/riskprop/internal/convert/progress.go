package convert

// readingShare is the percentage of a typical conversion spent reading input.
const readingShare = 70

// progress reports the progress of one step, scaled to the range [from, to] of the overall
// percentage.
type progress struct {
	show     func(activity string, percent int)
	activity string
	from, to int
}

// part divides a step into equal parts, and returns the progress of part i.
func (p progress) part(activity string, i, parts int) progress {
	return progress{p.show, activity, p.percent(i, parts), p.percent(i+1, parts)}
}

// report displays the overall percentage. The fraction done/all is the progress within this step.
// Pass all = 0 if the total is unknown.
func (p progress) report(done, all int) { p.show(p.activity, p.percent(done, all)) }

func (p progress) percent(done, all int) int {
	return p.from + int(float64(p.to-p.from)*float64(min(done, all))/float64(max(1, all)))
}
