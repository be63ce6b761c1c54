package audit

import (
	"context"
	"slices"
	"time"

	"riskprop/bus/jet"
	"riskprop/party/audit/internal/register"
	"riskprop/party/config"
)

// Losses checks the sessions recorded in the bank's local files against the logs. It returns a
// message for each missing session, differing transcript and unreadable local file. It skips the
// months in p.Forgotten, logs that the bank may not read, and logs already archived by [SaveHeads].
// log must be the open log named by p.Log.
func Losses(ctx context.Context, p *config.Party, known *config.Consortium, log *jet.Log) ([]string, error) {
	forgotten, err := p.Forgotten()
	if err != nil {
		return nil, err
	}
	marks, losses := register.ReadMarks(p, time.Now())
	marks = slices.DeleteFunc(marks, func(m register.Mark) bool {
		return forgotten.Has(m.Month()) || hasSavedHeads(p, m.Log)
	})
	if len(marks) == 0 {
		return losses, nil
	}
	own := liveSource(p, known, log, p.Log)
	logs := slices.DeleteFunc(register.ReadableLogs(p, time.Now()), func(l config.Log) bool {
		return l.Name == p.Log || hasSavedHeads(p, l.Name)
	})
	others, err := openLogs(ctx, p, own, logs)
	if err != nil {
		return nil, err
	}
	var sources []*register.Source
	for _, s := range append(others, own) {
		sources = append(sources, s.forRegister())
	}
	lost, err := register.Losses(ctx, known, sources, p.Name, marks)
	return append(losses, lost...), err
}
