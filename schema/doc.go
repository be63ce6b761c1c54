// Package schema defines the records on the log: their subjects, their encoding, and the checks
// that a record must pass before a party uses it.
//
// # Subjects
//
// A [Slot] is the address of one record. Its subject has seven tokens:
//
//	risk.<session>.<protocol>.<round>.<to>.<from>.<part>
//
// A slot is written at most once. In each round a member writes the parts of its messages, numbered
// from 0 for each recipient. Then it writes one head, which is always addressed to "all". Withheld
// parts follow when all heads of the round are on the log (see party.Message). A head that has to
// list many parts has pages before it, with the round <round>-<page>, counted from 1.
//
// # Trust
//
// A party checks everything that the log returns before it relies on it:
//
//   - A head has an Ed25519 signature of its sender, which covers the subject and the encoded head.
//     [Open] verifies the signature over the received bytes. It does not encode anything again for
//     that.
//   - A part has no signature. The sender's head lists the part's size and SHA-256 digest, and
//     [Ref.Verify] compares them. So one signature covers megabytes.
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
