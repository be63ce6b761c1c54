package cli

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"riskprop/cmd/riskprop/internal/cli/ui"
)

func TestIntegerFlagsAreDecimal(t *testing.T) {
	checked := 0
	for _, command := range newParser(new(commandLine)).Model.Leaves(false) {
		for _, flag := range command.Flags {
			kind := strings.TrimLeft(flag.Target.Type().String(), "*u")
			if !strings.HasPrefix(kind, "int") {
				continue
			}
			checked++
			for text, want := range map[string]string{"010": "10", "08": "8", "00": "0", "0": "0", "0x10": "16"} {
				err := flag.Parse(kong.Scan(text), flag.Target)
				if got := fmt.Sprint(reflect.Indirect(flag.Target)); err != nil || got != want {
					t.Errorf("%s --%s %s: got %s, %v, want %s", command.Path(), flag.Name, text, got, err, want)
				}
			}
		}
	}
	if checked == 0 {
		t.Fatal("no integer flag was found")
	}
}

func TestIgnoredFlagsExist(t *testing.T) {
	line := new(commandLine)
	known := make(map[string]bool)
	for _, command := range newParser(line).Model.Leaves(false) {
		for _, flag := range command.Flags {
			known[command.Path()+" --"+flag.Name] = true
		}
	}
	for _, ignored := range line.ignoredFlags() {
		for name := range strings.FieldsSeq(ignored.names) {
			if !known[ignored.command+" --"+name] {
				t.Errorf("%s has no flag --%s", ignored.command, name)
			}
		}
	}
}

func TestIgnoredFlagsGetAWarning(t *testing.T) {
	t.Setenv(configVariable, "config.yaml")
	for args, want := range map[string]string{
		"gen -o d --labelled --transactions 360":                     "--transactions",
		"gen -o d --labelled":                                        "",
		"gen -o d --transactions 9":                                  "",
		"evaluate --data d --whole-schemes --seeds 3 --reported 0.5": "--seeds --whole-schemes",
		"evaluate --data d --months 3 --seeds 3":                     "",
		"prepare --suggest --bank a --banks 4 t.csv":                 "--banks",
		"audit demo.rplog --ignore-lag bob":                          "--ignore-lag",
		"report --data d --scores s -c c.yaml":                       "--config",
		"report --data d --scores s":                                 "",
	} {
		line := new(commandLine)
		c, err := newParser(line).Parse(strings.Fields(args))
		if err != nil {
			t.Fatalf("%s: %v", args, err)
		}
		var got []string
		warnOfIgnoredFlags(ui.Collect(&got), c, line)
		namesFlag := func(warning, flag string) bool { return strings.HasPrefix(warning, flag+" ") }
		if !slices.EqualFunc(got, strings.Fields(want), namesFlag) {
			t.Errorf("%s: got %q, want warnings about %q", args, got, want)
		}
	}
}
