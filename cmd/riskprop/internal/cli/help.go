package cli

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"riskprop/cmd/riskprop/internal/cli/ui"
)

// helpText holds the text printed after each command's flags, in sections headed "== COMMAND".
//
//go:embed help.txt
var helpText string

var helpOptions = kong.HelpOptions{
	Compact: true, FlagsLast: true, WrapUpperBound: 100, ValueFormatter: kong.DefaultHelpValueFormatter,
}

// epilogue returns a command's section of helpText, or "".
func epilogue(command *kong.Node) string {
	_, rest, _ := strings.Cut(helpText, "== "+command.FullPath()+"\n")
	section, _, _ := strings.Cut(rest, "\n== ")
	return strings.TrimSpace(section)
}

// printHelp prints kong's help, followed by the command's section of help.txt, which is printed
// separately so that kong does not reflow it. The top-level help lists only commands tagged "main".
func printHelp(options kong.HelpOptions, c *kong.Context) error {
	if command := c.Selected(); command != nil {
		return writeHelp(options, c, epilogue(command))
	}
	all := c.Model.Children
	defer func() { c.Model.Children = all }()
	c.Model.Children = slices.DeleteFunc(slices.Clone(all), func(n *kong.Node) bool { return !n.Tag.Has("main") })
	options.NoExpandSubcommands = true
	return writeHelp(options, c, `Start with "riskprop demo". "riskprop help --all" lists all commands.`)
}

func writeHelp(options kong.HelpOptions, c *kong.Context, epilogue string) error {
	err := kong.DefaultHelpPrinter(options, c)
	if epilogue != "" && err == nil {
		_, err = fmt.Fprintf(c.Stdout, "\n%s\n", epilogue)
	}
	return err
}

type helpCommand struct {
	Command []string `arg:"" optional:"" help:"A command, such as party or log backup."`
	All     bool     `help:"List all commands and exit statuses."`
}

// Validate returns an error for a command that does not exist.
func (h helpCommand) Validate(c *kong.Context) error {
	if node, rest := descend(c.Model.Node, h.Command); len(rest) > 0 {
		return fmt.Errorf("%s has no command %q", node.FullPath(), rest[0])
	}
	return nil
}

// Run prints the same help as COMMAND --help, or lists all commands.
func (h helpCommand) Run(c *kong.Context) error {
	if h.All && h.Command == nil {
		root, err := kong.Trace(c.Kong, nil)
		if err != nil {
			return err
		}
		return writeHelp(helpOptions, root, epilogue(c.Model.Node))
	}
	_, _ = c.Kong.Parse(append(h.Command, "--help")) // prints the help, then may fail on missing required flags
	return nil
}

// descend follows the subcommand names at the start of words down the command tree from node. It
// returns the node reached and the remaining words.
func descend(node *kong.Node, words []string) (*kong.Node, []string) {
	for _, child := range node.Children {
		if len(words) > 0 && child.Name == words[0] {
			return descend(child, words[1:])
		}
	}
	return node, words
}

type completionCommand struct {
	Shell string  `arg:"" enum:"bash,zsh,fish" help:"bash, zsh or fish."`
	Line  *string `hidden:"" help:"Print the completions of a command line, for the script."`
}

// completionScripts holds each shell's completion script. The scripts ask riskprop for candidates,
// and fall back to file names.
var completionScripts = map[string]string{
	"bash": `_riskprop() {
	local words=($(riskprop completion bash --line="${COMP_LINE:0:COMP_POINT}" 2>/dev/null))
	COMPREPLY=("${words[@]#*=}")
}
complete -o default -F _riskprop riskprop`,
	"zsh": `#compdef riskprop
_riskprop() {
	compadd -- $(riskprop completion zsh --line="${words[1,CURRENT-1]} $PREFIX" 2>/dev/null) ||
		{ compset -P '--*='; _files }
}
if [[ $funcstack[1] == _riskprop ]]; then _riskprop; else compdef _riskprop riskprop; fi`,
	"fish": `function __riskprop
	riskprop completion fish --line=(commandline -cp | string join ' ') 2>/dev/null | string match -e ''
end
complete -c riskprop -f -n '__riskprop >/dev/null' -a '(__riskprop)'`,
}

// Run prints the shell's completion script or, with --line, the completions for that line.
func (o completionCommand) Run(c *kong.Context, u *ui.UI) error {
	if o.Line == nil {
		u.Verbatim(completionScripts[o.Shell])
		return nil
	}
	for _, word := range complete(c.Model.Node, *o.Line) {
		u.Answer("%s", word)
	}
	return nil
}

// complete returns the commands, flags or enum values that complete the last word of a line.
func complete(root *kong.Node, line string) (candidates []string) {
	partial := line[strings.LastIndexAny(line, " \t\n")+1:]
	words := strings.Fields(strings.TrimSuffix(line, partial))
	if len(words) == 0 {
		return nil
	}
	// Only global flags can precede a command, and they take no value.
	names := slices.DeleteFunc(slices.Clone(words[1:]), func(w string) bool { return w[0] == '-' || w == "help" })
	node, rest := descend(root, names)
	flags := slices.Concat(cmp.Or(node.DefaultCmd, node).AllFlags(true)...)
	name, prefix := words[len(words)-1], ""
	if before, _, ok := strings.Cut(partial, "="); ok {
		name, prefix = before, before+"="
	}
	takesValue := slices.IndexFunc(flags, func(f *kong.Flag) bool {
		return !f.IsBool() && (name == "--"+f.Name || name == "-"+string(f.Short))
	})
	switch {
	case takesValue >= 0:
		for _, value := range flags[takesValue].EnumSlice() {
			candidates = append(candidates, prefix+value)
		}
	case strings.HasPrefix(partial, "-"):
		for _, flag := range flags {
			candidates = append(candidates, "--"+flag.Name)
		}
	case len(rest) < len(node.Positional):
		candidates = node.Positional[len(rest)].EnumSlice()
	case len(rest) == 0:
		for _, child := range node.Children {
			if !child.Hidden {
				candidates = append(candidates, child.Name)
			}
		}
	}
	return slices.DeleteFunc(candidates, func(c string) bool { return c == prefix || !strings.HasPrefix(c, partial) })
}
