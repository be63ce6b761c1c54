package riskprop

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/internal/store"
	"riskprop/party/ledger"
)

// LabelState says how a bank's labels were understood. It names no account.
type LabelState struct {
	Reported int `json:"reported"` // accounts with a report
	Lost     int `json:"lost"`     // reported accounts that a sharp fall has taken, until it is accepted
	Unknown  int `json:"unknown"`  // lines with a word that has no meaning

	// Unreadable is the number of bad lines, or 1 for a file that cannot be read at all. Problems has
	// the file and line of the first 20.
	Unreadable int      `json:"unreadable"`
	Problems   []string `json:"problems,omitempty"`
}

// keptOutcomes is the file with the last outcomes that a bank could read.
type keptOutcomes struct {
	Version int            `json:"version"`
	Peak    int            `json:"peak"` // the most reported accounts since a fall was last accepted
	Events  []ledger.Event `json:"events"`
}

// outcomes are the labels with which monthly works. They never change.
type outcomes struct {
	journal *ledger.Journal
	state   LabelState
	toKeep  []ledger.Event // the journal's events, without those of forgotten months
	listed  int            // reported accounts in toKeep, without those that only the kept events have
	fall    string         // the alarm, if there is one
	notices []string       // for the report

	summary  string
	warnings []string

	digest        string // of all that a report shows
	reportsDigest string // of all that a model depends on
}

func (o *outcomes) labels(l *ledger.Ledger) ledger.Labels {
	labels := o.journal.Labels(l)
	_, doubts := o.journal.Doubts(l, labels, time.Now().Format(time.DateOnly))
	labels.Notices = slices.Concat(o.notices, labels.Notices, doubts)
	return labels
}

// labelReader follows a bank's labels. No fault of these files is an error, since it would hold up
// the other banks.
type labelReader struct {
	*Month
	month     store.Month
	everyLine bool // see ledger.JournalFormat

	mu     sync.Mutex
	inputs string // of last
	last   *outcomes
}

// keptVersion changes whenever a call replaces the kept outcomes.
func (r *labelReader) keptVersion() string {
	info, err := os.Stat(r.files().OutcomesFile())
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano())
}

// read returns the present outcomes, and tells the bank what is wrong with new ones.
func (r *labelReader) read() *outcomes {
	r.mu.Lock()
	defer r.mu.Unlock()
	source := config.LabelSource{Path: r.Config.Monthly.Labels, TrainOn: r.Config.Monthly.TrainOn, Monthly: true,
		EveryLine: r.everyLine}
	labels, format, err := source.Read()
	inputs := fmt.Sprint(digestOf(labels.Data), digestOf(format.Data), format.Data == nil, err)
	if inputs+r.keptVersion() == r.inputs {
		return r.last
	}
	kept := r.readKept()
	var journal *ledger.Journal
	if err == nil {
		journal, err = source.Parse(labels, format)
	}
	hadDates := slices.ContainsFunc(kept.Events, ledger.Event.Dated)
	if err == nil && hadDates && !journal.HasDates && journal.Events != nil {
		err = fmt.Errorf("%s has lost its column date: restore it, or name it in %s", source.Path, format.Name)
	}
	if errors.Is(err, fs.ErrNotExist) && labels.Data == nil {
		err = fmt.Errorf("%w: restore the labels, or begin a file with the line id,label,date", err)
	}
	if err != nil {
		journal = &ledger.Journal{Name: source.Path, Format: ledger.JournalFormat{OutcomesOnly: true}}
		journal.BadLines.Add(err)
	}
	storedPeak := kept.Peak
	if kept.Version == 0 && journal.Err() == nil {
		kept.Peak = r.formerPeak()
	}
	forgotten, _ := r.Config.Forgotten() // the month reports the error
	kept.Peak -= forgottenReports(kept.Events, forgotten)
	next := newOutcomes(journal, kept, forgotten)
	same := slices.EqualFunc(next.toKeep, kept.Events, func(a, b ledger.Event) bool { return withoutLine(a) == b })
	if peak := max(kept.Peak, next.listed); !same || peak != storedPeak {
		if err := r.keep(next.toKeep, peak); err != nil {
			r.Hooks.Notify(Warning, "no copy of the outcomes is kept: %v", err)
		}
	}
	if r.last == nil || r.last.digest != next.digest {
		r.tell(next)
	}
	r.inputs = inputs + r.keptVersion()
	r.last = next
	return next
}

// formerPeak returns the number of reports in the latest model, if release 0.3.0 has trained it.
// That release has kept no outcomes, and has had one report for an account.
func (r *labelReader) formerPeak() (peak int) {
	for _, month := range slices.Insert(r.month.Earlier(historyMonths), 0, r.month) {
		record, _ := store.ReadRecord(r.files().DataDir(month)) // an error shows when the month is needed
		if record.Files != "" || peak > 0 {
			break
		}
		for _, reports := range record.Trained {
			peak += reports
		}
	}
	return peak
}

func withoutLine(e ledger.Event) ledger.Event {
	e.Line = 0
	return e
}

func (r *labelReader) readKept() (kept keptOutcomes) {
	data, err := os.ReadFile(r.files().OutcomesFile())
	if errors.Is(err, fs.ErrNotExist) {
		return kept
	}
	if err == nil {
		err = json.Unmarshal(data, &kept)
	}
	if err != nil || kept.Version != 1 {
		r.Hooks.Notify(Warning, "%s cannot be read, so no earlier outcomes are known", r.files().OutcomesFile())
		return keptOutcomes{}
	}
	return kept
}

func (r *labelReader) keep(events []ledger.Event, peak int) error {
	if r.DryRun {
		return nil
	}
	data, _ := json.Marshal(keptOutcomes{1, peak, events}) // texts and numbers can be encoded
	return store.Write(r.files().OutcomesFile(), data)
}

