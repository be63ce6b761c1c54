package cli

// harden does nothing: Windows writes no core dump unless it is told to.
func harden() {}
