package trial_test

import (
	"fmt"
	"testing"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nkeys"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// serveTier starts a cluster in operator mode and sets credentials for an account limited to one
// JetStream replication tier.
func serveTier(t *testing.T, tier string) {
	newKey := func(kind nkeys.PrefixByte) (nkeys.KeyPair, string) {
		key, err := nkeys.CreatePair(kind)
		clitest.Check(t, err)
		public, err := key.PublicKey()
		clitest.Check(t, err)
		return key, public
	}
	sign := func(claims jwt.Claims, issuer nkeys.KeyPair) string {
		token, err := claims.Encode(issuer)
		clitest.Check(t, err)
		return token
	}
	operator, operatorID := newKey(nkeys.PrefixByteOperator)
	_, systemID := newKey(nkeys.PrefixByteAccount)
	team, teamID := newKey(nkeys.PrefixByteAccount)
	user, userID := newKey(nkeys.PrefixByteUser)
	limited := jwt.NewAccountClaims(teamID)
	limited.Limits.JetStreamTieredLimits[tier] = jwt.JetStreamLimits{DiskStorage: 100e6, Streams: -1, Consumer: -1,
		MaxBytesRequired: true}
	serveStock(t, 3, fmt.Sprintf("operator: %s\nsystem_account: %s\nresolver: MEMORY\n"+
		"resolver_preload {%[2]s: %s, %s: %s}", sign(jwt.NewOperatorClaims(operatorID), operator),
		systemID, sign(jwt.NewAccountClaims(systemID), operator), teamID, sign(limited, operator)))
	seed, err := user.Seed()
	clitest.Check(t, err)
	t.Setenv("NATS_JWT", sign(jwt.NewUserClaims(userID), team))
	t.Setenv("NATS_SEED", string(seed))
}

func TestOnlyTierR1(t *testing.T) {
	long.Gate(t)
	serveTier(t, "R1")
	mustSetUp(t)
	runBanks(t)
}

// Setup fails without tier R1, because the common stream reads the members' streams through
// single-replica consumers.
func TestOnlyTierR3(t *testing.T) {
	serveTier(t, "R3")
	wantRefusal(t, setUp(t, "trial"), "tier R1")
	clitest.NothingLeft(t)
}
