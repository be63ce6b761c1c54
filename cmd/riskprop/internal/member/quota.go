package member

// FirstQuota is what each member may store on a new log, in bytes.
const FirstQuota = 1e9

// EnlargeCommon is the remedy for a common stream that is nearly full.
const EnlargeCommon = "have the account's disk_max_stream_bytes raised and run riskprop log create --quota, or begin a new log"
