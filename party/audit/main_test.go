package audit

import (
	"testing"

	"riskprop/party/partytest/testbed"
)

func TestMain(m *testing.M) {
	testbed.UseWeakEncryption()
	m.Run()
}
