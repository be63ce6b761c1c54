package ui

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"

	"riskprop/party/config"
)

// errNoTerminal is returned when a passphrase prompt is needed but standard input is not a
// terminal.
var errNoTerminal = errors.New("cannot prompt for the passphrase without a terminal: " +
	"put it on the first line of a file with mode 0600 and use --passphrase-file, or set passphrase_file or " +
	"passphrase_command in the party's configuration")

// KnownPassphrase returns a function that reads an existing passphrase from the configured file or
// command. If neither is set, the function prompts at the terminal, with name identifying the
// encrypted file. The caller must wipe the passphrase.
func (u *UI) KnownPassphrase(ctx context.Context, from config.Passphrase, name string) func() ([]byte, error) {
	return func() ([]byte, error) {
		if !from.Asked() {
			return from.Read(ctx)
		}
		return readTerminal(ctx, u, "Passphrase for "+name)
	}
}

// NewPassphrase reads a new passphrase from file, or prompts for it twice if file is "". The caller
// must wipe the result.
func (u *UI) NewPassphrase(ctx context.Context, file, name string) ([]byte, error) {
	if file != "" {
		passphrase, err := config.Passphrase{File: file}.ReadNew(ctx)
		if flaw := untypable(passphrase); flaw != "" {
			u.Warn("the passphrase in %s %s, so typing its words will not open %s: "+
				"keep that file, or correct it and start again", file, flaw, name)
		}
		return passphrase, err
	}
	first, err := readTerminal(ctx, u, "New passphrase for "+name)
	if err != nil {
		return nil, fmt.Errorf("%s needs a passphrase: %w", name, err)
	}
	if err := config.CheckNewPassphrase(first); err != nil {
		clear(first)
		return nil, err
	}
	second, err := readTerminal(ctx, u, "Repeat the passphrase")
	defer clear(second)
	if err == nil && !bytes.Equal(first, second) {
		err = errors.New("the passphrases do not match")
	}
	if err != nil {
		clear(first)
		return nil, err
	}
	return first, nil
}

// untypable describes a part of a passphrase that its author is unlikely to know about, or returns
// "". The echo command of cmd.exe, for example, writes an old code page and often a trailing space.
// Such passphrases are not rejected, because a file of random bytes is a good passphrase.
func untypable(passphrase []byte) string {
	switch {
	case !utf8.Valid(passphrase) || bytes.ContainsFunc(passphrase, unicode.IsControl):
		return "is not UTF-8 text"
	case len(bytes.TrimSpace(passphrase)) < len(passphrase):
		return "begins or ends with a space"
	}
	return ""
}

// readTerminal prompts for a passphrase with echo disabled. If ctx is cancelled, it restores the
// terminal and returns an error.
func readTerminal(ctx context.Context, u *UI, prompt string) ([]byte, error) {
	terminal := int(os.Stdin.Fd())
	state, err := term.GetState(terminal)
	if err != nil {
		return nil, errNoTerminal
	}
	u.prompt(markBreaks(prompt) + ": ")
	defer u.prompt("\n")
	type answer struct {
		text []byte
		err  error
	}
	answers := make(chan answer, 1)
	go func() { // may outlive ctx: the read blocks until a line is entered or the process exits
		text, err := term.ReadPassword(terminal)
		answers <- answer{text, err}
	}()
	select {
	case <-ctx.Done():
		return nil, errors.Join(context.Cause(ctx), term.Restore(terminal, state))
	case a := <-answers:
		switch {
		case errors.Is(a.err, io.EOF) || (a.err == nil && len(a.text) == 0):
			return nil, errors.New("no passphrase was entered")
		case a.err != nil:
			return nil, fmt.Errorf("read the passphrase: %w", a.err)
		}
		return a.text, nil
	}
}
