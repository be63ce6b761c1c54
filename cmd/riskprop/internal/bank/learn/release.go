package learn

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sort"

	"github.com/google/differential-privacy/go/v3/noise"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/bank/learn"
	"riskprop/party/human"
)

// addNoise adds Gaussian noise to sum for differential privacy. The noise library is imported here
// rather than in party/bank/learn because it registers global flags, such as -v, that would clash
// with the flags of programs that import party/bank/learn.
func addNoise(sum, sensitivity int64) (int64, error) {
	return noise.Gaussian().AddNoiseInt64(sum, 1, sensitivity, learn.Epsilon, learn.Delta)
}

// epsilonSpent returns the total privacy loss ε of the given number of experience files, rounded up
// to a tenth. Together, n files disclose as much as one file with 1/n of the noise variance.
func epsilonSpent(files int) float64 {
	sigma := func(epsilon float64) float64 { return noise.SigmaForGaussian(1, 1, epsilon, learn.Delta) }
	joint := sigma(learn.Epsilon) / math.Sqrt(float64(files))
	const maxTenths = 7000 // limits the search to ε ≤ 700, which offers no privacy; exp(ε) overflows near 710
	tenths := 1 + sort.Search(maxTenths, func(i int) bool { return sigma(float64(i+1)/10) <= joint })
	return float64(tenths) / 10
}

// release describes the --save-experience file in the JSON output.
type release struct {
	File    string  `json:"file"`
	Reused  bool    `json:"reused"`
	Files   int     `json:"files"` // number of experience files generated so far
	Epsilon float64 `json:"epsilon_spent"`
	Delta   float64 `json:"delta"`
	Record  string  `json:"record"`
}

// release returns the bank's experience file, a noisy summary of its reported accounts, and a
// description of that file for the command's output.
//
// Generating new noise for the same accounts would spend more privacy budget. Each file is
// therefore saved under a digest of the reported accounts, and reused if the digest recurs. The
// copies are kept in the user's configuration folder, because data folders are copied and recreated
// each month.
func (j *job) release(bank string) (*release, *learn.Experience, error) {
	home, err := os.UserConfigDir()
	if err != nil {
		return nil, nil, fmt.Errorf("cannot locate the privacy budget record: %w", err)
	}
	x, err := j.history.Release(addNoise)
	if err != nil {
		return nil, nil, err
	}
	record := disk.Output{Dir: filepath.Join(home, "riskprop", "experience", bank), New: true, Private: true}
	name := j.history.Digest() + ".json"
	err = record.Write(disk.File{Path: name, Text: x.Encode})
	reused := errors.Is(err, fs.ErrExist)
	if reused { // use the saved file; the newly generated one is never disclosed
		x, err = load(record.Path(name), maxExperience, learn.ParseExperience)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("cannot update the privacy budget record: %w", err)
	}
	kept, err := fs.Glob(os.DirFS(record.Dir), "[^.]*") // count every file except temporary dotfiles
	return &release{j.SaveExperience, reused, len(kept), epsilonSpent(len(kept)), learn.Delta, record.Dir}, x, err
}

func (r *release) say(u *ui.UI) {
	how := "generated with fresh noise"
	if r.Reused {
		how = "identical to an earlier file, since the same accounts are reported " +
			"(see docs/learning.md for fresh noise)"
	}
	u.Say("Wrote %s, which may leave the bank: %s.", r.File, how)
	u.Answer("Privacy budget spent: ε = %v at δ = %v, for %s at ε = %d per file. "+
		"Keep the record in %s, and do not share it.",
		r.Epsilon, r.Delta, human.Count(r.Files, "file"), learn.Epsilon, r.Record)
}
