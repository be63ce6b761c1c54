package member_test

import (
	"testing"

	"riskprop/cmd/riskprop/internal/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }
