package folders

import (
	"context"
	"io"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/ui"
)

func TestCheckLogSpace(t *testing.T) {
	dir := t.TempDir()
	if err := CheckLogSpace(dir, "TMPDIR", 1000); err != nil {
		t.Error(err)
	}
	if err := CheckLogSpace(dir, "TMPDIR", 3e18); err == nil || !strings.Contains(err.Error(), " 4000000000.00 GB ") {
		t.Errorf("a log larger than any disk: %v", err)
	}
	if err := CheckLogSpace(filepath.Join(dir, "missing"), "TMPDIR", 3e18); err != nil {
		t.Errorf("unknown free space: %v", err)
	}
}

func TestShortageExplainsOnlyFailedWrites(t *testing.T) {
	for size, short := range map[int64]bool{1000: false, 3e18: true} {
		var stderr strings.Builder
		explain := WarnOfLogSpace(ui.New(io.Discard, &stderr, func(error) {}), size)
		if (stderr.Len() > 0) != short {
			t.Errorf("%d bytes: warning %q", size, &stderr)
		}
		for err, failedWrite := range map[error]bool{
			nil: false, context.Canceled: false, io.EOF: false, syscall.ENOSPC: true, context.DeadlineExceeded: true,
		} {
			if got := explain(err); (got != err) != (short && failedWrite) {
				t.Errorf("%d bytes: %v becomes %v", size, err, got)
			}
		}
	}
}
