package ledger

import (
	"slices"
	"strings"
)

// Reported is the label of an account that its bank has reported already. Its initial score may say
// so, and then it is no merit to rank it first.
const Reported = "reported"

// ParseLabels parses a file with the columns id and label: accounts of which it is known what they
// are, such as launderers. Accounts that are not in the file are not, nor those whose label is empty,
// 0, false or no, also as databases and data frames write these.
func ParseLabels(f File) (map[string]string, error) {
	t, err := open(f, []string{"id", "label"}, 2)
	if err != nil {
		return nil, err
	}
	labels, lines := make(map[string]string), make(map[string]int)
	err = t.each(func() error {
		id, err := t.newID(0, lines)
		if err != nil {
			return err
		}
		switch label := t.Text(1); strings.ToLower(label) {
		case "", "0", "0.0", "false", "f", "no", "n", "null", `\n`, "na":
		case Reported:
			labels[id] = Reported
		default:
			labels[id] = label
		}
		return nil
	})
	return labels, err
}

// Unreported returns a ranking of account ids without those that are reported already.
func Unreported(ranking []string, labels map[string]string) []string {
	return slices.DeleteFunc(slices.Clone(ranking), func(id string) bool { return labels[id] == Reported })
}

// Curve says how well a ranking finds the labelled accounts: it has the precision at each of them,
// the share of labelled accounts among all that rank as high or higher.
type Curve []float64

// NewCurve judges a ranking of account ids by the labels.
func NewCurve(ranking []string, labels map[string]string) Curve {
	var c Curve
	for i, id := range ranking {
		if _, labelled := labels[id]; labelled {
			c = append(c, float64(len(c)+1)/float64(i+1))
		}
	}
	return c
}

// AtFifth returns the precision of the shortest list that has a fifth of the labelled accounts.
func (c Curve) AtFifth() float64 { return c[(len(c)+4)/5-1] }

// Average returns the average precision.
func (c Curve) Average() float64 {
	sum := 0.0
	for _, precision := range c {
		sum += precision / float64(len(c))
	}
	return sum
}
