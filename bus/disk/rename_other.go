//go:build !linux

package disk

import "errors"

func renameExclusive(_, _ string) error { return errors.ErrUnsupported }
