package audit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus"
	"riskprop/bus/archive"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
)

// collect surveys the live logs, then the exports, then the saved heads.
func (b *builder) collect(ctx context.Context) error {
	paths, err := b.findFiles()
	if err != nil {
		return err
	}
	logs, err := b.liveLogs(ctx)
	if err != nil {
		return err
	}
	if logs == nil && paths == nil {
		return errors.New("no log of the invitation answers: " +
			"ask the operator whether the servers are running, and to run riskprop log create")
	}
	for _, s := range logs {
		if err := b.addSource(ctx, s); err != nil {
			return err
		}
	}
	for _, path := range paths {
		b.Hooks.Notify(client.Activity, "reading %s", path)
		open := b.openExport
		if isHeads(path) {
			open = b.openHeads
		}
		s, err := open(ctx, path)
		if errors.Is(err, archive.ErrDamaged) || errors.Is(err, ErrRefuted) || errors.Is(err, evidence.ErrOther) {
			b.register.Deviations.addf("%v", err)
			b.Hooks.Notify(client.Warning, "%s failed verification, and is left out", path)
			continue
		}
		if err != nil {
			return err
		}
		if err := b.addSource(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

func (b *builder) addSource(ctx context.Context, s *source) error {
	b.register.Sources = append(b.register.Sources, s.name)
	if err := b.add(ctx, s); err != nil || s.saved == nil {
		return err
	}
	for _, r := range s.saved.Replays {
		if !slices.ContainsFunc(b.entries, func(e *entry) bool { return e.source == s && e.Name == r.Name }) {
			b.register.Deviations.addf("%s records the session %.64q, and lacks its heads", s.name, r.Session)
		}
	}
	return nil
}

// liveLogs returns the logs that answer, once it has checked that they deliver all heads.
func (b *builder) liveLogs(ctx context.Context) (sources []*source, err error) {
	if b.client == nil {
		return b.sources.list, nil
	}
	p := b.client.Config
	logs := readableLogs(p, b.now())
	b.readable = []string{p.Log}
	sources = b.sources.list
	if len(p.Logs(b.now())) > 1 || logs != nil && b.Evidence != nil {
		b.readable = nil
		sources, err = openLogs(ctx, p, b.sources.list[0], logs)
		if err != nil {
			return nil, err
		}
	}
	for _, log := range logs {
		b.readable = append(b.readable, log.Name)
	}
	for _, s := range sources {
		b.client.Consortium = s.consortium
		if err := b.client.CheckLag(ctx, s.live, b.IgnoreLag, client.AnySession); err != nil {
			return nil, fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return sources, nil
}

func isHeads(path string) bool { return strings.EqualFold(filepath.Ext(path), headsSuffix) }

// findFiles returns the exports and then the saved heads, from the named folders and the party's own.
func (b *builder) findFiles() ([]string, error) {
	var exports, heads, skipped []string
	walk := func(folder string) error {
		root := folder + string(filepath.Separator) // which follows a symbolic link
		return filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil || d.IsDir():
			case strings.HasPrefix(d.Name(), "._"): // macOS keeps attributes under the file's own suffix
				skipped = append(skipped, path)
			case isHeads(path):
				heads = append(heads, path)
			case strings.EqualFold(filepath.Ext(path), ".rplog"):
				exports = append(exports, path)
			default:
				skipped = append(skipped, path)
			}
			return err
		})
	}
	for _, folder := range b.Evidence {
		if info, err := os.Stat(folder); err != nil || !info.IsDir() {
			return nil, fmt.Errorf("%q is no folder: name one with .rplog or .rpheads files under --evidence", folder)
		}
		before := len(exports) + len(heads)
		if err := walk(folder); err != nil {
			return nil, err
		}
		if len(exports)+len(heads) == before {
			return nil, fmt.Errorf("%s has no .rplog or .rpheads file: name another folder under --evidence", folder)
		}
	}
	if b.client != nil {
		err := walk(filepath.Dir(b.client.Config.HeadsFile(config.DefaultLog)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	if skipped != nil {
		b.register.Notes.addf("Not read, since they are no .rplog or .rpheads files: %s.", shorten(skipped))
	}
	return append(exports, heads...), nil
}

func (b *builder) openExport(ctx context.Context, path string) (*source, error) {
	s, err := openFile(ctx, path)
	if err != nil {
		return nil, err
	}
	b.closers = append(b.closers, func() { _ = s.log.(io.Closer).Close() }) // it was only read
	if err := s.trust(b.known, b.Consortium); err != nil {
		return nil, err
	}
	_, err = newSourceSet(s).describe(ctx, s, "") // checks the rosters
	return s, err
}

func (b *builder) openHeads(ctx context.Context, path string) (*source, error) {
	f, err := evidence.OpenHeads(path, func(bus.Record) error { return ctx.Err() })
	if err != nil {
		return nil, err
	}
	b.closers = append(b.closers, func() { _ = f.Records.Close() }) // it was only read
	return &source{name: path, logName: f.Log, consortium: b.known, known: b.known, log: f.Records,
		saved: &f.Summary}, nil
}

// replayerFor returns the replayer that takes its keys from a source.
func (b *builder) replayerFor(keys *source) *replayer {
	if b.replayers[keys] == nil {
		b.replayers[keys] = b.replayer.on(newSourceSet(keys))
	}
	return b.replayers[keys]
}

// keySource returns where a key generation can be replayed, preferably in a given source.
func (b *builder) keySource(key party.Session, preferred *source) *source {
	found := preferred
	for _, e := range b.entries {
		if !same(e.named, key) || e.source.saved != nil {
			continue
		}
		if e.source == preferred {
			return preferred
		}
		found = e.source
	}
	return found
}
