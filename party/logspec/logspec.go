// Package logspec computes the desired state of the operator's logs, for the commands that create
// and check them, and for the audit's register.
package logspec

import (
	"slices"
	"time"

	"riskprop/bus/jet"
	"riskprop/party/config"
)

// firstQuota is the default per-member storage quota of a new log, in bytes.
const firstQuota = 1e9

// EnlargeCommon is the remedy for a common stream that is nearly full.
const EnlargeCommon = "have the account's disk_max_stream_bytes raised and run riskprop log create --quota, " +
	"or start a new log"

// RestoreSkipped is the remedy for logs in the state Skipped.
const RestoreSkipped = "if a month ran on one of them, run riskprop log restore; " +
	"if one is still to run, create its log as in docs/operations.md#past-months"

// Describe returns the desired log configuration for c, including former members that still need
// access.
func Describe(p *config.Party, c *config.Consortium) jet.LogConfig {
	log := jet.LogConfig{Name: p.Log, Members: c.Roster().Names()}
	for _, leaver := range c.Invitation.Leavers(time.Now()) {
		log.Members = append(log.Members, leaver.Name)
	}
	slices.Sort(log.Members)
	if c.Auditor != nil {
		log.Auditors = []string{c.Auditor.Name}
	}
	return log
}

// Quota returns the largest member quota on log, or 0 for unlimited. For a stream that has been
// shrunk, it uses the original quota. known is false if states includes no stream for a member's
// parts.
func Quota(log string, states []jet.StreamState) (quota int64, known bool) {
	for _, s := range states {
		if s.Name == jet.PartsStream(log, s.Member) {
			quota = max(quota, s.Quota, s.FormerQuota)
			known = true
		}
	}
	return quota, known
}
