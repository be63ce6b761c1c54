package evaluate_test

import (
	"bytes"
	"encoding/json"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
)

func TestHubLimitIsUsedAndRecorded(t *testing.T) {
	var reports [2]struct {
		HubLimit uint32 `json:"hub_limit"`
		Rows     json.RawMessage
	}
	for i, limit := range []string{"0", "3"} {
		text := clitest.MustRun(t, "evaluate", "--seeds", "2", "--accounts", "300", "--no-grid", "--json",
			"--hub-limit", limit)
		clitest.Check(t, json.Unmarshal([]byte(text), &reports[i]))
	}
	if reports[1].HubLimit != 3 || bytes.Equal(reports[0].Rows, reports[1].Rows) {
		t.Errorf("the limit is recorded as %d, and gives %s", reports[1].HubLimit, reports[1].Rows)
	}
}
