package program

import (
	"context"
	"flag"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"
)

var record = flag.String("record", "", "record the commands and flags of this release in testdata/released/`NAME`.txt")

// TestReleasedCommandsAndFlagsWork checks that the program takes every command and flag of each release.
func TestReleasedCommandsAndFlagsWork(t *testing.T) {
	if *record != "" {
		path := filepath.Join("testdata", "released", *record+".txt")
		if _, err := os.Stat(path); err == nil {
			t.Fatalf("%s exists, and what was released does not change", path)
		}
		lines := commandLines(NewApp(io.Discard, io.Discard).Commands, "hedgehog")
		slices.Sort(lines)
		if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	paths, err := filepath.Glob(filepath.Join("testdata", "released", "*.txt"))
	if err != nil || len(paths) < 2 {
		t.Fatalf("recordings %v, %v; want at least two", paths, err)
	}
	app := NewApp(io.Discard, io.Discard)
	var ran string
	disarm(app.Commands, "hedgehog", &ran)
	for _, path := range paths {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(content)) {
			command, rest, isFlag := strings.Cut(strings.TrimSpace(line), " --")
			// A command's name may have become an alias.
			found, _, unknown := findCommand(app, strings.Fields(command)[1:])
			if !isFlag {
				if found == nil || len(unknown) > 0 {
					t.Errorf("%s: no command %s", filepath.Base(path), command)
				}
				continue
			}
			want := command
			if found != nil && len(unknown) == 0 {
				want = command[:strings.LastIndex(command, " ")+1] + found.Name
			}
			names, takesValue := strings.CutSuffix(rest, " value")
			for _, name := range strings.Split(strings.TrimSuffix(names, " switch"), " --") {
				args := append(strings.Fields(command)[1:], "XRPETH", "--"+name)
				if takesValue {
					args = append(args, "1")
				}
				ran = ""
				err := app.RunContext(t.Context(), append([]string{app.Name}, arrange(app, translateB596399(args, io.Discard))...))
				if invalid := err != nil && strings.Contains(err.Error(), "invalid value"); !invalid && ran != want {
					t.Errorf("%s: %s: %v, and %q ran", filepath.Base(path), strings.Join(args, " "), err, ran)
				}
			}
		}
	}
}

// commandLines returns a line for each command, and one for each flag with its names and whether it takes a value.
func commandLines(commands []*cli.Command, parent string) (lines []string) {
	for _, c := range commands {
		name := parent + " " + c.Name
		lines = append(lines, name)
		for _, f := range c.Flags {
			names := slices.Sorted(slices.Values(f.Names()))
			kind := "value"
			if d, ok := f.(cli.DocGenerationFlag); ok && !d.TakesValue() {
				kind = "switch"
			}
			lines = append(lines, name+" --"+strings.Join(names, " --")+" "+kind)
		}
		lines = append(lines, commandLines(c.Subcommands, name)...)
	}
	return lines
}

// disarm makes commands only store their names in ran.
func disarm(commands []*cli.Command, parent string, ran *string) {
	for _, c := range commands {
		name := parent + " " + c.Name
		c.Before = nil
		c.Action = func(*cli.Context) error {
			*ran = name
			return nil
		}
		disarm(c.Subcommands, name, ran)
	}
}

func TestFlagsOfReleaseB596399AreTranslated(t *testing.T) {
	for _, test := range []struct{ given, want, note string }{
		{"trade settings XRPUSDT --chunks 3 --profit-target=0.002 --budget 5", "trade settings XRPUSDT --set chunks=3 --set profit_target=0.002 --budget 5 --book naive", ""},
		{"trade settings --rebuy-interval 0.1 --book other XRPUSDT", "trade settings --set rebuy_interval=0.1 --book other XRPUSDT", ""},
		{"trade settings XRPUSDT --budget 5", "trade settings XRPUSDT --budget 5", ""},
		{"trade settings XRPUSDT -- --chunks", "trade settings XRPUSDT -- --chunks", ""},
		{"data --data-dir dir list --json", "data list --json --data-dir dir", ""},
		{"data --data-dir=dir list", "data list --data-dir=dir", ""},
		{"optimize XRPUSDT --cluster --jobs 2", "optimize XRPUSDT --jobs 2", "note: --cluster has no effect any more: this machine runs all backtests\n"},
		{"cluster status", "cluster status", ""},
	} {
		var note strings.Builder
		if got := strings.Join(translateB596399(strings.Fields(test.given), &note), " "); got != test.want || note.String() != test.note {
			t.Errorf("%s: got %q and %q, want %q and %q", test.given, got, note.String(), test.want, test.note)
		}
	}
	if code := Run(context.Background(), io.Discard, io.Discard, []string{"trade", "settings", "XRPUSDT", "--chunks"}); code != ExitUsage {
		t.Errorf("without a value: exit code %d, want %d", code, ExitUsage)
	}
}
