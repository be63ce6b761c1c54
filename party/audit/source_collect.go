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
	"riskprop/party/audit/internal/register"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/internal/evidence"
)

// collector opens and scans the logs and files from which a register is built.
type collector struct {
	known     *config.Consortium
	knownPath string
	hooks     client.Hooks

	register *Register // register being built; receives source names and problems with files
	survey   *register.Survey
	sources  map[*register.Source]*source
	files    []io.Closer
}

func (c *collector) close() {
	for _, file := range slices.Backward(c.files) {
		_ = file.Close() // read-only, so a close error loses no data
	}
}

// collect scans logs and then the files in paths. A file that fails verification is skipped and
// reported as a deviation.
func (c *collector) collect(ctx context.Context, logs []*source, paths []string) error {
	if logs == nil && paths == nil {
		return errors.New("none of the invitation's logs responds: ask the operator whether the servers are running, " +
			"and to run riskprop log create")
	}
	for _, s := range logs {
		if err := c.addSource(ctx, s, nil); err != nil {
			return err
		}
	}
	for _, path := range paths {
		c.hooks.Notify(client.Activity, "reading %s", path)
		s, saved, err := c.open(ctx, path)
		if errors.Is(err, archive.ErrDamaged) || errors.Is(err, ErrRefuted) || errors.Is(err, evidence.ErrOther) {
			c.register.Deviations.addf("%v", err)
			c.hooks.Notify(client.Warning, "%s failed verification and was skipped", path)
			continue
		}
		if err != nil {
			return err
		}
		if err := c.addSource(ctx, s, saved); err != nil {
			return err
		}
	}
	return nil
}

// addSource scans s. saved is the file's summary if s is a heads file, and nil otherwise.
func (c *collector) addSource(ctx context.Context, s *source, saved *evidence.Summary) error {
	if err := s.snapshot(ctx); err != nil {
		return err
	}
	surveyed := s.forRegister()
	surveyed.Saved = saved
	c.sources[surveyed] = s
	c.register.Sources = append(c.register.Sources, s.name)
	if err := c.survey.Add(ctx, surveyed); err != nil || saved == nil {
		return err
	}
	for _, r := range saved.Replays {
		if !c.survey.Has(surveyed, r.Name) {
			c.register.Deviations.addf("%s records the session %.64q, but its heads are missing", s.name, r.Session)
		}
	}
	return nil
}

func isHeads(path string) bool { return strings.EqualFold(filepath.Ext(path), store.HeadsExt) }

// findFiles searches folders and p's heads folder, and returns the exported files followed by the
// heads files. p is nil in an offline audit.
func (c *collector) findFiles(folders []string, p *config.Party) ([]string, error) {
	var exports, heads, skipped []string
	walk := func(folder string) error {
		root := folder + string(filepath.Separator) // the separator makes WalkDir follow a symlinked root
		return filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil || d.IsDir():
			case strings.HasPrefix(d.Name(), "._"): // macOS metadata file, which may also end in .rplog or .rpheads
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
	for _, folder := range folders {
		if info, err := os.Stat(folder); err != nil || !info.IsDir() {
			return nil, fmt.Errorf("%q is not a folder: --evidence needs a folder with .rplog or .rpheads files",
				folder)
		}
		before := len(exports) + len(heads)
		if err := walk(folder); err != nil {
			return nil, err
		}
		if len(exports)+len(heads) == before {
			return nil, fmt.Errorf("%s has no .rplog or .rpheads file: pass another folder with --evidence", folder)
		}
	}
	if p != nil {
		err := walk(filepath.Dir(p.Store().HeadsFile(config.DefaultLog)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	if skipped != nil {
		c.register.Notes.addf("Skipped (not .rplog or .rpheads files): %s.", human.Shorten(skipped))
	}
	return append(exports, heads...), nil
}

func (c *collector) openExport(ctx context.Context, path string) (*source, error) {
	s, err := openFile(ctx, path)
	if err != nil {
		return nil, err
	}
	c.files = append(c.files, s.log.(io.Closer))
	if err := s.trust(c.known, c.knownPath); err != nil {
		return nil, err
	}
	_, err = newSourceSet(s).describe(ctx, s, "") // checks the rosters
	return s, err
}

// open opens an exported file or a heads file. The summary is nil for an exported file.
func (c *collector) open(ctx context.Context, path string) (*source, *evidence.Summary, error) {
	if !isHeads(path) {
		s, err := c.openExport(ctx, path)
		return s, nil, err
	}
	f, err := evidence.OpenHeads(path, func(bus.Record) error { return ctx.Err() })
	if err != nil {
		return nil, nil, err
	}
	c.files = append(c.files, f.Records)
	return &source{name: path, logName: f.Log, consortium: c.known, known: c.known, log: f.Records}, &f.Summary, nil
}