// acceptFall makes the present number of reports the one with which later numbers are compared.
func (r *labelReader) acceptFall(o *outcomes) error {
	if err := r.keep(o.toKeep, o.listed); err != nil {
		return err
	}
	r.inputs = ""
	r.read() // for the metrics
	return nil
}

// A fall is sharp if it takes more than a quarter of the reported accounts, and at least minFall.
const (
	minFall    = 3
	fallPrefix = "the reported accounts in the labels fell"
)

func isFall(alarm string) bool { return strings.HasPrefix(alarm, fallPrefix) }

// newOutcomes completes a journal that has problems with the kept events. The lines of forgotten
// months count as long as they are there, but their removal is no fall.
func newOutcomes(j *ledger.Journal, kept keptOutcomes, forgotten config.Forgotten) *outcomes {
	o := &outcomes{journal: j}
	o.state.Unreadable = j.BadLines.Count + j.BadDates.Count
	labels := j.Labels(new(ledger.Ledger))
	o.listed = len(labels.Reports)
	if o.state.Unreadable > 0 {
		j.Events = restore(j.Events, kept.Events)
		labels = j.Labels(new(ledger.Ledger))
		o.listed = min(o.listed, len(labels.Reports))
		o.describeProblems()
	}
	for _, lines := range j.Unknown() {
		o.state.Unknown += lines
	}
	o.summary, o.warnings = labels.Summary, labels.Warnings
	reports := labels.Reports
	o.state.Reported = len(reports)
	old := forgottenReports(j.Events, forgotten)
	o.listed -= old
	o.toKeep = withoutForgotten(j.Events, forgotten)
	if lost := kept.Peak - (len(reports) - old); lost >= minFall && 4*lost > kept.Peak {
		o.state.Lost = lost
		o.fall = fmt.Sprintf("%s from %d to %d: lines are missing, or the word for a report has changed",
			fallPrefix, kept.Peak, kept.Peak-lost)
		o.notices = append(o.notices, o.fall+". If that is right, call riskprop monthly --accept")
	}
	status := make(map[string]string)
	for id := range reports {
		status[id] = labels.Outcomes[id]
	}
	o.reportsDigest = digestOf(fmt.Append(nil, reports, status))
	events, _ := json.Marshal(j.Events) // texts and numbers can be encoded
	o.digest = digestOf(fmt.Append(events, o.notices, labels.Notices))
	return o
}

// restore returns the kept events in their order, and then the new ones of a damaged file. So a bad
// line changes no outcome, and the other lines count at once.
func restore(events, kept []ledger.Event) []ledger.Event {
	key := func(e ledger.Event) ledger.Event {
		return ledger.Event{ID: ledger.NormalizeID(e.ID), Meaning: e.Meaning, Date: e.Date}
	}
	all := slices.Clone(kept)
	missing := make(map[ledger.Event][]int) // indices of the kept events that no line has matched yet
	for i, e := range kept {
		missing[key(e)] = append(missing[key(e)], i)
	}
	var added []ledger.Event
	for _, e := range events {
		if at := missing[key(e)]; len(at) > 0 {
			all[at[0]] = e
			missing[key(e)] = at[1:]
		} else {
			added = append(added, e)
		}
	}
	restored := make(map[ledger.Event]bool) // as their lines would read with a bad date
	for e, at := range missing {
		if len(at) > 0 {
			e.Date = ledger.BadDate
			restored[e] = true
		}
	}
	return append(all, slices.DeleteFunc(added, func(e ledger.Event) bool { return restored[key(e)] })...)
}

func (o *outcomes) describeProblems() {
	const listed, shown = 20, 5
	problems := slices.Concat(o.journal.BadLines.First, o.journal.BadDates.First)
	o.notices = append(o.notices, fmt.Sprintf("%s has %s. Its readable lines count, beside the outcomes that were "+
		"last read from it", o.journal.Name, human.Count(o.state.Unreadable, "problem")))
	for _, problem := range problems[:min(listed, len(problems))] {
		where := problem.Error()
		if value, ok := errors.AsType[*ledger.ValueError](problem); ok {
			where = value.Where
		}
		o.state.Problems = append(o.state.Problems, where)
	}
	o.notices = append(o.notices, repeatsLast(problems)[:min(shown, len(problems))]...)
}

// particulars are the values and numbers by which messages about one kind of problem differ.
var particulars = regexp.MustCompile(`".*"|\d+`)

// repeatsLast returns the message of the first problem of each kind, and then those of the others.
func repeatsLast(problems []error) []string {
	var first, repeats []string
	seen := make(map[string]bool)
	for _, problem := range problems {
		kind := particulars.ReplaceAllString(problem.Error(), "")
		if seen[kind] {
			repeats = append(repeats, problem.Error())
		} else {
			first = append(first, problem.Error())
		}
		seen[kind] = true
	}
	return append(first, repeats...)
}

// tell reports on new outcomes. A word may be free text, so a log gets only places and numbers.
func (r *labelReader) tell(o *outcomes) {
	if r.WatchLabels != nil {
		r.WatchLabels(o.state)
	}
	if r.Detailed && len(o.journal.Events) > 0 && o.state.Unreadable == 0 {
		r.Hooks.Notify(Info, "%s", o.summary)
	}
	r.warn(o.journal.Name, o.warnings)
	notices := o.notices
	if !r.Detailed && o.state.Unreadable > 0 {
		notices = slices.Concat(notices[:1], o.state.Problems)
		if o.fall != "" {
			notices = append(notices, o.fall)
		}
	}
	for _, notice := range notices {
		r.Hooks.Notify(Warning, "%s", notice)
	}
}
