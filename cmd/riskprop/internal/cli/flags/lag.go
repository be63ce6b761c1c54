package flags

// Lag provides the --ignore-lag flag for commands that report on sessions. These commands fail if a
// member's latest head has not reached the stream that merges all members' heads. A member can
// write a head that this stream never accepts, so users need a way to override the check.
type Lag struct {
	IgnoreLag []string `placeholder:"NAME" help:"Warn instead of failing if the log does not deliver these members' latest heads."`
}
