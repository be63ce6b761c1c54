package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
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

func TestListFlagsRefuseEmptyValues(t *testing.T) {
	checked := 0
	for _, command := range newParser(new(commandLine)).Model.Leaves(false) {
		for _, flag := range command.Flags {
			if flag.Target.Kind() != reflect.Slice {
				continue
			}
			checked++
			parse := func(text string) error {
				flag.Target.SetZero()
				return flag.Parse(kong.Scan(text), flag.Target)
			}
			items := []string{"alice", "2026-01", "1k", "0.5"}
			item := items[slices.IndexFunc(items, func(item string) bool { return parse(item) == nil })]
			for _, text := range []string{"", " ", ",", item + ",", "," + item, item + ",," + item} {
				isPath := flag.Tag.Sep == -1 && strings.Contains(text, ",") // such a flag is not split at commas
				if err := parse(text); (err == nil) != isPath {
					t.Errorf("%s --%s %q: got %v, %v", command.Path(), flag.Name, text, flag.Target, err)
				}
			}
		}
	}
	if checked == 0 {
		t.Fatal("no list flag was found")
	}
}

func TestListFlagsKeepTheirValues(t *testing.T) {
	for text, want := range map[string][]string{`a,b`: {"a", "b"}, `a\,`: {"a,"}, `a\`: {`a\`}, `a\,\,b`: {"a,,b"}} {
		line := new(commandLine)
		_, err := newParser(line).Parse([]string{"learn", "--data=d", "--out=o", "--train-on", text})
		if got := line.Learn.TrainOn; err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v, want %q", text, got, err, want)
		}
	}
}

func TestEmptyHoldIsAUsageError(t *testing.T) {
	for _, args := range [][]string{{"--hold", ""}, {"--hold="}, {"--hold=", "--yes"}, {"--hold=2026-01", "--hold", ""},
		{"--before=2020-01", "--except", "", "--yes"}} {
		args = append([]string{"forget", "--config=missing.yaml"}, args...)
		if got := Run(t.Context(), args, io.Discard, io.Discard); got != StatusUsage {
			t.Errorf("%q: status %d", args, got)
		}
	}
}

func TestArgumentsMustBeUTF8(t *testing.T) {
	for name, want := range map[string]int{"caf\xe9": StatusUsage, "café": StatusOK} {
		dir := t.TempDir()
		got := Run(t.Context(), []string{"gen", "--out", filepath.Join(dir, name)}, io.Discard, io.Discard)
		if written, _ := os.ReadDir(dir); got != want || (len(written) > 0) != (want == StatusOK) {
			t.Errorf("%q: status %d, wrote %v", name, got, written)
		}
	}
}
