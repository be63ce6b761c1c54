package jet

import (
	"context"
	"slices"
	"strings"

	"riskprop/bus"
)

// Rights holds a party's permissions as reported by the server. It lets callers check a permission
// without attempting a forbidden operation, which the server would log as a permission violation.
type Rights struct {
	log         *Log
	allow, deny []string // subject patterns for publishing; an empty allow list permits anything not denied
}

// Rights queries the server for this party's permissions.
func (l *Log) Rights(ctx context.Context) (Rights, error) {
	info, err := l.askServer(ctx)
	return l.rights(info), err
}

func (l *Log) rights(info serverInfo) Rights {
	publish := info.Data.Permissions.Publish
	return Rights{l, publish.Allow, publish.Deny}
}

// MayWrite reports whether the party may write the record with the given subject.
func (r Rights) MayWrite(subject string) bool {
	p, err := r.log.placeOf(subject)
	return err == nil && r.mayPublish(p.subject)
}

// MayRead reports whether the party may read the record with the given subject.
func (r Rights) MayRead(subject string) bool {
	p, err := r.log.placeOf(subject)
	return err == nil && r.mayPublish(r.log.directGet(p))
}

func (r Rights) mayPublish(subject string) bool {
	covers := func(pattern string) bool { return covers(pattern, subject) }
	return (len(r.allow) == 0 || slices.ContainsFunc(r.allow, covers)) && !slices.ContainsFunc(r.deny, covers)
}

// covers reports whether a subject matches a pattern, which may have the wildcards * and >.
func covers(pattern, subject string) bool {
	start, rest := strings.CutSuffix(pattern, ">")
	if !rest {
		return bus.Match(pattern, subject)
	}
	tokens := strings.SplitAfter(subject, ".")
	n := strings.Count(start, ".")
	return len(tokens) > n && bus.Match(start, strings.Join(tokens[:n], ""))
}
