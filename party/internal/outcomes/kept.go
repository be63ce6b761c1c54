package outcomes

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"riskprop/party/client"
	"riskprop/party/internal/store"
	"riskprop/party/ledger"
)

// keptOutcomes is riskprop's copy of the last outcomes that it could read.
type keptOutcomes struct {
	Version int            `json:"version"`
	Peak    int            `json:"peak"` // the most reported accounts since a fall was last accepted
	Events  []ledger.Event `json:"events"`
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

// read returns the zero value if the file is missing or damaged.
func (f keptFile) read() (kept keptOutcomes) {
	data, err := os.ReadFile(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return kept
	}
	if err == nil {
		err = json.Unmarshal(data, &kept)
	}
	if err != nil || kept.Version != 1 {
		f.hooks.Notify(client.Warning, "%s cannot be read, so no earlier outcomes are known", f.path)
		return keptOutcomes{}
	}
	return kept
}

func (f keptFile) write(events []ledger.Event, peak int) error {
	if f.dryRun {
		return nil
	}
	data, _ := json.Marshal(keptOutcomes{1, peak, events}) // texts and numbers can be encoded
	return store.Write(f.path, data)
}
