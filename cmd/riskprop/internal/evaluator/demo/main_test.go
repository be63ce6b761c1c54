package demo_test

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/cmd/riskprop/internal/cli/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

func TestScripts(t *testing.T) {
	t.Parallel()
	clitest.Scripts(t, testscript.Params{Dir: "testdata/scripts"}, nil)
}
