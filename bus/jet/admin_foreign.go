package jet

import (
	"context"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"
)

// recordTokens is a substring of the subject patterns of heads and parts streams.
const recordTokens = "risk.*.*.*."

// isForeign reports whether a stream belongs to another application. A name such as RISK does not
// prove that the stream is part of a log, so isForeign examines its subjects and sources.
func isForeign(c jetstream.StreamConfig) bool {
	// If a stream has no subjects or sources, the server uses the stream's name as its subject,
	// even if it once had sources. Identify such a stream by its other settings.
	if slices.Equal(c.Subjects, []string{c.Name}) {
		return c.Duplicates != duplicateWindow || !c.DenyDelete || !c.DenyPurge
	}
	if len(c.Subjects) > 0 {
		takesRecords := func(subject string) bool { return strings.Contains(subject, recordTokens) }
		return !isRestoring(c) && !slices.ContainsFunc(c.Subjects, takesRecords)
	}
	log := logOf(c.Name)
	return c.Mirror != nil || slices.ContainsFunc(c.Sources, func(source *jetstream.StreamSource) bool {
		rest, ok := strings.CutPrefix(source.Name, log)
		return !ok || !isMemberSuffix(rest)
	})
}

func errForeign(stream string) error {
	return problem("the stream "+stream+" belongs to another application and was not changed",
		"give the log another name (riskprop invite --log, or log in every party's configuration)")
}

// checkNames returns an error if any of streams belongs to another application. It ignores lookup
// failures, which the caller will encounter when it uses the stream.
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

// streamNames returns the names of the streams that Prepare creates.
func (c LogConfig) streamNames() []string {
	names := []string{c.Name}
	for _, member := range c.Members {
		names = append(names, HeadsStream(c.Name, member), PartsStream(c.Name, member))
	}
	return names
}
