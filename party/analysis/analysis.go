// Package analysis interprets a bank's scores: it ranks the accounts, attributes each score to its
// sources, and compares it with the local baseline, which is what the bank can compute alone. It
// needs only the bank's own data and its scores.
//
// A [Result] comes from a session ([Joint]), from the baseline ([Alone]) or from files ([Read]).
// [NewReport] combines it with the outcomes of investigations and with earlier runs. The [Report]
// groups the alerts into cases, and writes the files that docs/outputs.md describes. [Compare]
// compares two runs, and [Judge] measures precision and recall.
//
// The columns rise, rank, percentile and list are derived from the scores and their components.
// Audits check these columns, even in old files, so their meaning must not change.
//
// A program needs [Result], [Read] and [Alone]. The rest is exported for riskprop's own commands.
// Programs should start at [riskprop/party/riskprop].
package analysis
