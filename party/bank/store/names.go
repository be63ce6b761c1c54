package store

// Names of the files in a bank's data folder.
const (
	AccountsFile     = "accounts.csv"
	TransactionsFile = "transactions.csv"
	MarginFile       = "margin.csv"      // optional: payments booked just outside the period
	LabelsFile       = "labels.csv"      // optional: known launderers and accounts already reported
	LabelFormatFile  = "labels.yaml"     // optional: the columns and words of the labels file beside it
	ReasonsFile      = "reasons.csv"     // optional: a model's explanations of the initial scores
	WeakModelFile    = "weak-model.json" // present if that model is hardly better than chance

	// "riskprop prepare" also writes these two, which do not affect scores.
	TotalsFile   = "totals.json"
	AdjacentFile = "adjacent.csv" // payments with other banks dated just outside the prepared date range

	// UnscaledFile is a copy of the accounts file with the scores as they were before scaling to
	// the agreed mean. It allows a month to be repeated without the original export.
	UnscaledFile = "unscaled.csv"

	recordFile  = "monthly.json"
	ListedFile  = ".riskprop-listed.json" // a spare record of the alerts that the month's reports have listed
	cacheFolder = ".riskprop-cache"
)

// LabelFiles lists the names that a labels file can have, in order of preference.
var LabelFiles = []string{LabelsFile, "labels.xlsx", "labels.parquet"}

// Names of the files in a [CacheDir].
const (
	CachedLedger   = "ledger"
	CachedFeatures = "features"
)

// Names of the files in the results folder of a run.
const (
	RunFile       = "run.json"
	ScoresFile    = "scores.csv"
	UnrankedFile  = "scores-unranked.csv" // the raw scores, if the session's data cannot be reloaded for ranking
	UnmatchedFile = "unmatched.csv"       // edges to reconcile; contains other banks' account ids
	FrozenFile    = "alerts.json"         // the run's alerts as they were when its results were first written
	EarnedFile    = "earned.json"         // what became of the alerts of earlier months
	CasesFile     = "cases.csv"
	GraphFile     = "cases.graphml"
	ReportFile    = "report.html"
)

// LocalPrefix is prepended to a local report's file names, except [RunFile], so that searches for
// joint results do not match them.
const LocalPrefix = "local-"

const (
	localScores = LocalPrefix + ScoresFile
	localFrozen = LocalPrefix + FrozenFile
	localEarned = LocalPrefix + EarnedFile
	localCases  = LocalPrefix + CasesFile
	localGraph  = LocalPrefix + GraphFile
	localPage   = LocalPrefix + ReportFile
)
