package config

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
)

// minPassphrase is the smallest number of bytes in a new passphrase. Whoever has the encrypted file
// can try a few passphrases a second on each core.
const minPassphrase = 12

// Passphrase says where a passphrase comes from. The zero value is the terminal.
type Passphrase struct {
	File    string   // which has it in its first line; only its owner has access
	Command []string // prints it in its first line; a program and its arguments, without a shell
}

// Asked reports whether somebody has to be asked for the passphrase.
func (p Passphrase) Asked() bool { return p.File == "" && len(p.Command) == 0 }

// String returns where the passphrase comes from.
func (p Passphrase) String() string {
	if p.File != "" {
		return p.File
	}
	return "the output of " + p.Command[0]
}

// Read returns the passphrase. The caller wipes it.
func (p Passphrase) Read(ctx context.Context) (line []byte, err error) {
	var data []byte
	if p.File != "" {
		data, err = readFile(p.File, checkPrivate)
	} else {
		data, err = output(ctx, p.Command)
	}
	defer clear(data)
	if err != nil {
		return nil, err
	}
	line, _, _ = bytes.Cut(data, []byte("\n"))
	line = bytes.TrimSuffix(line, []byte("\r"))
	if err := checkPassphrase(line); err != nil {
		return nil, fmt.Errorf("%s: %w", p, err)
	}
	return bytes.Clone(line), nil
}

// ReadNew returns a passphrase for a file that is going to be encrypted. The caller wipes it.
func (p Passphrase) ReadNew(ctx context.Context) ([]byte, error) {
	line, err := p.Read(ctx)
	if err != nil {
		return nil, err
	}
	if err := CheckNewPassphrase(line); err != nil {
		clear(line)
		return nil, fmt.Errorf("%s: %w", p, err)
	}
	return line, nil
}

// CheckNewPassphrase returns an error if a passphrase is too short for a new file.
// It is exported for riskprop's own commands.
func CheckNewPassphrase(passphrase []byte) error {
	if len(passphrase) < minPassphrase {
		return fmt.Errorf("the passphrase is too short: choose one of at least %d characters, "+
			"such as four random words", minPassphrase)
	}
	return nil
}

// output returns what a command prints, at most 64 KiB. The caller wipes it, also if there is an
// error. What the command says on standard error can be seen by the user.
func output(ctx context.Context, command []string) ([]byte, error) {
	c := exec.CommandContext(ctx, command[0], command[1:]...)
	c.Stdin, c.Stderr = os.Stdin, os.Stderr
	pipe, err := c.StdoutPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("passphrase_command: %w", err)
	}
	defer context.AfterFunc(ctx, func() { _ = pipe.Close() })() // others may have it open, and stay after the command
	data, err := readAll(pipe, maxFile)
	if err != nil {
		_ = c.Process.Kill() // it may not end by itself while it cannot write
		_ = c.Wait()
	} else {
		err = c.Wait()
	}
	if err != nil {
		return data, fmt.Errorf("passphrase_command: %s: %w", command[0], err)
	}
	return data, nil
}
