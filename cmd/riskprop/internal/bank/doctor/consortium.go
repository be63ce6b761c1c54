package doctor

import (
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/schema"
)

// checkConsortium loads the consortium file or invitation and reports its fingerprint and
// thresholds.
func (c *checker) checkConsortium() {
	path := c.party.Consortium
	consortium, err := config.Load(path, config.ParseConsortium)
	if err != nil {
		c.report("consortium", "get a copy from another party: all parties use the same file", err)
		return
	}
	c.consortium, c.roster = consortium, consortium.Roster()
	v := consortium.Invitation // the consortium setting may also point to an invitation
	if v == nil {
		c.describeConsortium()
		return
	}
	c.Fingerprint, c.Digest = v.Fingerprint(), v.Digest()
	c.Thresholds = v.Thresholds()
	c.ok("consortium", "%s: all parties must have the full fingerprint %s", path, c.Digest)
	for _, t := range c.Thresholds {
		c.ok("threshold", "%s, any %d of the members %s can decrypt scores together",
			t.Phrase(), t.Threshold+1, human.List(t.Members))
	}
	for _, a := range v.Absences() {
		c.ok("absence", "%s", a.Describe())
	}
}

// describeConsortium reports a consortium file's fingerprint and decryption threshold. If the
// --session file determines a threshold, that value is reported instead.
func (c *checker) describeConsortium() {
	threshold, caveat := c.sessionThreshold(), ""
	if threshold == 0 {
		threshold, caveat = c.consortium.Threshold, "; the session that generates a key can set a different threshold"
	}
	c.ok("consortium", "%s: any %d of the members %s can decrypt scores together; "+
		"all parties must have the consortium fingerprint %s%s",
		c.party.Consortium, threshold+1, human.List(c.roster.Names()), c.consortium.Fingerprint(), caveat)
}

// sessionThreshold returns the decryption threshold for the --session file, or 0 if it is unknown.
func (c *checker) sessionThreshold() int {
	session, err := config.LoadSession(c.session)
	if err != nil || session.Kind != schema.Propagate { // checkData reports an unusable session file
		return 0
	}
	manifest, _ := session.PropagateManifest(c.consortium, [32]byte{}) // on error, the manifest is zero
	return int(manifest.Threshold)
}

// checkOtherKeys reports the months for which the accepted invitation lists this party with keys
// other than its own.
func (c *checker) checkOtherKeys() {
	if c.party.Invitation == nil {
		return
	}
	const text = "%s, the invitation lists %s with different keys: unless they belong to a former identity, " +
		"tell the other members"
	spans, unused := c.party.Invitation.OtherKeys(c.id.Public())
	if unused {
		c.unknown("own keys", text, "in a roster that only audits use", c.Name)
	}
	for _, months := range spans {
		if months.Over(c.now()) {
			c.unknown("own keys", text, months.Phrase(), c.Name)
		} else {
			c.warn("own keys",
				"ask the operator to reissue the invitation for these months with the current public file",
				text, months.Phrase(), c.Name)
		}
	}
}
