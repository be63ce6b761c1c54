// Package party is the core of every party: a pure fold over the log.
//
// A [Machine] is fed with events (heads and parts that passed schema.Open) and returns the effects
// that are due: records to append, parts to fetch, or the end of the session. It reads no clock, no
// file, no network and no random source. What it does follows from its session, its [Identity], its
// input and the log alone. Package party/node carries the effects out. PROTOCOL.md in this folder
// specifies the protocols, SECURITY.md says against whom they protect.
//
// # Terms
//
//   - A member is an entry of the roster; a party is the program that takes part for it. An auditor
//     reads and sends nothing.
//   - A message is what one member sends to another, or to all, in a round. On the log it is cut into
//     parts, and sealed unless it is a broadcast.
//   - A head ends a member's contribution to a round. It is signed, and lists the digests of the
//     member's parts and the transcript.
//   - A page is a signed record before the head. It lists parts for which the head has no room.
//   - The transcript is a hash chain over all heads of the rounds before.
//   - A slot is the address of a record. It is written at most once.
//   - A vote is a head that lists the members without which its sender would complete a round.
//   - An excluded member is one without which the last round was completed. It can come back.
//   - An abort is a head with which a member ends the session.
//   - An ignored record is one that no member signed, or that repeats an earlier one.
//
// # Rounds
//
// A protocol is a chain of [Round] values. In each round every member writes its messages, then
// pages if need be, and then its head; one that has nothing to send signs an empty head. When the
// heads of a round are complete, a party fetches the parts that it can read, verifies every message
// and goes on to the next round. While it waits for heads, it may already fetch what the others
// have sent ([Machine.Prefetch]).
//
// The parts of a broadcast can be withheld ([Message]). Then they are written after all heads, so
// that no member can choose what it sends by what the others send.
//
// From some round on, a session can go on without some members, as long as a majority is left; see
// [Plan]. Such a round is completed by votes. [Machine.Vote] returns the vote of a party: at once
// when it has read everything, and otherwise when its caller has waited long enough. As soon as a
// majority has voted for the same members, these are excluded, and the messages of all others
// count. As the log has one order, all parties go on without the same members. Nobody waits for an
// excluded member in the next round, but it can take part again.
//
// In these rounds nobody can end the session alone. A member that aborts or breaks the protocol has
// left: the others go on without it, and know the reason ([Machine.Left]). If no majority votes
// alike, a party can still end with the result that follows from what it has read ([Machine.Hold]).
//
// # Restart
//
// A machine keeps nothing outside of the log. (Package riskprop adds a watermark file, which guards
// against a log that was rolled back.) After a restart it folds the same log and arrives at the
// same state. If its head is missing there, it sends the same bytes again: all its randomness
// comes from [Secrets], and sealing is deterministic. A secret or a costly result that a later
// round needs is a message of the party to itself, sealed like any other. So are random bytes from
// outside, which a key generation begins with: what the log holds of them counts. The parts of a
// round that only served to compute the next one need not be read again ([Machine.Skip]).
//
// # Errors
//
// An ignored record changes nothing: [ErrStale], and errors that wrap schema.ErrUntrusted. A [Blame]
// names a member whose signed data break the protocol. [ErrSplit] means that a member signed
// another transcript than ours. [Aborted] is another member's abort. [VerdictOf] sorts all of them.
// A bug panics with the package's name.
//
// A program needs only [Verdict] and the errors of a session, such as [Aborted] and [Blame]. The
// rest is exported for riskprop's own commands. Programs should start at [riskprop/party/riskprop].
package party
