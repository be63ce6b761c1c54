package flags

// Lag is shared by the commands that report on sessions. A member can write a head that the
// common stream never takes, so there must be a way past the check.
type Lag struct {
	IgnoreLag []string `placeholder:"NAME" help:"Only warn if the log does not deliver the latest heads of these members."`
}
