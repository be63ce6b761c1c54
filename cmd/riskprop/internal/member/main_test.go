package member

import (
	"testing"

	"riskprop/cmd/riskprop/internal/config"
)

func TestMain(m *testing.M) {
	config.UseWeakEncryption()
	m.Run()
}
