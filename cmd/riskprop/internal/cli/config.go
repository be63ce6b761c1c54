package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/alecthomas/kong"
)

// configVariable stands in for --config, except for server, whose configuration is no party's.
const configVariable = "RISKPROP_CONFIG"

// defaultConfig, as init writes it, stands in for the variable if the current folder has it.
const defaultConfig = "config.yaml"

// describeConfig gives every --config its short form, and names the variable in its help.
func describeConfig(k *kong.Kong) error {
	for _, command := range k.Model.Leaves(false) {
		for _, flag := range command.Flags {
			if flag.Name == "config" {
				flag.Short = 'c'
				if command.Name != "server" {
					flag.Help += " Environment: " + configVariable + "."
				}
			}
		}
	}
	return nil
}

// configFromEnvironment supplies --config, but only to a call that would fail without it.
func configFromEnvironment(c *kong.Context, _ *kong.Path, flag *kong.Flag) (any, error) {
	file := os.Getenv(configVariable)
	if _, err := os.Stat(defaultConfig); file == "" && err == nil {
		file = defaultConfig
	}
	if flag.Name != "config" || file == "" {
		return nil, nil
	}
	given := func(name string) bool {
		return slices.ContainsFunc(c.Path, func(p *kong.Path) bool { return p.Flag != nil && p.Flag.Name == name })
	}
	switch command := c.Selected().Path(); {
	case command == "server",
		command == "check" && given("data"),
		command == "audit sessions" && given("evidence") && given("consortium"),
		command == "audit replay" && given("file") && !given("as"):
		return nil, nil
	}
	return file, nil
}

// adviseConfig adds the remedy to an error about a missing default configuration.
func adviseConfig(err error) error {
	failed, ok := errors.AsType[*fs.PathError](err)
	if !ok || failed.Path != defaultConfig || !errors.Is(failed, fs.ErrNotExist) {
		return err
	}
	return fmt.Errorf("%w: change to the folder that riskprop init has written, or name the file with --config", err)
}
