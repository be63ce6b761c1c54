package partytest

import (
	_ "embed" // for embedding seeds.csv
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Twins runs two copies of every member, interleaved in a random order derived from seed. It
// returns an error if any result differs from the reference, or if the log differs other than in
// its votes and the order of its records.
func (ref *Reference) Twins(seed uint64) error { return ref.schedule(seed, 2, 0) }

// Schedule runs the session in a random order derived from seed, with delays, slow parties and up
// to three crashes. It returns an error if the results or the log differ from the reference,
// ignoring votes and the order of records.
func (ref *Reference) Schedule(seed uint64) error { return ref.schedule(seed, 1, 3) }

func (ref *Reference) schedule(seed uint64, copies, crashes int) error {
	log, random := ref.session.newLog(), &random{seed}
	readers, err := ref.session.readers(log, copies)
	if err != nil {
		return err
	}
	fault := func(Step) error {
		if crashes == 0 || random.below(50) > 0 {
			return nil
		}
		crashes--
		return errCrash
	}
	for _, r := range readers {
		r.Fault = fault
	}
	err = shuffle(random, readers, func(i int) (*Reader, error) {
		r, err := ref.session.reader(log, ref.session.member(i, copies))
		if err == nil {
			r.Fault, r.visible = fault, 0
		}
		return r, err
	})
	if err != nil {
		return err
	}
	errs := []error{ref.checkLog(log, false)}
	for i, r := range readers {
		errs = append(errs, ref.checkResult(ref.session.member(i, copies), r.Machine))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("seed %d: %w", seed, err)
	}
	return nil
}

// member returns the roster index of the member that reader i runs, or -1 if the reader is the
// auditor. The copies argument is the number of readers per member.
func (s Session) member(i, copies int) int {
	if i == copies*s.Roster.Len() {
		return -1
	}
	return i % s.Roster.Len()
}

// Try calls run with each regression seed for the named rule, and then with each seed in fresh. The
// cases argument holds the regression seed file; see [Cases]. If a seed fails, the error explains
// how to add it to that file.
func Try(cases []byte, rule string, fresh []uint64, run func(seed uint64) error) error {
	kept, err := Cases(cases, rule)
	if err != nil {
		return fmt.Errorf("file of cases: %w", err)
	}
	for _, seed := range append(kept, fresh...) {
		if err := run(seed); err != nil {
			return fmt.Errorf("%w\nto keep this case add the line \"%s,%d,<what was wrong>\" to party/partytest/seeds.csv",
				err, rule, seed)
		}
	}
	return nil
}

// casesHeader is the header line of a regression seed file.
const casesHeader = "rule,seed,reason"

// Cases returns the regression seeds that file lists for rule. A seed that exposes a bug is added
// to the file so that later tests retry it. The file is CSV with the header "rule,seed,reason". A
// missing header or malformed line is reported with its line number. It is also an error if rule
// has no seeds.
func Cases(file []byte, rule string) ([]uint64, error) {
	lines := strings.Split(strings.TrimSuffix(string(file), "\n"), "\n")
	if lines[0] != casesHeader {
		return nil, fmt.Errorf("line 1: %q is not the header line %q", lines[0], casesHeader)
	}
	var seeds []uint64
	for i, line := range lines[1:] {
		fields := strings.SplitN(line, ",", 3)
		if len(fields) != 3 || strings.TrimSpace(fields[2]) == "" {
			return nil, fmt.Errorf("line %d: %q is not of the form %s", i+2, line, casesHeader)
		}
		seed, err := strconv.ParseUint(fields[1], 10, 64)
		if err != nil {
			return nil, fmt.Errorf("line %d: seed: %w", i+2, err)
		}
		if fields[0] == rule {
			seeds = append(seeds, seed)
		}
	}
	if len(seeds) == 0 {
		return nil, fmt.Errorf("no case of the rule %q", rule)
	}
	return seeds, nil
}

// regressionSeeds holds this module's saved seeds, in the format read by [Cases].
//
//go:embed seeds.csv
var regressionSeeds []byte

// TryKept calls [Try] with the regression seeds in seeds.csv and with new seeds obtained by calling
// draw. The number of new seeds is count divided by [Stride].
func TryKept(rule string, count int, draw func() uint64, run func(seed uint64) error) error {
	fresh := make([]uint64, count/Stride)
	for i := range fresh {
		fresh[i] = draw()
	}
	return Try(regressionSeeds, rule, fresh, run)
}
