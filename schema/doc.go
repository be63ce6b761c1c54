// Package schema defines the records on the log: their subjects, their encoding, and the checks
// that a record must pass before a party uses it.
//
// # Subjects
//
// A [Slot] is the address of one record. Its subject has seven tokens:
//
//	risk.<session>.<protocol>.<round>.<to>.<from>.<part>
//
// A slot is written at most once. In each round a member writes the parts (chunks) of its messages,
// numbered from 0 for each recipient. It then writes one head, a signed list of those parts
// addressed to "all". Withheld parts follow once all the round's heads are on the log (see
// party.Message). A part list too long for the head starts in preceding records called pages, whose
// round token is <round>-<page>, with pages numbered from 1.
//
// # Trust
//
// A party checks everything that the log returns before it relies on it:
//
//   - A head carries its sender's Ed25519 signature over the subject and the encoded head. [Open]
//     verifies it over the bytes received, not over a re-encoding.
//   - A part is unsigned. The sender's head lists its size and SHA-256 digest, which [Ref.Verify]
//     checks, so one signature covers megabytes.
//   - [Decode] checks the size and structure of a record before the msgpack decoder sees it,
//     without allocating memory. Every declared length must fit into the remaining bytes, and
//     nesting is limited. Types that this package never writes (maps, floats, extensions) and
//     trailing bytes are refused. After decoding, Decode encodes the value again and compares the
//     bytes, so that every value has exactly one valid encoding.
//
// # Encoding
//
// Messages are lists of integers of the same width, packed into a [PartBody] for each part. The few
// structured records ([Head], the manifests and [Announcement]) are msgpack arrays of their fields
// in a fixed order.
//
// # Transcript
//
// The transcript is a hash chain over the heads of all completed rounds, see [NextTranscript].
// Every head contains it. So if two parties have read different heads, they notice it when they
// read each other's next head.
//
// A program needs only the names of kinds and methods, such as [Keygen] and [Flow], and the
// manifests. The rest is exported for riskprop's own commands. Programs should start at
// [riskprop/party/riskprop].
package schema
