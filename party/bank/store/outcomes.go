package store

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"iter"
	"os"
	"path/filepath"

	"riskprop/bus/disk"
	"riskprop/party/ledger"
)

// OutcomesHeader is the header of [Bank.OutcomesFile], a JSON object. The "events" array follows
// it, with one event per line. There can be millions of events, so they are streamed, and read only
// when needed.
type OutcomesHeader struct {
	Version int    `json:"version"`
	Peak    int    `json:"peak"`              // highest count of reported accounts since a fall was last accepted
	Without string `json:"without,omitempty"` // digest of the deleted months that the file omits
	Undated bool   `json:"undated,omitempty"` // no event has a date
}

// maxOutcomes is the maximum number of events that [ReadOutcomes] reads. It is three times the
// limit for a labels file, because a damaged labels file is merged into the copy instead of
// replacing it.
const maxOutcomes = 6_000_000

// ReadOutcomes returns the header of the outcomes file at path, and also the events if withEvents
// returns true.
func ReadOutcomes(
	path string, withEvents func(OutcomesHeader) bool,
) (head OutcomesHeader, events []ledger.Event, err error) {
	file, err := disk.OpenText(path)
	if err != nil {
		return head, nil, err
	}
	defer file.Close()
	d := json.NewDecoder(file)
	fields := map[json.Token]any{
		"version": &head.Version, "peak": &head.Peak, "without": &head.Without, "undated": &head.Undated,
	}
	_, err = d.Token() // the opening brace
	for key, _ := d.Token(); err == nil && key != "events"; key, _ = d.Token() {
		err = d.Decode(cmp.Or[any](fields[key], new(json.RawMessage))) // Decode fails too if Token failed
	}
	if err != nil || !withEvents(head) {
		return head, nil, err
	}
	for _, err = d.Token(); err == nil && d.More(); {
		if len(events) == maxOutcomes {
			return head, nil, errors.New("too many events")
		}
		events = append(events, ledger.Event{})
		err = d.Decode(&events[len(events)-1])
	}
	_, unclosed := d.Token()
	return head, events, cmp.Or(err, unclosed)
}

// SavedEvents yields the events in the outcomes file at path, whatever its header says. It stops at
// any error: the file is missing until "riskprop monthly" writes it, that command reports damage,
// and staff may not be allowed to read it.
func SavedEvents(path string) iter.Seq[ledger.Event] {
	return func(yield func(ledger.Event) bool) {
		file, err := disk.OpenText(path)
		if err != nil {
			return
		}
		defer file.Close()
		d := json.NewDecoder(file)
		for token := json.Token(nil); token != json.Delim('['); {
			if token, err = d.Token(); err != nil {
				return
			}
		}
		for d.More() {
			var e ledger.Event
			if d.Decode(&e) != nil || !yield(e) {
				return
			}
		}
	}
}

// SavedReports yields the reports in the outcomes file at path, skipping damaged lines. It decodes
// no other events, since most of them record cleared accounts.
func SavedReports(path string) iter.Seq[ledger.Event] {
	return func(yield func(ledger.Event) bool) {
		file, err := os.Open(path)
		if err != nil {
			return
		}
		defer file.Close()
		for lines := bufio.NewScanner(file); lines.Scan(); {
			line := lines.Bytes()
			start := bytes.Index(line, []byte(`{"id":`))
			if start < 0 || !bytes.Contains(line, []byte(`"meaning":"reported"`)) {
				continue
			}
			var e ledger.Event
			if json.Unmarshal(line[start:], &e) == nil && !yield(e) {
				return
			}
		}
	}
}

// WriteOutcomes writes the outcomes file at path, without the events for whose date omit returns
// true. It skips the write if the content is unchanged.
func WriteOutcomes(path string, head OutcomesHeader, events []ledger.Event, omit func(ledger.Date) bool) error {
	object, _ := json.Marshal(head) // cannot fail for this type
	encode := func(w io.Writer) error {
		text := bufio.NewWriter(w) // Flush returns the first write error
		fmt.Fprintf(text, `%s,"events":[`, object[:len(object)-1])
		encoder, separator := json.NewEncoder(text), ""
		for i := range events {
			if !omit(events[i].Date) {
				text.WriteString(separator)
				_ = encoder.Encode(&events[i])
				separator = ","
			}
		}
		text.WriteString("]}")
		return text.Flush()
	}
	if isUnchanged(path, encode) {
		return nil
	}
	out := disk.Output{Dir: filepath.Dir(path), Private: true, Shared: true}
	return out.Write(disk.File{Path: filepath.Base(path), Text: encode})
}

// isUnchanged reports whether the content of the file at path equals the output of encode.
func isUnchanged(path string, encode func(io.Writer) error) bool {
	file, err := disk.OpenText(path)
	if err != nil {
		return false
	}
	defer file.Close()
	var stored, wanted maphash.Hash
	wanted.SetSeed(stored.Seed())
	_, err = io.Copy(&stored, file)
	return err == nil && encode(&wanted) == nil && stored.Sum64() == wanted.Sum64()
}
