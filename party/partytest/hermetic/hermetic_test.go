package hermetic

import (
	"encoding/json"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// environments is the output of the test binary when run with the argument "print": its own
// environment and the one it would pass to the go command.
type environments struct{ Own, Go []string }

func TestMain(m *testing.M) {
	if slices.Contains(os.Args, "print") {
		must(json.NewEncoder(os.Stdout).Encode(environments{os.Environ(), Go().Env}))
		return
	}
	m.Run()
}

func TestEnvironment(t *testing.T) {
	const (
		kept = "GOPROXY=off RISKPROP_TEST_LONG=1 "
		user = kept + "HOME=home NATS_URL=a NATS_CONTEXT=b RISKPROP_CONFIG=c RISKPROP_MODULAR=adx " +
			"XDG_CONFIG_HOME=d HTTPS_PROXY=e no_proxy=f"
		isolated = kept + "HOME=" + os.DevNull + " RISKPROP_MODULAR="
		backend  = " RISKPROP_TEST_MODULAR=portable"
	)
	equal := func(got []string, want string) bool {
		return slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(strings.FieldsSeq(want)))
	}
	for _, c := range []struct{ arg, env, want string }{
		{"-test.v", user, isolated},
		{"-test.v", user + backend, isolated + "portable" + backend},
		{"-test.bench=.", user, isolated + "adx"},
		{"party", user, user},
	} {
		child := exec.Command(os.Args[0], "print", c.arg)
		child.Env = strings.Fields(c.env)
		out, err := child.Output()
		if err != nil {
			t.Fatal(err)
		}
		var got environments
		if err := json.Unmarshal(out, &got); err != nil {
			t.Fatal(err)
		}
		// macOS adds variables such as __CF_USER_TEXT_ENCODING.
		added := func(entry string) bool { return strings.HasPrefix(entry, "__") }
		if !equal(slices.DeleteFunc(got.Own, added), c.want) || !equal(slices.DeleteFunc(got.Go, added), c.env) {
			t.Errorf("%+v: got %s", c, out)
		}
	}
}
