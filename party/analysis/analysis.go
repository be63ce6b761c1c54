// Package analysis tells a bank what the scores of its accounts mean: which to look at first, why,
// and what it would not have seen without the others. All of that is computed from the bank's own
// data and the scores.
//
// A [Result] has the ranked accounts, and writes scores.csv, run.json and report.html; docs/outputs.md
// describes them. [Alone] is the local baseline, and [Compare] compares two runs.
//
// The columns rise, rank, percentile and list follow from the scores alone. An audit checks them, also
// in old files, so they must keep their meaning.
package analysis
