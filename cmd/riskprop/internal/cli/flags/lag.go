package flags

// Lag has the flag --ignore-lag of the commands that report on sessions. These fail if the common
// stream lacks a member's latest head. A member can write a head that the common stream never
// takes, so users need a way to override that check.
type Lag struct {
	IgnoreLag []string `placeholder:"NAME" help:"Warn instead of failing if the log does not deliver these members' latest heads."`
}
