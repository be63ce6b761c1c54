// Package party implements the state machine with which every party processes the shared log.
//
// A [Machine] consumes events (heads and parts accepted by schema.Open) and returns effects:
// records to append, parts to fetch, or the end of the session. Package party/node performs them;
// the machine uses no clock, file or network. Its behaviour is determined by its session, its
// [Identity], its input and the log. The exception is ML-KEM encapsulation, which uses system
// randomness; the party saves the result on the log, encrypted to itself. PROTOCOL.md in this
// directory specifies the protocols, and SECURITY.md describes the threat model.
//
// Programs start at [riskprop/party/riskprop]. The map below starts at the protocol.
//
// # The reducer
//
//   - [Machine] is the reducer: it folds the log's records into a party's state. [riskprop/schema]
//     defines these records, with their subjects and signatures.
//   - [riskprop/party/node] connects a machine to a log.
//
// # The rounds
//
//   - [riskprop/party/keygen] generates a key that no bank holds alone.
//   - [riskprop/party/propagate] matches the banks' payments, propagates the scores under that key
//     and releases the alerts. [riskprop/party/propagate/plain] computes the same scores without
//     encryption.
//
// # The month
//
//   - [riskprop/party/month] folds the events by which banks agree to start a month.
//   - [riskprop/party/month/step] decides a bank's next step, which riskprop.Month performs.
//   - [riskprop/party/month/alarm] defines the findings that hold a month back.
//
// # A bank's own files
//
//   - [riskprop/party/bank/store] knows the names and formats of the files that a bank keeps.
//   - [riskprop/party/bank/export] converts a bank's exported tables in a child process.
//   - [riskprop/party/bank/learn] computes initial scores from a model of past reports.
//   - [riskprop/party/bank/cache] keeps parsed ledgers and training features.
//
// # The five packages that a program needs
//
//   - [riskprop/party/riskprop] is the entry point. It runs a month, one party, an audit, a worker,
//     or all banks in one process. The other four define its inputs and results.
//   - [riskprop/party/config] reads and verifies configurations, session files and invitations.
//   - [riskprop/party/ledger] defines a bank's input: its accounts and payments. A ledger is
//     private to the bank, unlike the shared log.
//   - [riskprop/party/analysis] defines a bank's results: ranked accounts and their explanations.
//   - [riskprop/party/audit] defines audit findings and the register of sessions.
//
// All other packages are exported for riskprop's own commands and tests, and omit the entry point's
// safety checks. A few of their types appear in outcomes, errors and callbacks.
//
// # Supporting packages
//
// Running a party:
//
//   - [riskprop/party/client] logs a party in to the servers.
//   - [riskprop/party/session] lists the sessions on a log, and follows their progress.
//   - [riskprop/party/logspec] decides which logs a consortium needs, and with which settings.
//   - [riskprop/party/local] runs all banks in one process. It has nothing to do with a bank's
//     local report, which is in package analysis.
//
// Tables:
//
//   - [riskprop/party/ledger/tabular] and [riskprop/party/dates] parse tables and dates.
//   - [riskprop/party/ledger/warning] defines the warnings about them, and which may be logged.
//   - [riskprop/exampledata] provides example banks and generates larger ones.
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
//     [riskprop/bus/linktest], [riskprop/bus/serverconf/servertest],
//     [riskprop/party/ledger/ledgertest] and [riskprop/crypto/paillier/pailliertest] support tests.
//
// # Terms
//
//   - A member is an entry in the roster; a party is the program that acts for it. An auditor only
//     reads.
//   - A message is the data one member sends to another, or to all, in a round. On the log it is
//     split into parts, which are sealed (encrypted and authenticated) unless it is a broadcast.
//   - A head is the signed record that ends a member's turn in a round. It contains the transcript
//     and the digests of the member's parts.
//   - A page is a signed record that precedes a head and lists parts that do not fit in it.
//   - The transcript is a hash chain over the heads of all earlier rounds.
//   - A slot is the address of a record. It is written at most once.
//   - A vote is a head that proposes to complete a round without the members it lists.
//   - An excluded member was omitted from the previous round. It may rejoin.
//   - An abort is a head with which a member ends the session or, in a round with votes, leaves it.
//   - An ignored record is one that no member signed, or that repeats an earlier one.
//
// # Rounds
//
// A protocol is a chain of [Round] values. In each round every member writes its messages, any
// pages, and then its head; a member with nothing to send signs an empty head. Once all heads have
// arrived, a party fetches the parts it can read, verifies every message and advances to the next
// round. It may start fetching while it waits for heads ([Machine.Prefetch]).
//
// The parts of a broadcast can be withheld until all heads are on the log ([Message]), so that no
// member can choose its message after seeing the others'.
//
// In its later rounds, a session may continue without some members as long as a majority remains;
// see [Plan]. Such rounds are decided by votes. [Machine.Vote] returns a party's vote as soon as
// the party has read everything, or else when the caller stops waiting. Once a majority lists the
// same members, those members are excluded and everyone else's messages are used. The log is
// totally ordered, so all parties exclude the same members. The next round does not wait for an
// excluded member, but the member may rejoin.
//
// In these rounds no single member can end the session. A member that aborts or violates the
// protocol is said to have left: the others record the reason ([Machine.LeaveReasons]) and continue
// without it. If no majority agrees, a party may still compute a result from the messages it has
// read ([Machine.FinishAlone]).
//
// # Restart
//
// A machine persists nothing outside the log. (Package riskprop adds a watermark file to detect a
// log rollback.) After a restart it replays the log and reaches the same state. If its head is not
// on the log, it resends the same bytes, because its randomness comes from [Secrets] and sealing is
// deterministic. A party saves a secret or an expensive result for a later round by sending itself
// a sealed message. It does the same with the external randomness that seeds a key generation, and
// the copy on the log takes precedence. Parts that served only to compute the next round's messages
// need not be read again ([Machine.Skip]).
//
// # Errors
//
// [ErrStale] and errors wrapping schema.ErrUntrusted mean that a record was ignored and changed
// nothing. A [Blame] names a member whose signed data violates the protocol. [ErrSplit] means that
// a member signed a different transcript. [Aborted] reports a member's abort. [VerdictOf]
// classifies errors. Bugs cause a panic prefixed with the package name.
//
// A program needs only [Verdict] and the errors of a session, such as [Aborted] and [Blame]. The
// rest is exported for riskprop's own commands. Programs should start at [riskprop/party/riskprop].
package party
