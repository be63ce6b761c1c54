// Package monitor reports on a consortium's open months and its NATS servers' storage.
package monitor

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
)

const maxResponseBytes = 1 << 20

// Remedy is the advice for a server that refuses writes.
const Remedy = "free space on its disk or repair the disk, then restart the server: it does not recover by itself"

// Storage is the state of a NATS server's JetStream storage.
type Storage struct {
	Used   uint64 `json:"storage"`          // bytes in use
	Quotas uint64 `json:"reserved_storage"` // bytes reserved by all streams
	Config *struct {
		SyncAlways bool   `json:"sync_always"`
		Limit      uint64 `json:"max_storage"` // capacity in bytes, derived from the disk at server startup
		Store      string `json:"store_dir"`
	} `json:"config"`
	Disabled bool `json:"disabled"`

	Refusal string `json:"-"` // why the server refuses writes; empty if no problem was detected
}

// Read queries the NATS monitoring endpoint at address. The operator needs this to detect a failed
// store, because the server keeps serving reads and silently ignores writes.
func Read(ctx context.Context, address string) (s Storage, err error) {
	if err := getJSON(ctx, address+"/jsz", &s); err != nil {
		return s, err
	}
	if s.Config == nil {
		return s, fmt.Errorf("%s is not the monitoring endpoint of a NATS server with JetStream", address)
	}
	var health struct{ Errors []struct{ Error string } }
	_ = getJSON(ctx, address+"/healthz?details=true", &health) // best effort: a proxy may block this path
	if s.Disabled {
		s.Refusal = "it has shut JetStream down"
	} else if s.Config.Limit > 0 && s.Used > s.Config.Limit {
		s.Refusal = "its storage limit is exceeded"
	}
	for _, e := range health.Errors {
		if strings.Contains(e.Error, "write error") { // NATS has no error code for this
			s.Refusal = fmt.Sprintf("%.500q", e.Error)
		}
	}
	return s, nil
}

// getJSON fetches url and decodes the JSON response. It accepts any HTTP status, because a failing
// server sends its health report with status 503.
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
	if json.NewDecoder(io.LimitReader(answer.Body, maxResponseBytes)).Decode(into) != nil {
		return fmt.Errorf("%s is not the monitoring endpoint of a NATS server: it answers %s", url, answer.Status)
	}
	return nil
}
