package blackbox_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// longMessages returns a protocol 4 session in which each of alice's score messages spans two
// parts. Most scores go to both bob and charlie, at different offsets.
func longMessages(t *testing.T) (*consortium, []propagate.Config) {
	c := newConsortium(t, threeBanks(), 512)
	accounts := schema.PerPart(c.keys[0].Key.Ring().Width()) + 100
	var scores, own, toBob, toCharlie strings.Builder
	for i := range accounts {
		fmt.Fprintf(&scores, "a%d,0.%04d\n", i, i)
		if i%7 == 0 {
			fmt.Fprintf(&own, "a%d,alice,a%d,alice,%d,0\n", i, i/100, i+1)
		}
		if i >= 40 {
			fmt.Fprintf(&toBob, "a%d,alice,x,bob,%d,0\n", i, i+1)
		}
		if i < accounts-40 {
			fmt.Fprintf(&toCharlie, "a%d,alice,p,charlie,%d,0\n", i, i%50+1)
		}
	}
	const back = "x,bob,a1,alice,5,0\n"
	configs := c.configs(read(t, map[string]bank{
		"alice":   {scores.String(), own.String() + toBob.String() + toCharlie.String() + back},
		"bob":     {"x,0.25\ny,1\n", toBob.String() + back},
		"charlie": {"p,0.125\n", toCharlie.String()},
	}, threeBanks()), 1, 0.5, 0.25)
	for i := range configs {
		configs[i].Manifest.MaxAccounts = uint32(accounts)
	}
	for i := range configs {
		configs[i].Manifest.KeySession = "keys" // the digest in checkLongMessages depends on this name
	}
	return c, configs
}

// checkLongMessages checks that the log of a longMessages session matches the one written by
// version 0.1.0.
func checkLongMessages(t *testing.T, log *partytest.Log) {
	t.Helper()
	if got := logDigest(log); got != "dd7b0e9c67887e3c70e154a30643d2622894f0ec5cfbc2f52b0b2a29aa66348f" {
		t.Errorf("the digest of the log is %s", got)
	}
}

// logDigest returns a digest of the parts on log, in hexadecimal.
func logDigest(log *partytest.Log) string {
	h := sha256.New()
	for _, subject := range slices.Sorted(maps.Keys(log.Records)) {
		if !strings.HasSuffix(subject, ".head") { // heads contain the software version
			fmt.Fprintf(h, "%s %x\n", subject, sha256.Sum256(log.Records[subject]))
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil))
}

// TestLongMessages restarts alice between her two parts for bob, so that her message to charlie
// mixes restored and newly computed ciphertexts.
func TestLongMessages(t *testing.T) {
	long.Gate(t)
	c, configs := longMessages(t)
	log := c.log(t)
	var readers []*partytest.Reader
	for i, config := range configs {
		readers = append(readers, partytest.NewReader(log, c.machine(t, i, config)))
	}
	readers[0].Fault = func(s partytest.Step) error {
		if s.Op == partytest.Append && strings.HasSuffix(s.Subject, ".2.bob.alice.1") {
			return errCrash
		}
		return nil
	}
	if err := partytest.RunReaders(readers...); !errors.Is(err, errCrash) {
		t.Fatal(err, log.Order)
	}
	readers[0].Close()
	readers[0] = partytest.NewReader(log, c.machine(t, 0, configs[0]))
	if err := partytest.RunReaders(readers...); err != nil {
		t.Fatal(err)
	}
	checkLongMessages(t, log)
}
