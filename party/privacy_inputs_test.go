package party_test

import (
	"fmt"
	"io"
	"math/big"
	"slices"
	"testing"

	"riskprop/party"
	"riskprop/schema"
)

// Anyone who can compute a tag can test a guess at a payment. So a tag depends on the key of the
// two banks and on no other. Equal amounts must not have equal tags either.
func TestTagsAreKeyedForEachPair(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		agree := r.turnOf(0, "agree") // its message to itself has all of bank 0's tags
		sender := agree
		if r.manifest.OwnKey() {
			sender = r.turnOf(0, "match")
		}
		seen := windowSet{}
		for peer := 1; peer <= 2; peer++ {
			var tags []*big.Int
			for tag := range slices.Chunk(sender.sent[peer], 16) {
				tags = append(tags, new(big.Int).SetBytes(tag))
			}
			name := fmt.Sprint("a tag for bank ", peer)
			checkLength(t, name, tags, powerOfTwo(128))
			seen.addNew(t, tags, name)

			forPeer := windowSet{}
			forPeer.addNew(t, tags, name)
			if forPeer.find(agree.sent[0]) == "" {
				t.Fatalf("the bank has not kept its tags for bank %d", peer)
			}
			if forPeer.find(agree.resend(agree.secrets.WithOtherPair(peer))[0]) != "" {
				t.Errorf("%s does not depend on the key of the two banks", name)
			}
		}
	})
}

// The public commitment must not let anyone confirm a guess at a bank's data, so it is blinded with
// 32 secret bytes (PROTOCOL.md, section 3.1).
func TestCommitmentIsBlinded(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		u := r.turnOf(0, "agree")
		for _, s := range []*party.Secrets{u.secrets, otherRoot(u.secrets)} {
			announced, err := schema.Decode[schema.Announcement](u.resend(s)[party.Everybody], schema.MaxRecord)
			if err != nil {
				t.Fatal(err)
			}
			blinding := make([]byte, 32)
			if _, err := io.ReadFull(s.Stream("commitment"), blinding); err != nil {
				t.Fatal(err)
			}
			data := r.ledgers[0].Digest()
			if announced.Commitment != schema.Digest("riskprop/v1 commitment", blinding, data[:]) {
				t.Error("the commitment is not the hash of 32 secret bytes and the data")
			}
		}
	})
}
