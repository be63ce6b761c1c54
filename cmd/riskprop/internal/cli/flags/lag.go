package flags

// Lag provides the --ignore-lag flag for commands that report on sessions.
//
// The log merges all members' heads (signed records that end a member's turn) into one stream.
// These commands fail if a member's latest head is missing from that stream. A member can write a
// head that the stream never accepts, so users need a way to override the check.
type Lag struct {
	IgnoreLag []string `placeholder:"NAME" help:"Warn instead of failing if the log does not deliver these members' latest heads."`
}
