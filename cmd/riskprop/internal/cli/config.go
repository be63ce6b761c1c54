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

// configVariable stands in for --config, except for server, whose configuration is no party's.
const configVariable = "RISKPROP_CONFIG"

// defaultConfig, as init writes it, stands in for the variable if the current folder has it.
const defaultConfig = "config.yaml"

// describeConfig lets a party's --config take the party's folder, and names the variable in its
// help.
func describeConfig(k *kong.Kong) error {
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

// configIn returns the configuration in a folder, and any other path as it is.
func configIn(path string) string {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return filepath.Join(path, defaultConfig)
	}
	return path
}

func hasArgument(c *kong.Context) bool {
	return slices.ContainsFunc(c.Path, func(p *kong.Path) bool { return p.Positional != nil })
}

// readsFiles reports whether the call audits or replays evidence files, in place of a log.
func readsFiles(c *kong.Context) bool {
	replays := slices.Contains([]string{"audit replay", "replay"}, c.Selected().Path())
	return replays && (hasArgument(c) || flags.Given(c, "file") != nil)
}

// resolveFlag supplies --config and --session if the command line lacks them.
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

// impliedConfig returns the configuration of the environment or the current folder, but only to a
// call that would fail without it.
func impliedConfig(c *kong.Context) string {
	given := func(name string) bool { return flags.Given(c, name) != nil }
	switch command := c.Selected().Path(); {
	case command == "server",
		command == "check" && (given("data") || hasArgument(c)),
		command == "audit sessions" && given("evidence") && given("consortium"),
		readsFiles(c) && !given("as"):
		return ""
	}
	file := os.Getenv(configVariable)
	if _, err := os.Stat(defaultConfig); file == "" && err == nil {
		file = defaultConfig
	}
	return file
}

// impliedSession returns the session that the configuration names, unless the call selects sessions
// in another way. A configuration that cannot be read is an error only if the command needs a
// session: any other command reports it itself.
func impliedSession(c *kong.Context) (string, error) {
	command := c.Selected().Path()
	needed := slices.Contains([]string{"party", "replay", "audit replay", "audit export", "audit grant"}, command)
	optional := slices.Contains([]string{"status", "check", "doctor"}, command)
	if (!needed && !optional) || readsFiles(c) || flags.Given(c, "month") != nil {
		return "", nil
	}
	file := configIn(impliedConfig(c))
	if flag := flags.Given(c, "config"); flag != nil {
		file = c.FlagValue(flag).(string)
	}
	if info, err := os.Stat(file); file == "" || (err == nil && !info.Mode().IsRegular()) { // a pipe is read only once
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

// configError is a configuration that could not be read for its session. The command line may be
// right.
type configError struct{ error }

const addConfig = "add -c FOLDER, with the folder that riskprop init created"

// adviseConfig adds a remedy to an error about a missing configuration or consortium file of the
// default name, unless the error already ends with one.
func adviseConfig(err error) error {
	failed, ok := errors.AsType[*fs.PathError](err)
	if !ok || !errors.Is(failed, fs.ErrNotExist) || !strings.HasSuffix(err.Error(), failed.Error()) {
		return err
	}
	switch name := filepath.Base(failed.Path); {
	case failed.Path == defaultConfig:
		return fmt.Errorf("%w: %s", err, addConfig)
	case name == defaultConfig:
		return fmt.Errorf("%w: --config needs one party's folder, which riskprop init creates", err)
	case name == "consortium.yaml":
		return fmt.Errorf("%w: get this file from the operator, or accept an invitation with riskprop join", err)
	}
	return err
}
