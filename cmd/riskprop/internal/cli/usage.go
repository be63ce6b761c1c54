package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"riskprop/party/human"
)

// shortFlags has the short form of a flag, in every command that has the flag.
var shortFlags = map[string]rune{"config": 'c', "out": 'o'}

func addShortFlags(k *kong.Kong) error {
	for _, command := range k.Model.Leaves(false) {
		for _, flag := range command.Flags {
			for _, name := range append([]string{flag.Name}, flag.Aliases...) {
				flag.Short = cmp.Or(flag.Short, shortFlags[name])
			}
		}
	}
	return nil
}

// guessedCommands has advice for commands that people know from other tools. The parser suggests
// only similar spellings.
var guessedCommands = map[string]string{
	"run":    "riskprop demo runs all banks, and riskprop party runs one",
	"verify": "riskprop audit verifies a session, and riskprop check validates a bank's data",
	"hold":   "riskprop forget --hold sets a legal hold",
	"keygen": "riskprop init creates a party's own keys, and riskprop party generates the joint key in each session",
}

// usageError adds advice to the parser's error about a command line, which has at least one word.
func usageError(args []string, err error) error {
	if advice, ok := guessedCommands[args[0]]; ok {
		return fmt.Errorf("unknown command %q: %s", args[0], advice)
	}
	command := "riskprop"
	parse, ok := errors.AsType[*kong.ParseError](err)
	if ok && parse.Context != nil && parse.Context.Selected() != nil {
		command = parse.Context.Selected().FullPath()
		err = adviseFolder(parse.Context.Selected(), err)
	}
	return fmt.Errorf("%w (see %s --help)", rewordMissingValue(err), command)
}

// missingValue matches the parser's error for a flag that ends the line or precedes another flag.
var missingValue = regexp.MustCompile(`^(--[\w-]+): expected \w+ value but got ".*" \((?:<EOL>|\w+ flag)\)`)

// rewordMissingValue replaces the parser's token names with plain words, and keeps its suggestion.
func rewordMissingValue(err error) error {
	if !missingValue.MatchString(err.Error()) {
		return err
	}
	return errors.New(missingValue.ReplaceAllString(err.Error(), "$1: missing value"))
}

// adviseFolder extends the error about a party's folder that was given without -c.
func adviseFolder(command *kong.Node, err error) error {
	argument, unexpected := strings.CutPrefix(err.Error(), "unexpected argument ")
	takesConfig := slices.ContainsFunc(command.Flags, func(f *kong.Flag) bool { return f.Name == "config" })
	if _, missing := os.Stat(filepath.Join(argument, defaultConfig)); !unexpected || !takesConfig || missing != nil {
		return err
	}
	return fmt.Errorf("%w: use -c %s", err, human.ShellWord(argument))
}
