package config

import "os"

// checkPrivate accepts every file: on Windows, its mode does not say who has access.
func checkPrivate(os.FileInfo) error { return nil }
