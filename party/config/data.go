package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"riskprop/party/dates"
	"riskprop/schema"
)

// DataDir returns the folder with the member's data for a propagation: Data, with the session's
// month for the word MONTH. That month is covers if it is one, such as 2026-11, and otherwise the
// one in the session's id. Both are signed, so an audit finds the folder that the party has read.
// If the month was repeated, that is FOLDER.SESSION, to which monthly has moved it.
func (p *Party) DataDir(m schema.PropagateManifest) (string, error) {
	parts := p.splitData()
	month := Month(m)
	if len(parts) > 1 && month == "" {
		return "", fmt.Errorf("data is %s, and the session %s has no month: "+
			"give its file a line such as covers: 2026-11, or name a folder without %s", p.Data, m.Session, monthly)
	}
	dir := strings.Join(parts, month)
	kept := filepath.Clean(dir) + "." + m.Session
	if len(parts) > 1 && schema.ValidateSession(m.Session) == nil && exists(kept) {
		return kept, nil
	}
	return dir, nil
}

// LatestDataDir is [Party.DataDir] without a session: it takes the latest month that has a folder.
func (p *Party) LatestDataDir() (string, error) {
	parts := p.splitData()
	if len(parts) == 1 {
		return p.Data, nil
	}
	parent, prefix := filepath.Split(parts[0])
	entries, err := os.ReadDir(filepath.Clean(parent))
	if err != nil {
		return "", fmt.Errorf("no month has a folder %s: %w", p.Data, err)
	}
	for _, entry := range slices.Backward(entries) {
		rest := strings.TrimPrefix(entry.Name(), prefix)
		month := rest[:min(len(rest), len(dates.MonthLayout))]
		if dir := strings.Join(parts, month); IsMonth(month) && exists(dir) {
			return dir, nil
		}
	}
	return "", fmt.Errorf("no month has a folder %s: make one, such as %s", p.Data, strings.Join(parts, "2026-11"))
}

// splitData splits Data at each MONTH that is a placeholder. A path that exists has none.
func (p *Party) splitData() []string {
	parts := strings.Split(p.Data, monthly)
	if p.literalMonths >= len(parts) || exists(p.Data) {
		return []string{p.Data}
	}
	n := p.literalMonths + 1
	return slices.Replace(parts, 0, n, strings.Join(parts[:n], monthly))
}

// Month returns the month of a propagation, or "" if it has none, or its id names several.
func Month(m schema.PropagateManifest) (month string) {
	if IsMonth(m.Covers) {
		return m.Covers
	}
	id := m.Session
	digitAt := func(i int) bool { return i >= 0 && i < len(id) && id[i] >= '0' && id[i] <= '9' }
	for from, to := 0, len(dates.MonthLayout); to <= len(id); from, to = from+1, to+1 {
		if !IsMonth(id[from:to]) || digitAt(from-1) || digitAt(to) {
			continue
		}
		if month != "" && month != id[from:to] {
			return ""
		}
		month = id[from:to]
	}
	return month
}

// IsMonth reports whether a text names a month, as 2026-11 does.
func IsMonth(text string) bool {
	_, err := time.Parse(dates.MonthLayout, text)
	return err == nil
}
