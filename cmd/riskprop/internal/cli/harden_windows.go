package cli

// harden does nothing, because Windows writes no core dumps by default.
func harden() {}
