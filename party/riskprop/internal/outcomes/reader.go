package outcomes

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/mangled"
	"riskprop/party/ledger"
	"riskprop/party/riskprop/internal/notify"
)

// Reader tracks changes to a bank's labels during one invocation. Read is safe for concurrent use.
type Reader struct {
	Program string // optional path of the riskprop binary that converts xlsx and Parquet labels

	config    *config.Party
	month     store.Month
	notifier  *notify.Notifier
	watch     func(State)
	kept      keptFile
	everyLine bool // also read lines with a negative label, such as 0; see ledger.JournalFormat

	mu     sync.Mutex
	inputs string // fingerprint of the input files at the last Read, to detect changes
	last   *Snapshot
}

// NewReader returns a Reader for an invocation that processes month. If watch is non-nil, Read
// calls it the first time and whenever the labels have changed. If dryRun is set, the saved copy of
// the outcomes is not updated.
func NewReader(c *config.Party, month store.Month, dryRun bool, n *notify.Notifier, watch func(State)) *Reader {
	return &Reader{config: c, month: month, notifier: n, watch: watch,
		kept: keptFile{path: c.Store().OutcomesFile(), hooks: n.Hooks, dryRun: dryRun}}
}

// Last returns the result of the latest Read, or nil.
func (r *Reader) Last() *Snapshot {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.last
}

// Read returns the current outcomes. If they have changed, it updates the saved copy and warns
// about any problems.
func (r *Reader) Read() *Snapshot {
	r.mu.Lock()
	defer r.mu.Unlock()
	source := config.LabelSource{Path: r.config.Monthly.Labels, TrainOn: r.config.Monthly.TrainOn, Monthly: true,
		EveryLine: r.everyLine, Program: r.Program, Saved: r.kept.path}
	formatFile := filepath.Join(filepath.Dir(source.Path), store.LabelFormatFile)
	if r.last != nil && fileDigest(source.Path)+fileDigest(formatFile)+r.kept.stamp() == r.inputs {
		return r.last // unchanged; avoid loading the labels into memory again
	}
	labels, format, err := source.Read()
	inputs := store.Digest(labels.Data)
	if format.Data != nil {
		inputs += store.Digest(format.Data)
	}
	if err != nil {
		inputs += err.Error()
	}
	if inputs+r.kept.stamp() == r.inputs {
		return r.last
	}
	missing := errors.Is(err, fs.ErrNotExist) && labels.Data == nil
	var journal *ledger.Journal
	if err == nil {
		journal, err = source.Parse(labels, format)
	}
	forgotten, _ := r.config.Forgotten() // the monthly run reports this error
	doubtful := err != nil || journal.Err() != nil || journal.DateErr() != nil
	kept, events := r.kept.read(func(head store.OutcomesHeader) bool {
		return doubtful || (!journal.HasDates && !head.Undated) || head.Without != digestOf(forgotten)
	})
	hadDates := slices.ContainsFunc(events, ledger.Event.Dated)
	if err == nil && hadDates && !journal.HasDates && journal.Events != nil {
		err = fmt.Errorf("%s has lost its column date: restore it, or name it in %s", source.Path, format.Name)
	}
	if missing {
		err = fmt.Errorf("%w: restore the labels, or begin a file with the line id,label,date", err)
	}
	if err != nil {
		journal = &ledger.Journal{Name: source.Path, Format: ledger.JournalFormat{OutcomesOnly: true}}
		journal.BadLines.Add(err)
	}
	if kept.Version == 0 && journal.Err() == nil {
		kept.Peak = r.peakBeforeUpgrade()
	}
	kept.Peak -= forgottenReports(events, forgotten)
	next := newSnapshot(journal, events, kept.Peak, forgotten)
	for _, warning := range describeWithdrawn(journal, r.kept.withdrawnBy(next), r.notifier.Detailed) {
		r.notifier.Notify(client.Warning, "%s", warning)
	}
	if peak := max(kept.Peak, next.listed); peak > 0 || len(journal.Events) > 0 || store.Exists(r.kept.path) {
		if err := r.kept.write(journal.Events, peak, forgotten); err != nil {
			r.notifier.Notify(client.Warning, "cannot save a copy of the outcomes: %v", err)
		}
	}
	if r.last == nil || r.last.Digest != next.Digest {
		r.notifyChange(next)
	}
	r.inputs = inputs + r.kept.stamp()
	r.last = next
	return next
}

// fileDigest returns the [store.Digest] of a file's content, or "" if the file cannot be opened, is
// too large or is not regular.
func fileDigest(path string) string {
	const limit = 1 << 29 // larger than any accepted labels file
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > limit {
		return ""
	}
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	hash := sha256.New()
	_, _ = io.Copy(hash, file) // a read error just causes a digest mismatch
	return fmt.Sprintf("%x", hash.Sum(nil))
}

// peakBeforeUpgrade estimates store.OutcomesHeader.Peak after an upgrade from release 0.3.0, which
// saved no copy of the outcomes. It returns the number of reports used to train the latest model,
// or 0 if that model is from a later release. Release 0.3.0 allowed one report per account, so the
// result is also a number of accounts.
func (r *Reader) peakBeforeUpgrade() (peak int) {
	for _, month := range slices.Insert(r.month.History(), 0, r.month) {
		record, _ := store.ReadRecord(r.config.Store().DataDir(month)) // errors surface when the month is used
		if record.Files != "" || peak > 0 {
			break
		}
		for _, reports := range record.Trained {
			peak += reports
		}
	}
	return peak
}

// AcceptFall makes the number of reported accounts in o the new baseline for detecting a drop.
func (r *Reader) AcceptFall(o *Snapshot) error {
	if err := r.kept.write(o.Journal.Events, o.listed, o.forgotten); err != nil {
		return err
	}
	r.mu.Lock()
	r.inputs = ""
	r.mu.Unlock()
	r.Read() // notifies r.watch that the alarm has cleared
	return nil
}

// notifyChange reports changed outcomes to r.watch and the notifier. Labels may contain free text
// about customers, so warnings give only locations and counts unless r.notifier.Detailed is set.
func (r *Reader) notifyChange(o *Snapshot) {
	if r.watch != nil {
		r.watch(o.State)
	}
	if r.notifier.Detailed && len(o.Journal.Events) > 0 && o.State.Unreadable == 0 {
		r.notifier.Notify(client.Info, "%s", o.summary)
	}
	r.notifier.WarnRedacted(r.month, o.Journal.Name, o.warnings)
	notices := o.notices
	if !r.notifier.Detailed && o.State.Unreadable > 0 {
		notices = []string{notices[0] + "; " + notify.SeeDetails(r.month)}
		for _, place := range o.State.Problems {
			notices = append(notices, "cannot read "+strings.TrimPrefix(place, "cannot read: "))
		}
		if o.Fall != nil {
			notices = append(notices, o.Fall.String())
		}
	}
	if errors.Is(o.Journal.Err(), mangled.Err) {
		notices = append(slices.Clip(notices), fmt.Sprintf("a spreadsheet has changed ids in %s, so their saved "+
			"outcomes stay in force: restore the ids as text, as listed in %s. Also check the id on each line that "+
			"was added since, which that file does not list", o.Journal.Name, r.kept.path))
	}
	source := config.LabelSource{Path: o.Journal.Name}
	for _, notice := range slices.Concat(notices, source.Ignored(filepath.Dir(source.Path))) {
		r.notifier.Notify(client.Warning, "%s", notice)
	}
}
