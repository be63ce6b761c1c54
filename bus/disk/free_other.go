//go:build !linux && !darwin && !freebsd && !windows

package disk

import "errors"

// Free returns errors.ErrUnsupported, because querying free disk space is not implemented on this
// platform.
func Free(string) (int64, error) { return 0, errors.ErrUnsupported }
