package outcomes

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"riskprop/bus/disk"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/store"
	"riskprop/party/ledger"
)

// keptOutcomes is the head of riskprop's copy of the last outcomes that it could read. The key
// events follows it. They can be millions, so they are streamed, and read only when they are needed.
type keptOutcomes struct {
	Version int    `json:"version"`
	Peak    int    `json:"peak"`              // the most reported accounts since a fall was last accepted
	Without string `json:"without,omitempty"` // a digest of the forgotten months, which the events lack
	Undated bool   `json:"undated,omitempty"` // no event has a date
}

// maxKept allows for damaged labels, which add to the copy: it is three files of the largest size.
const maxKept = 6_000_000

func digestOf(forgotten config.Forgotten) string {
	if forgotten.Before == "" {
		return ""
	}
	return store.Digest(fmt.Append(nil, forgotten))
}

// keptFile stores the keptOutcomes. All calls of a bank share it.
type keptFile struct {
	path   string
	hooks  client.Hooks
	dryRun bool // write nothing
}

// stamp changes whenever a call replaces the kept outcomes.
func (f keptFile) stamp() string {
	info, err := os.Stat(f.path)
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano())
}

// read returns zero values if the file is missing or damaged.
func (f keptFile) read(withEvents func(keptOutcomes) bool) (keptOutcomes, []ledger.Event) {
	kept, events, err := f.decode(withEvents)
	if err == nil && kept.Version == 1 {
		return kept, events
	}
	if !errors.Is(err, fs.ErrNotExist) {
		f.hooks.Notify(client.Warning, "cannot read %s: ignoring the saved copy of the outcomes", f.path)
	}
	return keptOutcomes{}, nil
}

func (f keptFile) decode(withEvents func(keptOutcomes) bool) (kept keptOutcomes, events []ledger.Event, err error) {
	file, err := disk.OpenText(f.path)
	if err != nil {
		return kept, nil, err
	}
	defer file.Close()
	d := json.NewDecoder(file)
	fields := map[json.Token]any{
		"version": &kept.Version, "peak": &kept.Peak, "without": &kept.Without, "undated": &kept.Undated,
	}
	_, err = d.Token() // the opening brace
	for key, _ := d.Token(); err == nil && key != "events"; key, _ = d.Token() {
		err = d.Decode(cmp.Or[any](fields[key], new(json.RawMessage))) // it fails if Token has
	}
	if err != nil || !withEvents(kept) {
		return kept, nil, err
	}
	for _, err = d.Token(); err == nil && d.More(); {
		if len(events) == maxKept {
			return kept, nil, errors.New("too many events")
		}
		events = append(events, ledger.Event{})
		err = d.Decode(&events[len(events)-1])
	}
	_, unclosed := d.Token()
	return kept, events, cmp.Or(err, unclosed)
}

// write stores the events that are not forgotten, unless the file has exactly that content.
func (f keptFile) write(events []ledger.Event, peak int, forgotten config.Forgotten) error {
	undated := !slices.ContainsFunc(events, ledger.Event.Dated)
	head, _ := json.Marshal(keptOutcomes{1, peak, digestOf(forgotten), undated}) // texts and numbers can be encoded
	old := isForgotten(forgotten)
	encode := func(w io.Writer) error {
		text := bufio.NewWriter(w) // it keeps the first error
		fmt.Fprintf(text, `%s,"events":[`, head[:len(head)-1])
		encoder, separator := json.NewEncoder(text), ""
		for i := range events {
			if !old(events[i].Date) {
				text.WriteString(separator)
				_ = encoder.Encode(&events[i])
				separator = ","
			}
		}
		text.WriteString("]}")
		return text.Flush()
	}
	if f.dryRun || f.holds(encode) {
		return nil
	}
	out := disk.Output{Dir: filepath.Dir(f.path), Private: true, Shared: true}
	return out.Write(disk.File{Path: filepath.Base(f.path), Text: encode})
}

// holds reports whether the file has what encode writes.
func (f keptFile) holds(encode func(io.Writer) error) bool {
	file, err := disk.OpenText(f.path)
	if err != nil {
		return false
	}
	defer file.Close()
	var stored, wanted maphash.Hash
	wanted.SetSeed(stored.Seed())
	_, err = io.Copy(&stored, file)
	return err == nil && encode(&wanted) == nil && stored.Sum64() == wanted.Sum64()
}
