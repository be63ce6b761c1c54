package cli

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/alecthomas/kong"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/party/config"
	"riskprop/party/human"
)

// The commands that take a party's configuration, by who can run them.
const (
	operatorCommands = `invite|log (?:create|watch|backup|restore|check)`
	bankCommands     = `monthly|party|join|check|replay|report|explain|request(?: read| write)?|` +
		`audit(?: replay| sessions| export| grant)?|key (?:show|export|import)`
	commonCommands = `doctor|status|forget|log retire`
)

var (
	// namedCommand matches such a command in a message. It also matches quoted text, so that
	// commands in account ids and in other parties' words are skipped.
	namedCommand = regexp.MustCompile(`(?m)"(?:\\.|[^"\\\n])*"|(?:^|[ (])riskprop ` +
		`((` + operatorCommands + `)|(` + bankCommands + `)|` + commonCommands + `)(?:[.,;:]?(?: |$)|\))`)

	// These match the text before a command, back to the start of its clause. The first finds a
	// command that is only mentioned, and the second one that somebody else is to run.
	mention    = regexp.MustCompile(`(\b(as|by|from|which)|\b(deleted|forgotten|released)\b[^:;]*) \(?riskprop $`)
	thirdParty = regexp.MustCompile(`(?i)\b(operator to|must|each|another member|members|a bank|banks have)\b` +
		`([^:;.\n]|\.\S)*$`)

	// ownInput matches the text after a command that already names its input, or needs none.
	ownInput = regexp.MustCompile(`^[^,;:()\n]* (-c|--config|--data|--scores|--file|--help)\b`)
)

// adviser adds the user's -c flag to the commands that messages tell this user to run. Messages
// therefore name commands without that flag.
type adviser struct {
	file string
	args []string // the invocation's arguments, which may be paths that look like a command
	user func() (name string, isOperator bool)
}

// newAdviser returns the adviser for an invocation, or nil if its user needs no -c flag.
func newAdviser(c *kong.Context, line *commandLine) *adviser {
	if c == nil || c.Selected() == nil { // the command line is invalid
		return nil
	}
	command := c.Selected().Path()
	if dir := cmp.Or(string(line.Init.Dir), string(line.Init.Name)); command == "init" && filepath.Clean(dir) != "." {
		user := func() (string, bool) { return string(line.Init.Name), line.Init.Role == "operator" }
		return &adviser{filepath.Join(dir, defaultConfig), c.Args, user}
	}
	flag := flags.Given(c, "config")
	if flag == nil || command == "server" {
		return nil
	}
	file := c.FlagValue(flag).(string)
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return nil
	}
	return &adviser{file, c.Args, sync.OnceValues(func() (string, bool) { return userOf(file, command) })}
}

// userOf returns the name of the party with the configuration file, and whether it is the operator.
func userOf(file, command string) (name string, isOperator bool) {
	p, err := config.Load(file, config.ParseParty)
	if err != nil { // the command reports the error
		return "", false
	}
	c, err := config.Load(p.Consortium, config.ParseConsortium)
	if err != nil { // there is no consortium before the first invitation
		return p.Name, command == "invite"
	}
	return p.Name, c.Operator.Name == p.Name
}

// complete returns text with the -c flag after the name of each command that is meant for the user.
func (a *adviser) complete(text string) string {
	if !strings.Contains(text, "riskprop ") {
		return text
	}
	var b strings.Builder
	copied := 0
	for _, at := range namedCommand.FindAllStringSubmatchIndex(text, -1) {
		start, end := at[2], at[3]
		if start < 0 || ownInput.MatchString(text[end:]) || a.isArgument(text[start:], end-start) {
			continue
		}
		line := text[strings.LastIndex(text[:start], "\n")+1 : start]
		if a.isAddressed(line, at[4] >= 0, at[6] >= 0) {
			b.WriteString(text[copied:end] + " -c " + human.Inline(human.ShellWord(a.file)))
			copied = end
		}
	}
	return b.String() + text[copied:]
}

// isArgument reports whether text, which starts with n bytes that look like a command's name, is
// the rest of an argument such as the folder "riskprop report 2026".
func (a *adviser) isArgument(text string, n int) bool {
	return slices.ContainsFunc(a.args, func(arg string) bool {
		_, rest, _ := strings.Cut(filepath.Clean(arg), "riskprop ")
		return len(rest) > n && strings.HasPrefix(text, rest)
	})
}

// isAddressed reports whether the user is to run a command, given the line up to its name.
func (a *adviser) isAddressed(line string, forOperator, forBank bool) bool {
	name, isOperator := a.user()
	switch {
	case mention.MatchString(line), forBank && isOperator:
		return false
	case forOperator:
		return isOperator
	}
	isOwnRow := strings.HasPrefix(strings.TrimSpace(line), name+"  ") // in a table of banks
	asksOperator := isOperator && strings.HasSuffix(line, "the operator to run riskprop ")
	return isOwnRow || asksOperator || !thirdParty.MatchString(line)
}
