package status

import (
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/month"
)

func TestStartAdviceAppearsOnce(t *testing.T) {
	v := month.View{Phase: month.PhaseWaiting, Banks: []month.Bank{{Name: "bob", Standing: month.Silent}}}
	two := monitor.Overview{Months: []monitor.Month{{View: v}, {View: v}}}
	for _, text := range []string{monthText(v, true), overview(two)} {
		if n := strings.Count(text, "To start a month"); n != 1 {
			t.Errorf("the advice appears %d times in\n%s", n, text)
		}
	}
}
