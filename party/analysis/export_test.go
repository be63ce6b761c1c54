package analysis

import "riskprop/bus/disk"

// Write writes the files returned by [Result.Files] to dir.
func (r *Result) Write(dir string) error {
	return disk.Output{Dir: dir, Private: true}.Write(r.Files("")...)
}
