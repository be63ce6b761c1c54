package config

import (
	"encoding/json"

	"riskprop/bus/disk"
	"riskprop/party/ledger"
)

// savedEvents yields the events in s.Saved, a JSON object whose only array holds them. It stops at
// any error: the copy is missing until "riskprop monthly" writes it, that command reports damage,
// and staff may not be allowed to read it.
func (s LabelSource) savedEvents(yield func(ledger.Event) bool) {
	file, err := disk.OpenText(s.Saved)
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
