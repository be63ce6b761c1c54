package party

import "riskprop/schema"

// Pages describes the pages that member has sent ahead of its head: their count, the last one's
// digest and their combined list of parts.
func (m *Machine) Pages(member int) (count int, last [32]byte, joined schema.Head) {
	pages := m.heads.byMember[member].pages
	return pages.count, pages.last, pages.joined
}

// Transcript returns the transcript that the machine's next head signs.
func (m *Machine) Transcript() [32]byte { return m.heads.transcript }
