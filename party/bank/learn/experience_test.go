package learn

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync"
	"testing"

	"gonum.org/v1/gonum/floats"

	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

// peerExperience returns the experience files of banks b and c, which have reported all their
// mules. The noise level matches the learn command's.
var peerExperience = sync.OnceValue(func() (files []*Experience) {
	random := rand.New(rand.NewPCG(1, 1))
	addNoise := func(sum, sensitivity int64) (int64, error) {
		return sum + int64(1.39*float64(sensitivity)*random.NormFloat64()), nil
	}
	for i, name := range []string{"b", "c"} {
		files = append(files, must(history(reporting(standardFeatures(uint64(10+i), name), 0, mules)).Release(addNoise)))
	}
	return files
})

// secretSum returns the exact sums and the sensitivity that Release passes to its noise mechanism.
func secretSum(t *testing.T, months ...Month) (sums []float64, claimed float64) {
	t.Helper()
	h, enough := history(months...), errors.New("the sum is complete")
	_, err := h.Release(func(sum, sensitivity int64) (int64, error) {
		sums = append(sums, float64(sum))
		if len(sums) > 1 && claimed != float64(sensitivity) {
			t.Errorf("the sensitivity is %v, and then %d", claimed, sensitivity)
		}
		claimed = float64(sensitivity)
		if len(sums) == months[0].header("", "").profileWidth() {
			return 0, enough
		}
		return 0, nil
	})
	if !errors.Is(err, enough) {
		t.Fatalf("the error of the mechanism is lost: %v", err)
	}
	return sums, claimed
}

const extremeAccounts = "hub,0\nvast,0\ntiny,0\nidle,0\n"

// extremeFeatures returns features that include four extreme accounts: a hub, one with huge
// amounts, one with a tiny amount, and one without payments.
func extremeFeatures(seed uint64) *Features {
	accounts, transactions, _ := bank(seed, 100, 10)
	for i := range 300 {
		transactions += fmt.Sprintf("h%d,b,hub,a,100,7\nhub,a,k%[1]d,b,99,7\n", i)
	}
	transactions += "1,b,vast,a,900000000000,0\nvast,a,2,b,900000000000,0\n,,vast,a,900000000000,0\n"
	return read(accounts+extremeAccounts, transactions+"1,b,tiny,a,0.01,59\n")
}

// Reporting one more account must change the sums by at most the sensitivity. The bound must also
// be tight, to avoid adding unnecessary noise.
func TestSensitivity(t *testing.T) {
	one, two := extremeFeatures(1), extremeFeatures(2)
	accounts, _, _ := bank(1, 100, 0)
	idle := read(accounts+extremeAccounts, columns+"\n")
	for name, c := range map[string]struct {
		months []*Features
		listed []int // indices of the months that list the extra report
	}{
		"one month":                {[]*Features{one}, []int{0}},
		"no payments":              {[]*Features{idle}, []int{0}},
		"in both months":           {[]*Features{one, two}, []int{0, 1}},
		"the only one of a month":  {[]*Features{one, two}, []int{1}},
		"the same month, repeated": {[]*Features{one, one, one}, []int{0, 1, 2}},
	} {
		months := func() (list []Month) {
			for _, f := range c.months {
				list = append(list, reporting(f, 0, MinReported))
			}
			return list
		}
		without, claimed := secretSum(t, months()...)
		for _, id := range []string{"00007", "00050", "hub", "vast", "tiny", "idle"} {
			neighbour := months()
			for _, k := range c.listed {
				neighbour[k].Labels.ByID[id] = ledger.Reported
			}
			with, _ := secretSum(t, neighbour...)
			if change := floats.Distance(with, without, 2); !(change <= claimed && change > 0.999*claimed) {
				t.Errorf("%s: %s changes the sum by %v, and the sensitivity is %v", name, id, change, claimed)
			}
		}
	}
	if bound := resolution * math.Hypot(profileLength, profileBias); sensitivity < bound {
		t.Errorf("the sensitivity is below %v", bound)
	}
}

