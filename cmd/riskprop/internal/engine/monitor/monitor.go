// Package monitor observes a consortium: its open months, and the stores of its servers.
package monitor

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
)

const maxAnswer = 1 << 20 // bytes

// Remedy is the advice for a server that refuses writes.
const Remedy = "free space on its disk or repair the disk, then restart the server: it does not recover by itself"

// Storage is the state of a server's JetStream.
type Storage struct {
	Used   uint64 `json:"storage"`          // bytes
	Quotas uint64 `json:"reserved_storage"` // bytes, of all streams
	Config *struct {
		SyncAlways bool   `json:"sync_always"`
		Limit      uint64 `json:"max_storage"` // bytes; the server derives it from the disk when it starts
		Store      string `json:"store_dir"`
	} `json:"config"`
	Disabled bool `json:"disabled"`

	Refusal string `json:"-"` // why the server refuses writes; empty if it is not known to
}

// Read reads the monitoring at an address. Nothing else tells an operator that a server's store has
// failed: it answers reads as before, and ignores writes.
func Read(ctx context.Context, address string) (s Storage, err error) {
	if err := getJSON(ctx, address+"/jsz", &s); err != nil {
		return s, err
	}
	if s.Config == nil {
		return s, fmt.Errorf("%s is not the monitoring endpoint of a NATS server with JetStream", address)
	}
	var health struct{ Errors []struct{ Error string } }
	_ = getJSON(ctx, address+"/healthz?details=true", &health) // a proxy may not pass it on
	if s.Disabled {
		s.Refusal = "it has shut JetStream down"
	} else if s.Config.Limit > 0 && s.Used > s.Config.Limit {
		s.Refusal = "its storage limit is exceeded"
	}
	for _, e := range health.Errors {
		if strings.Contains(e.Error, "write error") { // there is no code for it
			s.Refusal = fmt.Sprintf("%.500q", e.Error)
		}
	}
	return s, nil
}

// getJSON decodes the answer at a URL. The health of a failing server comes with the status 503.
func getJSON(ctx context.Context, url string, into any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if json.NewDecoder(io.LimitReader(answer.Body, maxAnswer)).Decode(into) != nil {
		return fmt.Errorf("%s is not the monitoring endpoint of a NATS server: it answers %s", url, answer.Status)
	}
	return nil
}
