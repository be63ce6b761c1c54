package learn_test

import (
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

func TestScripts(t *testing.T) { clitest.CommandScripts(t, "testdata/scripts") }
