package schema

import "testing"

// TestFeatures pins the features of each manifest version. They must not change once released.
func TestFeatures(t *testing.T) {
	table := map[int]Features{
		1: {Protocol: 4, Keygen: true},
		2: {Protocol: 5, Keygen: true, Extended: true, Reconciles: true, PlainInitial: true},
		3: {Protocol: 6, Extended: true, Reconciles: true, PlainInitial: true, OwnKey: true, Hybrid: true,
			TypedHeads: true},
		4: {Protocol: 7, Extended: true, Reconciles: true, PlainInitial: true, OwnKey: true, Hybrid: true,
			TypedHeads: true, VerifiedKey: true, BoundParts: true, ConfirmsMasks: true, CapsScores: true,
			LiteralKinds: true},
		5: {Protocol: 8, Extended: true, Reconciles: true, PlainInitial: true, OwnKey: true, Hybrid: true,
			TypedHeads: true, VerifiedKey: true, BoundParts: true, ConfirmsMasks: true, CapsScores: true,
			LiteralKinds: true, Ranks: true},
	}
	byProtocol := make(map[int]Features)
	for _, row := range table {
		byProtocol[int(row.Protocol)] = row
	}
	for n := range 256 {
		if got := VersionFeatures(uint8(n)); got != table[n] {
			t.Errorf("version %d has %+v, want %+v", n, got, table[n])
		}
		want, spoken := byProtocol[n]
		if got := ProtocolFeatures(uint8(n)); got != want || Speaks(n) != spoken {
			t.Errorf("protocol %d has %+v, want %+v; spoken: %t", n, got, want, Speaks(n))
		}
	}
}

func TestCanStart(t *testing.T) {
	for version := range 256 {
		for _, share := range []uint32{0, 1, ShareUnit} {
			want := version == 5 || (version == 4 && share == 0)
			if got := (PropagateManifest{Version: uint8(version), AlertShare: share}).CanStart(); got != want {
				t.Errorf("version %d with an alert share of %d: got %t", version, share, got)
			}
		}
	}
}
