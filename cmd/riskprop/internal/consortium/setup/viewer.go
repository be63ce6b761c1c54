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
)

// viewerFile, beside the accounts, has the public key of a read-only login for the nats CLI. It is a
// file and not a flag, so that the login lasts when the accounts are written anew.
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
	defer file.Close() // it is only read
	text, err := io.ReadAll(io.LimitReader(file, 1<<10))
	if err != nil {
		return "", err
	}
	key := strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff"))
	if !nkeys.IsValidPublicUserKey(key) { // it may be a seed, so the error does not show it
		return "", fmt.Errorf("%s:1: expected a user's public key, which begins with U: "+
			"write the output of nats auth nkey show there, in UTF-8, or remove the file", path)
	}
	return key, nil
}
