package config

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"

	"riskprop/bus/disk"
)

// readFile reads a regular file or pipe of at most 64 KiB. If check is non-nil, it is called first
// and can reject the file.
func readFile(path string, check func(os.FileInfo) error) ([]byte, error) {
	return readUpTo(path, maxFile, check)
}

// readPublic reads a non-secret text file, and converts UTF-16 to UTF-8. The size limit is
// maxInvitation for invitations and maxFile otherwise.
func readPublic(path string) ([]byte, error) {
	data, err := ReadFile(path, maxInvitation)
	text := disk.DecodeUTF16(data)
	if len(data) > maxFile && !isInvitation(text) {
		return readFile(path, nil) // reread to produce the size limit error
	}
	return text, err
}

// ReadFile reads a regular file or a pipe of at most limit bytes. It does not wait for a writer to
// open a named pipe.
func ReadFile(path string, limit int) ([]byte, error) { return readUpTo(path, limit, nil) }

// readUpTo is like readFile but accepts up to limit bytes.
func readUpTo(path string, limit int, check func(os.FileInfo) error) ([]byte, error) {
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // do not wait for a named pipe's writer
	if err != nil {
		return nil, fmt.Errorf("cannot read: %w", err)
	}
	data, err := readOpen(file, limit, check)
	if err := errors.Join(err, file.Close()); err != nil {
		clear(data)
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return data, nil
}

// CheckPrivate returns an error if the secret file at path is accessible to users other than its
// owner. A non-root process also accepts a group-readable file owned by root. Permissions are not
// checked on Windows, and the file is not read.
func CheckPrivate(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if err := checkPrivate(info); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

func readOpen(file *os.File, limit int, check func(os.FileInfo) error) ([]byte, error) {
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	switch {
	case !info.Mode().IsRegular() && info.Mode().Type() != os.ModeNamedPipe:
		return nil, errors.New("this is not a regular file")
	case info.Size() > int64(limit):
		return nil, fmt.Errorf("the file is too large: %d bytes, limit %d", info.Size(), limit)
	}
	if check != nil {
		if err := check(info); err != nil {
			return nil, err
		}
	}
	if info.Mode().IsRegular() { // shrink limit, since readAll allocates that many bytes
		limit = cmp.Or(int(info.Size()), min(limit, maxInvitation))
	}
	data, err := readAll(file, limit)
	if err != nil {
		return data, fmt.Errorf("cannot read the file: %w", err)
	}
	return data, nil
}

// readAll reads up to limit bytes into a single buffer, so that reallocation leaves no copy of a
// secret in memory. The caller must wipe the result, even on error.
func readAll(r io.Reader, limit int) ([]byte, error) {
	buffer := make([]byte, limit+1)
	n := 0
	for {
		read, err := r.Read(buffer[n:])
		n += read
		switch {
		case err == io.EOF:
			return buffer[:n], nil
		case err != nil:
			return buffer[:n], err
		case n > limit:
			return buffer, fmt.Errorf("input exceeds %d bytes", limit)
		}
	}
}

// readJWT extracts the JWT from a file such as those written by the NATS tool nsc. The result is
// sent to the servers, so it omits the rest of the file, which may be secret.
func readJWT(path string) (string, error) {
	data, err := readFile(path, nil)
	if err != nil {
		return "", err
	}
	defer clear(data) // a .creds file also contains a secret seed
	jwt := jwtPattern.Find(data)
	if jwt == nil {
		return "", fmt.Errorf("%s: there is no JWT in this file, or it is not UTF-8 text: "+
			"get it from the servers' administrator", path)
	}
	return string(jwt), nil
}
