package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"riskprop/party/human"
)

// shortFlags maps flag names to their short forms, which are shared across commands.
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

// refuseEmptyItems makes every list flag reject an empty value or item, as an unset shell variable
// leaves it. The parser would drop it, so that "forget --hold" would succeed and hold nothing.
func refuseEmptyItems(k *kong.Kong) error {
	for _, command := range k.Model.Leaves(false) {
		for _, flag := range command.Flags {
			if flag.Target.Kind() == reflect.Slice {
				flag.Mapper = nonEmptyItems{flag.Mapper}
			}
		}
	}
	return nil
}

type nonEmptyItems struct{ list kong.Mapper }

func (m nonEmptyItems) Decode(c *kong.DecodeContext, target reflect.Value) error {
	text, given := c.Scan.Peek().Value.(string)
	items := kong.SplitEscaped(text+" ", c.Value.Tag.Sep) // the space keeps an empty last item
	if given && slices.ContainsFunc(items, func(item string) bool { return strings.TrimSpace(item) == "" }) {
		return errors.New("a value is empty: check for an unset variable or a stray comma, or omit the flag")
	}
	return m.list.Decode(c, target)
}

// guessedCommands holds advice for commands that do not exist but that users are likely to try. The
// parser itself suggests only similar spellings.
var guessedCommands = map[string]string{
	"run":    "riskprop demo runs all banks, and riskprop party runs one",
	"verify": "riskprop audit verifies a session, and riskprop check validates a bank's data",
	"hold":   "riskprop forget --hold sets a legal hold",
	"keygen": "riskprop init creates a party's own keys, and riskprop party generates the joint key in each session",
}

// usageError adds advice to the parse error err. args must not be empty.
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
	return fmt.Errorf("%s (see %s --help)", reword(err.Error()), command)
}

// rewordings pairs regular expressions matching kong's errors with their replacements.
var rewordings = [][2]string{
	{`^(--[\w-]+): expected [\w ]+ but got ".*" \((?:<EOL>|\w+ flag)\)`, "$1: missing value"},
	{`expected a float but got (".*%") \(string\)`, "expected a number without %, such as 0.02 for 2%, got $1"},
	{`expected a float but got (".*") \(string\)`, "expected a number such as 0.5, got $1"},
	{`expected a valid \d+ bit u?int but got ("-?\d+")`, "$1 is out of range"},
	{`expected a valid \d+ bit u?int but got`, "expected a whole number, got"},
	{`^--delta: delta\b`, "--delta"},
	{`^missing flags: --config=FILE.*`, "$0: " + addConfig},
	{`^missing flags: --from=PRESET or .*`, "missing flags: draft a mapping with --suggest, " +
		"then convert with --map=FILE (or --from=PRESET) and --out=DIR"},
	{`^missing flags: --suggest or --out=DIR`, "missing flags: --out=DIR"},
}

// reword replaces the parser's jargon with plain words, and keeps its suggestions.
func reword(text string) string {
	for _, r := range rewordings {
		text = regexp.MustCompile(r[0]).ReplaceAllString(text, r[1])
	}
	return text
}

// adviseFolder adds a hint to use -c if err is about an unexpected argument that names a party's
// folder.
func adviseFolder(command *kong.Node, err error) error {
	argument, unexpected := strings.CutPrefix(err.Error(), "unexpected argument ")
	takesConfig := slices.ContainsFunc(command.Flags, func(f *kong.Flag) bool { return f.Name == "config" })
	if _, statErr := os.Stat(filepath.Join(argument, defaultConfig)); !unexpected || !takesConfig || statErr != nil {
		return err
	}
	return fmt.Errorf("%w: use -c %s", err, human.ShellWord(argument))
}
