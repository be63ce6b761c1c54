package outcomes

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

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
func (f keptFile) read(withEvents func(store.OutcomesHeader) bool) (store.OutcomesHeader, []ledger.Event) {
	kept, events, err := store.ReadOutcomes(f.path, withEvents)
	if err == nil && kept.Version == 1 {
		return kept, events
	}
	if !errors.Is(err, fs.ErrNotExist) {
		f.hooks.Notify(client.Warning, "cannot read %s: ignoring the saved copy of the outcomes", f.path)
	}
	return store.OutcomesHeader{}, nil
}

// write saves events, omitting forgotten months. It skips the write if the content is unchanged.
func (f keptFile) write(events []ledger.Event, peak int, forgotten config.Forgotten) error {
	if f.dryRun {
		return nil
	}
	undated := !slices.ContainsFunc(events, ledger.Event.Dated)
	head := store.OutcomesHeader{Version: 1, Peak: peak, Without: digestOf(forgotten), Undated: undated}
	return store.WriteOutcomes(f.path, head, events, isForgotten(forgotten))
}
