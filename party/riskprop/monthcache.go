package riskprop

import (
	"riskprop/party/cache"
)

// cacheOf returns the reader for a month's folder. A dry run adds no entry.
func (m *Month) cacheOf(dir string) cache.Reader {
	r := uncached(m.Hooks)
	r.Dir = cache.Dir(dir)
	r.Write = !m.DryRun
	r.Failed = func(err error) {
		if !m.warnedOfCache {
			m.Hooks.Notify(Warning, "the cache is not updated, which costs time and memory: %v", err)
		}
		m.warnedOfCache = true
	}
	return r
}
