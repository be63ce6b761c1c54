package kerneltest

// DIT reports whether the calling thread is in Arm's data-independent timing mode. The processor
// must have that mode.
func DIT() bool
