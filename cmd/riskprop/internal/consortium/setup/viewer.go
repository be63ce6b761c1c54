package setup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/nats-io/nkeys"

	"riskprop/bus/disk"
)

// viewerFile, next to accountsFile, holds the public key of a read-only login for the nats CLI.
// Using a file rather than a flag preserves the login when the accounts are regenerated.
const viewerFile = "viewer.pub"

// readViewer returns the key in a folder's viewerFile, or "" if there is no such file.
func readViewer(dir string) (string, error) {
	path := filepath.Join(dir, viewerFile)
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer file.Close() // read-only, so a close error loses no data
	text, err := io.ReadAll(io.LimitReader(file, 1<<10))
	if err != nil {
		return "", err
	}
	key := strings.TrimSpace(strings.TrimPrefix(string(disk.DecodeUTF16(text)), "\ufeff"))
	if !nkeys.IsValidPublicUserKey(key) { // the value may be a secret seed, so keep it out of the error
		return "", fmt.Errorf("%s:1: expected a user's public key, which begins with U: "+
			"write the output of nats auth nkey show there, or remove the file", path)
	}
	return key, nil
}
