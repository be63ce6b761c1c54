package jet

import (
	"fmt"
	"syscall"
)

// explainStorage adds the log's storage requirement to err if the servers refused a stream for lack
// of space. Servers do not tell clients how much space is available. The new error wraps
// syscall.ENOSPC. The alternative argument is appended to the error's remedy.
func (o *operator) explainStorage(err error, alternative string) error {
	const mb = 1_000_000
	parts, heads := max(0, o.partsConfig("").MaxBytes), max(0, o.headsConfig("").MaxBytes)
	need := (parts+heads)*int64(len(o.want.Members)) + max(0, o.commonConfig().MaxBytes)
	if !isOutOfStorage(apiError(err)) || need == 0 {
		return err
	}
	needMB := (need + mb - 1) / mb
	freeMB := (4*needMB + 2) / 3 // by default, a server may use 75 % of the free space
	cause := fmt.Sprintf("%s of the log %s: it needs %d MB on each server "+
		"(for each member, a quota of %d MB and %d MB for heads), which by default takes %d MB of free space "+
		"beyond what other streams reserve", disksTooSmall, o.want.Name, needMB, parts/mb, heads/mb, freeMB)
	return problem(cause, enlargeDisks+alternative, syscall.ENOSPC, errTooLarge, err)
}
