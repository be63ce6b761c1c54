package convert

// readingShare is the percentage of a typical run that goes into reading.
const readingShare = 70

// progress shows a step that takes the run from one percentage to another.
type progress struct {
	show     func(activity string, percent int)
	activity string
	from, to int
}

// part divides a step into equal parts, and returns the progress of part i.
func (p progress) part(activity string, i, parts int) progress {
	return progress{p.show, activity, p.percent(i, parts), p.percent(i+1, parts)}
}

// report shows how much of the step is done. all is 0 if that is unknown.
func (p progress) report(done, all int) { p.show(p.activity, p.percent(done, all)) }

func (p progress) percent(done, all int) int {
	return p.from + int(float64(p.to-p.from)*float64(min(done, all))/float64(max(1, all)))
}
