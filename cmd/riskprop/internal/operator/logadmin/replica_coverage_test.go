package logadmin

import (
	"context"
	"errors"
	"io"
	"testing"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
)

func TestReplicaCoverage(t *testing.T) {
	type result struct{ qualified, failed, damaged bool }
	for verified, want := range map[error]result{
		nil: {},
		&jet.Problem{Cause: "offline", Warning: true}: {qualified: true},
		&jet.Problem{Cause: "behind"}:                 {failed: true},
		context.DeadlineExceeded:                      {failed: true},
		jet.ErrDamaged:                                {failed: true, damaged: true},
	} {
		scope, err := coverage(ui.New(io.Discard, io.Discard, func(error) {}), verified, true)
		if (result{scope != "", err != nil, errors.Is(err, ErrDamaged)}) != want {
			t.Errorf("%v: %q, %v, want %+v", verified, scope, err, want)
		}
	}
}
