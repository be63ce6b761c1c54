package trial

import "testing"

func TestServerCommands(t *testing.T) {
	for address, want := range map[string]string{
		"nats://127.0.0.1:4222":  "nats-server -js -a 127.0.0.1 or riskprop server",
		"nats://127.0.0.1:24310": "nats-server -js -a 127.0.0.1 --port 24310 or riskprop server --port 24310",
	} {
		if got := serverCommands(address); got != want {
			t.Errorf("%s: got %q, want %q", address, got, want)
		}
	}
}
