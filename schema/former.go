package schema

// OpenAny is [Open] for a log that several rosters have used. It prefers a roster under which the
// contents of a head are valid: one that only has the sender's key yields an empty head.
func OpenAny(subject string, raw []byte, rosters []*Roster) (Event, error) {
	var best Event
	failure := untrusted("no roster verifies the record")
	for _, roster := range rosters {
		event, err := Open(subject, raw, roster)
		if err != nil {
			continue
		}
		if event.Head == nil || event.Head.Transcript != [32]byte{} || len(event.Head.Parts) > 0 {
			return event, nil
		}
		best, failure = event, nil
	}
	return best, failure
}
