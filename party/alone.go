package party

// objections holds the facts about the current round that can make FinishAlone refuse a result.
// Apply records these facts even when it rejects a head.
type objections struct {
	decided bool // whether votes have already selected the messages to use
	split   Set  // members dropped in this round because of ErrSplit
}

// FinishAlone tries to finish the session locally, using the messages already read from a majority,
// and reports whether that produced a result. It is a fallback for when the other members fail to
// finish. The caller must first apply all available parts listed by [Machine.Prefetch], so that
// every replay of the same log has the same outcome.
//
// It returns false if votes have already selected the messages to use. It also returns false if
// there is credible evidence that the log has lost a record, because that record could change the
// outcome. For example, the secret shares read in a propagation's "release" round can be consistent
// although the full set is not.
func (m *Machine) FinishAlone() bool {
	absent := m.incompleteSenders()
	if !m.plan.Majority || m.objections.decided || !m.hasMajorityWithout(absent) || m.mayBeMissingRecords() {
		return false
	}
	next := m.transitionWithout(absent)
	if next.err != nil || !next.round.Plan().Final {
		return false
	}
	m.advance(next)
	return true
}

// mayBeMissingRecords reports whether there is credible evidence of records in this round that the
// machine has not read. A member whose signed data implies such a record is called a witness.
//
// The evidence is credible if at least half of the members are witnesses: given an honest majority,
// one of them is honest. A smaller group could all be lying. Such a group is ignored if the machine
// has every message, or if this party has already voted and is not itself a witness.
func (m *Machine) mayBeMissingRecords() bool {
	witnesses := m.witnesses()
	if !m.hasMajorityWithout(witnesses) {
		return true
	}
	voted := !m.isAuditor() && m.heads.votes[m.self].count > 0 && !witnesses.Has(m.self)
	return witnesses != 0 && m.incompleteSenders() != 0 && !voted
}

// witnesses returns the members whose signed records imply the existence of a record this machine
// has not read. A member is a witness if:
//
//   - it signed a different view of the log;
//   - its vote treats the sender of an unread part as present; or
//   - its head lists an unread part, and no vote lists the member as absent.
func (m *Machine) witnesses() Set {
	witnesses, unread := m.objections.split, m.heads.unread()
	var reported Set
	for member, vote := range m.heads.votes {
		reported |= vote.absent
		if vote.count > 0 && unread.Without(vote.absent) != 0 {
			witnesses |= SetOf(member)
		}
	}
	return witnesses | unread.Without(reported)
}
