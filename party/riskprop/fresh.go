package riskprop

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"riskprop/party/analysis"
	"riskprop/party/config"
)

// checkFresh returns an error if the session is about a month, and the data are those of a session
// about another one. Then the files of this month have not arrived yet. A session that has begun goes
// on.
func (r *run) checkFresh(covers string) error {
	watermark, name := r.watermarkFile()
	if _, err := os.Stat(watermark.Path(name)); !config.IsMonth(covers) || !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	earlier, err := filepath.Glob(filepath.Join(r.Config.Scores, "*", analysis.RunFile))
	if err != nil {
		return nil // the folder's name is a pattern
	}
	// The digest depends on the protocol, and last month's run may have had the other one.
	rules := r.ledger.Rules
	digests := map[bool]string{rules.Reconcile: fmt.Sprintf("%x", r.ledger.Digest())}
	digest := func(reconcile bool) string {
		if rules.Reconcile = reconcile; digests[reconcile] == "" {
			digests[reconcile] = "unreadable"
			if l, err := r.loadLedger(rules); err == nil {
				digests[reconcile] = fmt.Sprintf("%x", l.Digest())
			}
		}
		return digests[reconcile]
	}
	for _, path := range earlier {
		var run analysis.Run
		text, err := os.ReadFile(path)
		if err != nil || json.Unmarshal(text, &run) != nil || run.Data.Digest != digest(run.Rules.Reconcile) {
			continue
		}
		if about := run.Parameters["covers"]; config.IsMonth(about) && about != covers {
			return fmt.Errorf("the data in %s are those of %s, which was about %s: put the files for %s there", r.dataName(), run.Session, about, covers)
		}
	}
	return nil
}
