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
	"time"

	"riskprop/bus"
	"riskprop/bus/disk"
	"riskprop/bus/jet"
	"riskprop/party/audit/internal/heads"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/evidence"
	"riskprop/party/keygen"
	"riskprop/schema"
)

// SaveHeads writes the heads and manifests of log to p.Store().HeadsFile(name), with the results of
// replaying its sessions. log may be opened under any role. If a member's last head has not reached
// the stream that collects all members' heads, the error wraps [client.ErrLagging].
//
// An existing file that already contains all these records is left unchanged. If the file and the
// log have diverged, as after a restore, the old file is kept beside the new one as
// NAME.DIGEST.rpheads.
func SaveHeads(ctx context.Context, p *config.Party, log *jet.Log, name string, hooks client.Hooks) error {
	known, err := config.Load(p.Consortium, config.ParseConsortium)
	if err != nil {
		return err
	}
	for _, c := range known.All() {
		reader := client.Client{Hooks: hooks, Config: p, Consortium: c}
		lags, err := reader.Lags(ctx, log, membersOn(known, c, name))
		if err != nil {
			return err
		}
		if lags {
			return fmt.Errorf("the heads of %s were not saved, since %w: "+
				"ask the operator to run riskprop log watch and log check", name, client.ErrLagging)
		}
	}
	sources := newSourceSet(liveSource(p, known, log, name))
	return saveHeads(ctx, newReplayer(sources, hooks, Trace{}), p.Store().HeadsFile(name), name)
}

// membersOn returns the members of c that have streams on the named log.
func membersOn(known, c *config.Consortium, name string) []string {
	members := c.Roster().Names()
	if known.Invitation == nil {
		return members
	}
	for _, log := range known.Invitation.Logs(time.Now()) {
		if log.Name == name {
			return slices.DeleteFunc(members, func(member string) bool { return !slices.Contains(log.Members, member) })
		}
	}
	return members
}

// saveHeads writes the heads of replayer's log to path.
func saveHeads(ctx context.Context, replayer *replayer, path, name string) error {
	log := replayer.sources.first()
	if err := log.snapshot(ctx); err != nil { // keeps the replays consistent with the saved heads
		return err
	}
	records, err := headsAndManifests(ctx, log.log)
	if err != nil {
		return err
	}
	saved := make(map[string]schema.Ref)
	old, err := evidence.OpenHeads(path, func(r bus.Record) error {
		saved[r.Subject] = schema.NewRef("", r.Data)
		return nil
	})
	if err == nil {
		err = old.Records.Close()
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w (move the file aside to save the heads again)", err)
	}
	added := slices.DeleteFunc(slices.Clone(records), func(r bus.Record) bool {
		return saved[r.Subject] == schema.NewRef("", r.Data)
	})
	var reusable []evidence.Replay
	switch {
	case old == nil:
	case len(added) == 0:
		return disk.SyncFolder(filepath.Dir(path)) // an earlier invocation may have crashed between rename and sync
	case len(records)-len(added) == len(saved):
		reusable = slices.DeleteFunc(old.Replays, func(r evidence.Replay) bool { return isOutdated(r, added) })
	default:
		if err := keepCopy(path, old.Digest, replayer.hooks); err != nil {
			return err
		}
	}
	summary := evidence.Summary{Software: config.Build(), Saver: log.reader, Log: name}
	summary.Replays, err = replayer.replayAll(ctx, log, reusable)
	if err != nil {
		return err
	}
	return replaceHeads(path, summary, records)
}

func isOutdated(replay evidence.Replay, added []bus.Record) bool {
	return replay.Status == heads.StatusUnverified || slices.ContainsFunc(added, func(r bus.Record) bool {
		return strings.HasPrefix(r.Subject, schema.Prefix(replay.Session, replay.Protocol))
	})
}

// headsAndManifests returns the heads in log, with each first-round head preceded by its manifest.
// It does not verify signatures, so that an earlier consortium's sessions are included.
func headsAndManifests(ctx context.Context, log bus.Log) (records []bus.Record, err error) {
	err = bus.ReadAll(ctx, log, 0, bus.Heads, func(r bus.Record) error {
		slot, invalid := schema.ParseSubject(r.Subject)
		head, _ := schema.DecodeHead(r.Data) // a malformed head is treated as listing no parts
		if invalid == nil && slot.Round == 0 && slot.Page == 0 && len(head.Parts) > 0 {
			slot.Part = 0
			data, err := log.Get(ctx, slot.Subject())
			if err != nil && !errors.Is(err, bus.ErrNone) {
				return err
			}
			if isManifest(slot.Proto, data) {
				records = append(records, bus.Record{Subject: slot.Subject(), Data: data})
			}
		}
		records = append(records, r)
		return nil
	})
	return records, err
}

func isManifest(proto string, part []byte) bool {
	body, err := schema.Decode[schema.PartBody](part, schema.MaxHead)
	switch {
	case err != nil:
	case proto == schema.Keygen:
		_, err = keygen.ReadManifest(body.Data)
	default:
		_, err = schema.Decode[schema.Announcement](body.Data, schema.MaxHead)
	}
	return err == nil
}

// replayAll returns a replay summary for each session that satisfies [heads.Chain.IsJoint], taking
// it from reusable where possible. The register derives the status of other sessions from their
// heads.
func (r *replayer) replayAll(ctx context.Context, log *source, reusable []evidence.Replay) ([]evidence.Replay, error) {
	sessions, _, err := heads.Sessions(ctx, log.log, log.known, time.Time{})
	if err != nil {
		return nil, err
	}
	var replays []evidence.Replay
	for _, named := range sessions {
		if replay, found := heads.FindReplay(reusable, named); found {
			replays = append(replays, replay)
			continue
		}
		chain, err := heads.ReadChain(ctx, log.log, named)
		if err != nil {
			return nil, err
		}
		if !chain.IsJoint() {
			continue
		}
		r.hooks.Notify(client.Activity, "replaying %s", named.ID)
		s, err := r.outcome(ctx, log, named)
		if err != nil {
			return nil, err
		}
		replays = append(replays, s.summary())
	}
	return replays, nil
}

// keepCopy backs up a heads file containing records that the log has lost.
func keepCopy(path, digest string, hooks client.Hooks) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close() // read-only, so a close error loses no data
	name := fmt.Sprintf("%s.%.12s%s", strings.TrimSuffix(filepath.Base(path), store.HeadsExt), digest, store.HeadsExt)
	hooks.Notify(client.Warning, "the log has lost records that %s has: keeping them beside it in %s", path, name)
	text := func(w io.Writer) error {
		_, err := io.Copy(w, file)
		return err
	}
	return disk.Output{Dir: filepath.Dir(path), Private: true}.Write(disk.File{Path: name, Text: text})
}

func replaceHeads(path string, summary evidence.Summary, records []bus.Record) error {
	folder := filepath.Dir(path)
	if err := disk.Sweep(folder); err != nil {
		return err
	}
	stage, remove, err := disk.Stage(folder)
	if err != nil {
		return err
	}
	defer remove()
	staged := filepath.Join(stage, "heads")
	if err := evidence.WriteHeads(staged, summary, records); err != nil {
		return err
	}
	if err := os.Rename(staged, path); err != nil {
		return err
	}
	return disk.SyncFolder(folder)
}
