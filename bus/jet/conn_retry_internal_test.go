package jet

import (
	"context"
	"testing"
	"time"
)

// A party fails over when requests keep timing out, unless Tail is still receiving from the server.
func TestFailOverIfSilent(t *testing.T) {
	for name, heard := range map[string]time.Duration{"Tail hears from the log": 0, "Tail hears nothing": failoverTimeout} {
		t.Run(name, func(t *testing.T) {
			nc := ConnectBare(t)
			if err := nc.SetServerPool([]string{"nats://127.0.0.1:1", "nats://127.0.0.1:2"}); err != nil {
				t.Fatal(err)
			}
			l, last := &Log{nc: nc}, time.Now().Add(-heard)
			l.lastReceived.Store(&last)
			l.failOverIfSilent(&silenceTimer{since: time.Now().Add(-failoverTimeout)}, context.DeadlineExceeded)
			if stays := nc.IsConnected(); stays != (heard == 0) {
				t.Errorf("stays: %t", stays)
			}
		})
	}
}
