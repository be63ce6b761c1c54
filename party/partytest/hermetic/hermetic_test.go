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

// Every test binary that links code which reads the environment must also link this package. The
// client and the commands, which read further variables, all import party/config.
func TestImportedWhereNeeded(t *testing.T) {
	const self = "riskprop/party/partytest/hermetic"
	list := Go("list", "-test", "-f", `{{.ImportPath}} {{join .Deps " "}}`, "riskprop/...")
	list.Stderr = t.Output()
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	readsEnv := func(path string) bool {
		return slices.Contains([]string{"riskprop/party/config", "riskprop/crypto/modular", "net/http"}, path)
	}
	checked := 0
	for line := range strings.Lines(string(out)) {
		paths := strings.Fields(line)
		name, isTest := strings.CutSuffix(paths[0], ".test")
		if !isTest || !slices.ContainsFunc(paths, readsEnv) {
			continue
		}
		checked++
		if !slices.Contains(paths, self) {
			t.Errorf("add import _ %q to a test file of %s", self, name)
		}
	}
	if checked == 0 {
		t.Error("go list found no tests")
	}
}
