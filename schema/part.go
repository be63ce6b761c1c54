package schema

import "fmt"

// maxPartBody is the maximum size of a part's data in bytes. The rest of MaxRecord is reserved for
// encoding and encryption overhead.
const maxPartBody = MaxRecord - 256

// PartBody is the content of a part: consecutive elements of a message. All elements have the same
// width. They are numbered from 0 across all parts of the message.
type PartBody struct {
	First uint32 // index within the message of the first element in Data
	Width uint32 // size of an element in bytes
	Data  []byte
	// Mark is an authentication tag by which a restarted party recognizes an encrypted part as its
	// own. Successful decryption does not prove authorship, because the recipient has the same
	// encryption key. Such a mark is meaningless to other members. In a broadcast, Mark is zero,
	// except that a withheld part has a public digest of its subject.
	Mark [16]byte
}

// PerPart returns the number of elements in each part of a message except the last. It depends only
// on the width, so that a restarted party writes the same parts.
func PerPart(width int) int { return max(1, maxPartBody/width) }

// Parts returns the number of parts of a message with count elements.
func Parts(count, width int) int { return (count + PerPart(width) - 1) / PerPart(width) }

// Join appends part's elements to data, the message received so far. It returns an error, meaning
// that the sender violated the protocol, if part is malformed or does not start where data ends.
func Join(data []byte, part PartBody, width int) ([]byte, error) {
	if _, err := part.Count(width); err != nil {
		return nil, err
	}
	if err := part.Follows(len(data) / width); err != nil {
		return nil, err
	}
	return append(data, part.Data...), nil
}

// Count returns the number of elements in b. It returns an error, meaning that the sender violated
// the protocol, if b.Width differs from width or the data is empty or ends mid-element.
func (b PartBody) Count(width int) (int, error) {
	if int64(b.Width) != int64(width) {
		return 0, fmt.Errorf("elements of %d bytes instead of %d", b.Width, width)
	}
	if len(b.Data) == 0 || len(b.Data)%width != 0 {
		return 0, fmt.Errorf("part of %d bytes is not a list of elements of %d bytes", len(b.Data), width)
	}
	return len(b.Data) / width, nil
}

// Follows checks that b is the next part of its message, given the number of elements in the
// preceding parts. An error means that the sender violated the protocol.
func (b PartBody) Follows(elements int) error {
	if int64(b.First) != int64(elements) {
		return fmt.Errorf("part starts at element %d instead of %d", b.First, elements)
	}
	return nil
}
