package config

import "os"

// checkPrivate accepts every file, because file modes do not reflect access rights on Windows.
func checkPrivate(os.FileInfo) error { return nil }