// If the noise mechanism ignores its input, the experience file must reveal nothing about the
// labels, including their number and which months have any.
func TestReleaseUsesLabelsOnlyViaNoisySum(t *testing.T) {
	one, two := extremeFeatures(1), extremeFeatures(2)
	file := func(seed uint64, months ...Month) []byte {
		random := rand.New(rand.NewPCG(seed, 1))
		return encoded(must(history(months...).Release(func(_, _ int64) (int64, error) {
			return random.Int64N(20 * resolution), nil
		})))
	}
	want := file(1, reporting(one, 0, 5), reporting(two, 0, 0))
	for name, months := range map[string][]Month{
		"other accounts":  {reporting(one, 60, 104), reporting(two, 0, 0)},
		"the other month": {reporting(one, 0, 0), reporting(two, 0, 5)},
		"both months":     {reporting(one, 0, 20), reporting(two, 10, 40)},
		"other outcomes":  {reporting(one, 0, 6), labelled(two, "00000,cleared, hub,mule, closed,reported,")},
	} {
		if got := file(1, months...); !bytes.Equal(got, want) {
			t.Errorf("%s: the file is\n%swant\n%s", name, got, want)
		}
	}
	if bytes.Equal(file(2, reporting(one, 0, 5), reporting(two, 0, 0)), want) {
		t.Error("the noisy sum does not matter")
	}
}

// Even with extreme noise, Release must produce a file that other banks accept.
func TestReleaseWithVastNoise(t *testing.T) {
	for _, noise := range []int64{-1000 * sensitivity, 1000 * sensitivity} {
		x := must(pastHistory().Release(func(sum, _ int64) (int64, error) { return sum + noise, nil }))
		if _, err := ParseExperience(ledger.File{Data: encoded(x)}); err != nil {
			t.Errorf("noise %d: %v", noise, err)
		}
	}
}

func TestReleaseNeedsReports(t *testing.T) {
	if _, err := history(reporting(laterMonth(), 0, MinReported-1)).Release(nil); !errors.Is(err, ErrTooFew) {
		t.Error(err)
	}
}

func TestDigest(t *testing.T) {
	const accounts = "id,risk_score\n1,0\n2,0\n3,0\n12,0\n23,0\n"
	f := read(accounts, columns+"\n")
	digest := func(rows ...string) string {
		var months []Month
		for _, labels := range rows {
			months = append(months, labelled(f, labels))
		}
		return history(months...).Digest()
	}
	want := digest("1,reported, 23,reported,")
	for _, c := range []struct {
		months []string
		same   bool
	}{
		{[]string{"23,reported, 1,reported,"}, true},
		{[]string{"23,reported,", "1,reported,"}, true},
		{[]string{"1,reported, 2,mule, 3,cleared, 23,reported,"}, true},
		{[]string{"1,reported, 23,reported, closed,reported,"}, false},
		{[]string{"1,reported,"}, false},
		{[]string{"1,reported, 2,reported, 23,reported,"}, false},
		{[]string{"12,reported, 3,reported,"}, false},
		{[]string{"1,reported, 23,reported,", "1,cleared,"}, false},
	} {
		if same := digest(c.months...) == want; same != c.same {
			t.Errorf("%q: the same digest: %v", c.months, same)
		}
	}
	timed := read(accounts, columns+",day\n1,a,x,b,5,0\n1,a,x,b,5,9\n")
	if history(labelled(timed, "1,reported, 23,reported,")).Digest() == want {
		t.Error("other features have the same digest")
	}
}

// precision returns m's average precision at finding the mules in laterMonth.
func precision(m *Model) float64 {
	return judge(must(m.Score(laterMonth(), nil)).Scores, markFirst(mules, size)).AveragePrecision
}

func TestConsultHelps(t *testing.T) {
	long.NoRace(t)
	few := history(reporting(pastHistory().months[0].Features, mules-3, mules+2)) // three mules and two false reports
	alone := must(few.train(t.Context(), judged))
	advised := must(few.Consult(alone, peerExperience()))
	if len(advised.Experience) != 2 || !advised.Checked || !(precision(advised) > precision(alone)+0.05) {
		t.Errorf("few reports: %v alone, and %v with %d files, checked: %v",
			precision(alone), precision(advised), len(advised.Experience), advised.Checked)
	}
	if alone.Experience != nil || alone.Checked {
		t.Error("the model that was given has changed")
	}
	if again := must(few.Consult(advised, nil)); precision(again) != precision(alone) {
		t.Error("earlier files are not replaced")
	}
	none := must(history(Month{Features: laterMonth()}).Consult(nil, peerExperience()))
	if none.Reported != 0 || none.Checked || !(precision(none) > 0.6) {
		t.Errorf("no reports: %v, from %d reports, checked: %v", precision(none), none.Reported, none.Checked)
	}
}

