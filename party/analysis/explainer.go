package analysis

import (
	"sync"

	"riskprop/party/parallel"
)

// explainer puts the scores of a Report into words: the facts, reasons and headlines of alerts, and
// the sections of [Report.Explain]. It does not modify the Report.
type explainer struct {
	*Report
	*factCache
}

func (r *Report) explainer() explainer { return explainer{r, r.factCache} }

// factCache caches the bank-wide data needed to explain alerts. Each function computes its value on
// first use and is safe for concurrent use.
type factCache struct {
	distributions func() map[string][]float64 // sorted sample of the accounts' values for each behaviour metric
	causes        func() (causeMap, error)    // contents of reasons.csv, by account id
	scaled        func() bool                 // whether "riskprop monthly" scaled the initial scores
	prepareFacts  func()                      // computes causes and distributions concurrently
}

func newFactCache(r *Result) *factCache {
	c := &factCache{
		distributions: sync.OnceValue(func() map[string][]float64 { return r.book().distributions() }),
		causes:        sync.OnceValues(r.readCauses),
		scaled:        sync.OnceValue(func() bool { return hasScaledScores(r.Folder) }),
	}
	c.prepareFacts = sync.OnceFunc(func() { parallel.Do(func() { c.causes() }, func() { c.distributions() }) })
	return c
}
