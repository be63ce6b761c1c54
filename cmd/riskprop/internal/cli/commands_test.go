package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"riskprop/party/partytest/long"
)

// A parser that skips the other commands prints the same help and errors as the complete one.
func TestSkipOtherCommands(t *testing.T) {
	long.NoRace(t)
	noExit := kong.Exit(func(int) {})
	answer := func(parser *kong.Kong, args []string) string {
		var out strings.Builder
		parser.Stdout = &out
		_, err := parser.Parse(args)
		return fmt.Sprint(&out, err)
	}
	lines := []string{"--help", "montly", "Monthly", "serverconfig", "-q demo --help", "help demo", "print", "log"}
	commands := newParser(new(commandLine)).Model.Children
	for _, command := range commands {
		lines = append(lines, command.Name+" --help", command.Name+" status --confi")
		built := newParser(new(commandLine), skipOtherCommands([]string{command.Name})).Model.Children
		if needsAll := command.Tag.Group == "other"; needsAll != (len(built) == len(commands)) {
			t.Errorf("%s builds %d of %d commands", command.Name, len(built), len(commands))
		}
	}
	for _, line := range lines[:long.Count(len(lines))] {
		args := strings.Fields(line)
		want := answer(newParser(new(commandLine), noExit), args)
		if got := answer(newParser(new(commandLine), noExit, skipOtherCommands(args)), args); got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", line, got, want)
		}
	}
}
