package schema

// OpenAny is like [Open], but tries each of rosters until one accepts both the signature and the
// contents. It is for logs whose roster has changed. If some roster verifies the signature but none
// accepts the contents, OpenAny may return a head with only Protocol set, as Open does.
func OpenAny(subject string, raw []byte, rosters []*Roster) (Event, error) {
	var best Event
	failure := untrusted("no roster verifies the record")
	for _, roster := range rosters {
		event, err := Open(subject, raw, roster)
		if err != nil {
			continue
		}
		// Open returns an empty head if the roster verifies the signature but not the contents.
		isEmptyHead := event.Head != nil && event.Head.Transcript == [32]byte{} && len(event.Head.Parts) == 0
		if !isEmptyHead {
			return event, nil
		}
		best, failure = event, nil
	}
	return best, failure
}