// modifiedExperience returns a copy of bank b's experience file with change applied.
func modifiedExperience(change func(x *Experience)) *Experience {
	x := *peerExperience()[0]
	x.Weights, x.Features = slices.Clone(x.Weights), slices.Clone(x.Features)
	change(&x)
	return &x
}

func TestConsultFiltersFiles(t *testing.T) {
	long.NoRace(t)
	b, c := peerExperience()[0], peerExperience()[1]
	inverted := modifiedExperience(func(x *Experience) { floats.Scale(-1, x.Weights) })
	own := modifiedExperience(func(x *Experience) { x.Bank = "a" })
	unlabelled := history(Month{Features: laterMonth()})
	for name, c := range map[string]struct {
		history *History
		files   []*Experience
		used    string
	}{
		"inverted":            {pastHistory(), []*Experience{inverted, c}, "c"},
		"only inverted":       {pastHistory(), []*Experience{inverted}, ""},
		"own":                 {pastHistory(), []*Experience{own, b, own}, "b"},
		"nothing to check on": {unlabelled, []*Experience{inverted}, "b"},
	} {
		m := must(c.history.Consult(pastModel(), c.files))
		used := ""
		for _, x := range m.Experience {
			used += x.Bank
		}
		if used != c.used || m.Checked != (c.history == pastHistory()) {
			t.Errorf("%s: the files of %q are used, checked: %v", name, used, m.Checked)
		}
	}
	if _, err := unlabelled.Consult(nil, []*Experience{own}); !errors.Is(err, ErrTooFew) {
		t.Errorf("only the own file, and no model: %v", err)
	}
}

func TestConsultRefuses(t *testing.T) {
	for name, files := range map[string][]*Experience{
		"two of one bank": {peerExperience()[0], peerExperience()[1], modifiedExperience(func(x *Experience) { x.Reports++ })},
		"another time":    {modifiedExperience(func(x *Experience) { x.Time = "period" })},
		"another feature": {modifiedExperience(func(x *Experience) { x.Features[3] = "age" })},
		"another order":   {modifiedExperience(func(x *Experience) { slices.Reverse(x.Features) })},
		"fewer features":  {modifiedExperience(func(x *Experience) { x.Features, x.Weights = x.Features[1:], x.Weights[2:] })},
	} {
		for _, m := range []*Model{pastModel(), nil} {
			if _, err := pastHistory().Consult(m, files); err == nil {
				t.Errorf("%s: no error", name)
			}
		}
	}
}

// An experience file that shifts all log-odds equally preserves the ranking. It must not push all
// scores to 0 or 1.
func TestShiftedFileIsLevelled(t *testing.T) {
	for _, bias := range []float64{-9, 9} {
		shifted := modifiedExperience(func(x *Experience) { x.Weights[len(x.Weights)-1] = bias })
		m := must(history(Month{Features: laterMonth()}).Consult(nil, []*Experience{shifted}))
		scores := slices.Sorted(slices.Values(must(m.Score(laterMonth(), nil)).Scores))
		if high := scores[size*98/100]; !(high >= 0.01 && high <= 0.4 && precision(m) > 0.6) {
			t.Errorf("bias %v: the 98th percentile is %v, the average precision %v", bias, high, precision(m))
		}
		if shifted.Weights[len(shifted.Weights)-1] != bias {
			t.Error("the file that was given has changed")
		}
	}
}

// Claiming more than maxWeight reports gives a bank no extra influence.
func TestClaimedReportsAreCapped(t *testing.T) {
	scores := func(reports int) *Result {
		inflated := modifiedExperience(func(x *Experience) { x.Reports = reports })
		files := []*Experience{must(ParseExperience(ledger.File{Data: encoded(inflated)})), peerExperience()[1]}
		return must(must(history(Month{Features: laterMonth()}).Consult(nil, files)).Score(laterMonth(), nil))
	}
	if capped := scores(maxWeight); !reflect.DeepEqual(scores(math.MaxInt), capped) {
		t.Error("the claim counts")
	} else if reflect.DeepEqual(scores(maxWeight/2), capped) {
		t.Error("reports below the limit do not count")
	}
}
