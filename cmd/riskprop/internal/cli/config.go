package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/party/config"
)

// configVariable is the environment variable that supplies a default for --config. The server
// command ignores the variable, because its --config names a NATS configuration file.
const configVariable = "RISKPROP_CONFIG"

// defaultConfig is the name of the configuration file that "riskprop init" writes. If
// $RISKPROP_CONFIG is unset, commands look for this file in the current folder.
const defaultConfig = "config.yaml"

// extendConfigFlags makes --config accept a folder as well as a file, in every command except
// "server". It also extends the flag's help to mention folders and RISKPROP_CONFIG.
func extendConfigFlags(k *kong.Kong) error {
	for _, command := range k.Model.Leaves(false) {
		for _, flag := range command.Flags {
			if flag.Name == "config" && command.Name != "server" {
				flag.Help += configHelp
				flag.Mapper = kong.MapperFunc(decodeConfig)
			}
		}
	}
	return nil
}

const configHelp = " Given a folder, uses its " + defaultConfig + ". Environment: " + configVariable + "."

func decodeConfig(c *kong.DecodeContext, target reflect.Value) error {
	var path string
	err := c.Scan.PopValueInto("string", &path)
	target.SetString(configIn(path))
	return err
}

// configIn returns path/config.yaml if path is a folder, and path otherwise.
func configIn(path string) string {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return filepath.Join(path, defaultConfig)
	}
	return path
}

func hasArgument(c *kong.Context) bool {
	return slices.ContainsFunc(c.Path, func(p *kong.Path) bool { return p.Positional != nil })
}

// readsEvidenceFiles reports whether the invocation audits or replays evidence files rather than
// the log.
func readsEvidenceFiles(c *kong.Context) bool {
	replays := slices.Contains([]string{"audit replay", "replay"}, c.Selected().Path())
	return replays && (hasArgument(c) || flags.Given(c, "file") != nil)
}

// resolveFlag supplies defaults for --config and --session when they are omitted.
func resolveFlag(c *kong.Context, _ *kong.Path, flag *kong.Flag) (any, error) {
	var value string
	var err error
	switch flag.Name {
	case "config":
		value = impliedConfig(c)
	case "session":
		value, err = impliedSession(c)
	}
	if value == "" {
		return nil, err
	}
	return value, nil
}

// impliedConfig returns the default for --config, from the environment or the current folder. It
// returns "" if there is none, or if the invocation takes its input from elsewhere.
func impliedConfig(c *kong.Context) string {
	given := func(name string) bool { return flags.Given(c, name) != nil }
	switch command := c.Selected().Path(); {
	case command == "server",
		command == "check" && (given("data") || hasArgument(c)),
		command == "audit sessions" && given("evidence") && given("consortium"),
		readsEvidenceFiles(c) && !given("as"):
		return ""
	}
	file := os.Getenv(configVariable)
	if _, err := os.Stat(defaultConfig); file == "" && err == nil {
		file = defaultConfig
	}
	return file
}

// impliedSession reads the default for --session from the configuration. It returns "" if the
// command has no such default, or if --month or evidence files are given.
//
// If the configuration cannot be read, impliedSession returns an error for commands that require a
// session. Other commands report the failure themselves.
func impliedSession(c *kong.Context) (string, error) {
	command := c.Selected().Path()
	needed := slices.Contains([]string{"party", "replay", "audit replay", "audit export", "audit grant"}, command)
	optional := slices.Contains([]string{"status", "check", "doctor"}, command)
	if (!needed && !optional) || readsEvidenceFiles(c) || flags.Given(c, "month") != nil {
		return "", nil
	}
	file := configIn(impliedConfig(c))
	if flag := flags.Given(c, "config"); flag != nil {
		file = c.FlagValue(flag).(string)
	}
	// Skip non-regular files: a pipe can be read only once, and the command itself must read the
	// configuration later.
	if info, err := os.Stat(file); file == "" || (err == nil && !info.Mode().IsRegular()) {
		return "", nil
	}
	p, err := config.Load(file, config.ParseParty)
	switch {
	case err == nil:
		return p.Session, nil
	case needed:
		return "", configError{err}
	}
	return "", nil
}

// configError reports a failure to load the configuration while looking up the default --session.
// The command line itself may be valid.
type configError struct{ error }

// firstPartyFolder returns the first subfolder of dir that contains a configuration, or "" if there
// is none.
func firstPartyFolder(dir string) string {
	entries, _ := os.ReadDir(dir) // an unreadable folder has nothing to suggest
	for _, entry := range entries {
		folder := filepath.Join(dir, entry.Name())
		if _, err := os.Stat(filepath.Join(folder, defaultConfig)); err == nil {
			return folder
		}
	}
	return ""
}

const addConfig = "add -c FOLDER, with the folder that riskprop init created"

// adviseConfig appends a remedy to an error about a missing config.yaml or consortium.yaml. An
// error that already ends with advice is returned unchanged.
func adviseConfig(err error) error {
	failed, ok := errors.AsType[*fs.PathError](err)
	if !ok || !errors.Is(failed, fs.ErrNotExist) || !strings.HasSuffix(err.Error(), failed.Error()) {
		return err
	}
	switch name := filepath.Base(failed.Path); {
	case failed.Path == defaultConfig:
		return fmt.Errorf("%w: %s", err, addConfig)
	case name == defaultConfig:
		if party := firstPartyFolder(filepath.Dir(failed.Path)); party != "" {
			return fmt.Errorf("%w: --config needs one party's folder, such as %s", err, party)
		}
		return fmt.Errorf("%w: --config needs one party's folder, which riskprop init creates", err)
	case name == "consortium.yaml":
		return fmt.Errorf("%w: get this file from the operator, or accept an invitation with riskprop join", err)
	}
	return err
}
