//go:build unix

package ui

import "os"

// enableEscapes returns true, because Unix terminals always interpret ANSI escape codes.
func enableEscapes(*os.File) bool { return true }
