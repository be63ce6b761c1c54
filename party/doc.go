// Package party is the core of every party: a pure fold over the log.
//
// A [Machine] is fed with events (heads and parts that passed schema.Open) and returns the effects
// that are due: records to append, parts to fetch, or the end of the session. It reads no clock, no
// file and no network. What it does follows from its session, its [Identity], its input and the
// log, except that ML-KEM encapsulation draws system randomness, whose result the party seals to
// itself. Package party/node carries the effects out. PROTOCOL.md in this folder specifies the
// protocols, SECURITY.md says against whom they protect.
//
// # The five packages that a program needs
//
//   - [riskprop/party/riskprop] is the entry point. It runs a month, one party, an audit, a worker,
//     or all banks on an embedded server. The other four have its inputs and results.
//   - [riskprop/party/config] reads and verifies configurations, session files and invitations.
//   - [riskprop/party/ledger] has a bank's input: its accounts and payments. A ledger is private to
//     the bank, and is not the log.
//   - [riskprop/party/analysis] has a bank's results: ranked accounts and their explanations.
//   - [riskprop/party/audit] has the findings of an audit, and the register of sessions.
//
// # The other packages
//
// These are exported for riskprop's own commands and tests. They stay compatible, but lack the
// guards of the entry point. A program meets a few of their types in outcomes, errors and
// callbacks. New code goes below party/internal, which docs/architecture.md maps.
//
// The protocols:
//
//   - [riskprop/party/keygen] and [riskprop/party/propagate] have the rounds that a [Machine] runs.
//   - [riskprop/party/month] folds the events by which banks agree to start a month. It only reads
//     them: a bank's work in a month is riskprop.Month.
//   - [riskprop/party/plain] computes the same scores without encryption.
//   - [riskprop/schema] defines the records, their subjects and their signatures.
//
// Running them:
//
//   - [riskprop/party/node] connects a machine to a log.
//   - [riskprop/party/client] logs a party in at the servers.
//   - [riskprop/party/session] looks sessions up on a log, and follows their progress.
//   - [riskprop/party/local] runs all banks in one process. It has nothing to do with a bank's
//     local report, which is in package analysis.
//
// A bank's data:
//
//   - [riskprop/party/export] has a child process convert the tables that a bank's system exports.
//   - [riskprop/party/ledger/tabular] and [riskprop/party/dates] parse tables and dates.
//   - [riskprop/party/learn] computes initial scores from a model of past reports.
//   - [riskprop/party/cache] keeps parsed ledgers and training features.
//   - [riskprop/party/cases] groups alerts into cases.
//   - [riskprop/exampledata] has example banks, and generates larger ones.
//
// The log:
//
//   - [riskprop/bus] is its interface. [riskprop/bus/jet] implements it on JetStream,
//     [riskprop/bus/mem] in memory, and [riskprop/bus/archive] in an evidence file.
//   - [riskprop/bus/natsserver] embeds a server. [riskprop/bus/serverconf] and
//     [riskprop/bus/certificate] generate the servers' files.
//
// Cryptography:
//
//   - [riskprop/crypto/paillier] is the threshold encryption. Its key comes from
//     [riskprop/crypto/biprime], with the secret sharing of [riskprop/crypto/shamir].
//   - [riskprop/crypto/ladder] finds the highest scores without opening the others.
//   - [riskprop/crypto/seal] encrypts a message for its recipient.
//   - [riskprop/crypto/modular], [riskprop/crypto/fixed] and [riskprop/crypto/sample] provide
//     modular arithmetic, fixed-point numbers and random integers.
//
// Utilities:
//
//   - [riskprop/bus/disk] writes files atomically, [riskprop/party/human] formats values, and
//     [riskprop/party/parallel] spreads loops over the processors.
//   - [riskprop/party/partytest], [riskprop/party/partytest/testbed],
//     [riskprop/party/partytest/long], [riskprop/party/partytest/hermetic], [riskprop/bus/bustest],
//     [riskprop/bus/linktest], [riskprop/bus/serverconf/servertest] and
//     [riskprop/crypto/paillier/pailliertest] support tests.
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
