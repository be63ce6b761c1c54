package doctor

import (
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/schema"
)

// checkConsortium reads the file on which all parties have agreed.
func (c *checker) checkConsortium() {
	path := c.party.Consortium
	consortium, err := config.Load(path, config.ParseConsortium)
	if err != nil {
		c.report("consortium", "get a copy from another party: all parties use the same file", err)
		return
	}
	c.consortium, c.roster = consortium, consortium.Roster()
	v := consortium.Invitation // the key consortium may name one too
	if v == nil {
		c.describeConsortium()
		return
	}
	c.Fingerprint, c.Digest = v.Fingerprint(), v.Digest()
	c.Thresholds = v.Thresholds()
	c.ok("consortium",
		"%s: all parties must have the invitation fingerprint %s (preferably compare the full fingerprint %s)",
		path, c.Fingerprint, c.Digest)
	for _, t := range c.Thresholds {
		c.ok("threshold", "%s, any %d of the members %s can decrypt scores together",
			t.Phrase(), t.Threshold+1, human.List(t.Members))
	}
	for _, a := range v.Absences() {
		c.ok("absence", "%s", a.Describe())
	}
}

// describeConsortium reports on a consortium file, whose threshold is only a default.
func (c *checker) describeConsortium() {
	threshold, caveat := c.sessionThreshold(), ""
	if threshold == 0 {
		threshold, caveat = c.consortium.Threshold, "; the session that generates a key can set a different threshold"
	}
	c.ok("consortium", "%s: any %d of the members %s can decrypt scores together; "+
		"all parties must have the consortium fingerprint %s%s",
		c.party.Consortium, threshold+1, human.List(c.roster.Names()), c.consortium.Fingerprint(), caveat)
}

// sessionThreshold returns the threshold of the session's key, or 0 if no session file tells it.
func (c *checker) sessionThreshold() int {
	session, err := config.LoadSession(c.session)
	if err != nil || session.Kind != schema.Propagate { // checkData reports that
		return 0
	}
	manifest, _ := session.PropagateManifest(c.consortium, [32]byte{}) // zero after an error
	return int(manifest.Threshold)
}

// checkOtherKeys names the months in which the accepted invitation gives the party other keys.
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
