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
	"riskprop/party/ledger"
	"riskprop/party/store"
)

// keptHeader is the header of the JSON file that stores the last readable outcomes. The "events"
// array follows it. There can be millions of events, so they are streamed, and read only when
// needed.
type keptHeader struct {
	Version int    `json:"version"`
	Peak    int    `json:"peak"`              // highest count of reported accounts since the last AcceptFall
	Without string `json:"without,omitempty"` // digest of the deleted months that the file omits
	Undated bool   `json:"undated,omitempty"` // no event has a date
}

// maxKept is the maximum number of events read from the saved copy of the outcomes. It is three
// times the limit for a labels file, because a damaged labels file is merged into the copy instead
// of replacing it.
const maxKept = 6_000_000

func digestOf(forgotten config.Forgotten) string {
	if forgotten.Before == "" {
		return ""
	}
	return store.Digest(fmt.Append(nil, forgotten))
}

// keptFile is the saved copy of a bank's outcomes, shared by all invocations.
type keptFile struct {
	path   string
	hooks  client.Hooks
	dryRun bool // write nothing
}

// stamp returns the file's size and modification time, for change detection.
func (f keptFile) stamp() string {
	info, err := os.Stat(f.path)
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano())
}

// read returns the header, and also the events if withEvents returns true. It returns zero values
// if the file is missing or damaged.
func (f keptFile) read(withEvents func(keptHeader) bool) (keptHeader, []ledger.Event) {
	kept, events, err := f.decode(withEvents)
	if err == nil && kept.Version == 1 {
		return kept, events
	}
	if !errors.Is(err, fs.ErrNotExist) {
		f.hooks.Notify(client.Warning, "cannot read %s: ignoring the saved copy of the outcomes", f.path)
	}
	return keptHeader{}, nil
}

func (f keptFile) decode(withEvents func(keptHeader) bool) (kept keptHeader, events []ledger.Event, err error) {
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
		err = d.Decode(cmp.Or[any](fields[key], new(json.RawMessage))) // Decode fails too if Token failed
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

// write saves events, omitting forgotten months. It skips the write if the content is unchanged.
func (f keptFile) write(events []ledger.Event, peak int, forgotten config.Forgotten) error {
	undated := !slices.ContainsFunc(events, ledger.Event.Dated)
	head, _ := json.Marshal(keptHeader{1, peak, digestOf(forgotten), undated}) // cannot fail for this type
	old := isForgotten(forgotten)
	encode := func(w io.Writer) error {
		text := bufio.NewWriter(w) // Flush returns the first write error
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
	if f.dryRun || f.hasContent(encode) {
		return nil
	}
	out := disk.Output{Dir: filepath.Dir(f.path), Private: true, Shared: true}
	return out.Write(disk.File{Path: filepath.Base(f.path), Text: encode})
}

// hasContent reports whether the file's content equals the output of encode.
func (f keptFile) hasContent(encode func(io.Writer) error) bool {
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
