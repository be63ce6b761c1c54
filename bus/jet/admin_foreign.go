package jet

import (
	"context"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"
)

// recordTokens is part of the subjects of every stream that takes records.
const recordTokens = "risk.*.*.*."

// isForeign reports whether a stream is another application's. A name such as RISK does not prove
// that a stream belongs to a log, so this goes by where it gets its messages from.
func isForeign(c jetstream.StreamConfig) bool {
	if slices.Equal(c.Subjects, []string{c.Name}) { // the server's default, also once all sources are removed
		return c.Duplicates != duplicateWindow || !c.DenyDelete || !c.DenyPurge
	}
	if len(c.Subjects) > 0 {
		takesRecords := func(subject string) bool { return strings.Contains(subject, recordTokens) }
		return !isParked(c) && !slices.ContainsFunc(c.Subjects, takesRecords)
	}
	log := logOf(c.Name)
	return c.Mirror != nil || slices.ContainsFunc(c.Sources, func(source *jetstream.StreamSource) bool {
		rest, ok := strings.CutPrefix(source.Name, log)
		return !ok || !ofMember(rest)
	})
}

func errForeign(stream string) error {
	return problem("the stream "+stream+" belongs to another application and was not changed",
		"give the log another name (riskprop invite --log, or log in every party's configuration)")
}

// checkNames fails if another application has one of some streams. It ignores other failures, which
// the caller meets again when it works on that stream.
func (o *operator) checkNames(ctx context.Context, streams ...string) error {
	for _, name := range streams {
		var foreign bool
		_ = o.once(ctx, func(ctx context.Context) error {
			s, err := o.js.Stream(ctx, name)
			foreign = err == nil && isForeign(s.CachedInfo().Config)
			return err
		}, o.api("STREAM.INFO."+name))
		if foreign {
			return errForeign(name)
		}
	}
	return nil
}

// streamNames returns the names of the streams that Prepare makes.
func (c LogConfig) streamNames() []string {
	names := []string{c.Name}
	for _, member := range c.Members {
		names = append(names, HeadsStream(c.Name, member), PartsStream(c.Name, member))
	}
	return names
}
