// Package export lists the files of a bank's data export and converts them in a child process, so
// that the process holding the bank's secret identity does not parse the tables.
//
// This package is exported for riskprop's own commands. Programs should use
// [riskprop/party/riskprop].
//
// # Converting an export
//
// The child is the hidden command "riskprop prepare-export". It reads one JSON [Request] from
// standard input. Paths must be UTF-8, and "previous" is optional.
//
//	{"version": 1, "body": {"bank": "bob", "month": "2026-11", "export": "exports/2026-11",
//	  "mapping": "mapping.yaml", "invitation": "accepted-invitation.txt",
//	  "previous": "data/2026-10/bob", "out": "staging"}}
//
// The child writes the folder OUT/BANK as "prepare --days" does, and prints one [Reply]. Before
// that, it may report progress, in percentages that increase strictly, between 1 and 100.
//
//	{"version": 1, "percent": 35}
//	{"version": 1, "body": {"read": 70, "kept": 68}}
//
// The exit status is 0 even if the export is refused; any other status means that the child failed.
// Its standard error is discarded, since a crash could print customer data. The child exits as soon
// as its standard input closes, so the parent keeps it open until the reply.
//
// Both sides ignore unknown keys, and refuse another version or a message over 8 MB. A reply
// contains the last 200 warnings and a count of the others. Warnings and the error are truncated to
// 4,000 characters.
//
// # Converting labels
//
// Labels in xlsx or Parquet are parsed by another child, which package config starts as
// "riskprop prepare-labels -- FILE ID LABEL DATE...", where the arguments after FILE are column
// names. It prints the table as CSV, keeping each row's line number and leaving other columns
// empty. A zero byte follows, and then a JSON object with the lists "warnings" and "problems". The
// parent reads at most 256 MiB, and waits at most ten minutes.
package export
