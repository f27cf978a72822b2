package program_test

import (
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api/hints"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/builtin/manual"
)

// The verb of one group, typed in another, must not lead to a command that trades, deletes or affects the whole cluster.
func TestNoHintLeadsToAMoreDangerousCommand(t *testing.T) {
	dangerous := regexp.MustCompile(`hedgehog (\w+ )?(halt|resume|buy|sell|signal|start|close|release|adopt|cancel|set|settings|remove|revoke|create|reset|recover|restore|prune|drain|drill|upgrade|rotate-secret|secret|allow-real-money)\b`)
	// These do what was typed, to the same thing.
	same := map[string]string{
		"trade resume": "hedgehog trade start", "trade buy": "hedgehog buy", "trade sell": "hedgehog sell",
		"trade close": "hedgehog position close", "position sell": "hedgehog position close", "position add": "hedgehog trade settings",
	}
	app := program.NewApp(io.Discard, io.Discard)
	verbs := make(map[string]bool)
	programtest.EachCommand(app.Commands, "hedgehog", func(_ string, c *cli.Command) { verbs[c.Name] = true })
	for _, group := range app.Commands {
		for verb := range verbs {
			if len(group.Subcommands) == 0 || group.ArgsUsage != "" || slices.ContainsFunc(group.Subcommands, func(c *cli.Command) bool { return c.HasName(verb) }) {
				continue
			}
			typed := group.Name + " " + verb
			err := app.RunContext(t.Context(), []string{"hedgehog", group.Name, verb, "XRPUSDT"})
			if hint := dangerous.FindString(err.Error()); hint != same[typed] {
				t.Errorf("%s: %v", typed, err)
			}
		}
	}
}

func TestGuessesGetSafeHints(t *testing.T) {
	for line, want := range map[string]string{
		"resume XRPUSDT":                     "did you mean hedgehog trade start?",
		"unpause XRPUSDT":                    "did you mean hedgehog trade start?",
		"halt XRPUSDT":                       "did you mean hedgehog trade stop?",
		"pause XRPUSDT":                      "did you mean hedgehog trade stop?",
		"shell":                              `unknown command "shell"; see`,
		"sel":                                "did you mean sell?",
		"cluster preset":                     `unknown command "preset"; see`,
		"halt --self":                        "unknown flag --self; see",
		"logs -f":                            "use hedgehog top",
		"price XRPUSDT":                      "did you mean hedgehog trades?",
		"backtest --days 30":                 "as in --from 30d",
		"backtest --base-order 1":            "--set first_scale=",
		"backtest --levels 5":                "--set NAME=VALUE",
		"backtest --lower 1":                 "--set lower=PRICE --set upper=PRICE",
		"trade start --upper 1":              "--set lower=PRICE --set upper=PRICE",
		"trade start --paper":                "--exchange paper",
		"trade edit XRPUSDT":                 "did you mean hedgehog trade settings?",
		"position add XRPUSDT":               "want one position, such as XRPUSDT/grid/3",
		"bot list":                           "hedgehog trade list",
		"backtest XRPUSDT --strategy DCA":    "did you mean dca?",
		"trade start XRPUSDT --strategy DCA": "did you mean dca?",
		"init":                               "did you mean hedgehog setup?",
		"stats":                              "did you mean hedgehog profit?",
		"trades":                             "hedgehog positions --all",
		"force_exit 3":                       "did you mean hedgehog position close?",
		"strategies":                         "did you mean hedgehog strategy list?",
		"backtest --timerange=1-":            "use --from and --to",
		"orders --timerange=1-":              "unknown flag --timerange; see",
		"node --dry-run":                     "--exchange paper",
		"trade -c config.json":               "unknown flag -c: flags go after the subcommand; run the bot with hedgehog node",
		"list-pairs":                         "hedgehog trade list",
		"telegram test":                      "to test it, hedgehog alerts test",
		"setup telegram":                     "run hedgehog setup, and choose alerts",
		"backup":                             "the folder backups",
		"restart":                            "sudo systemctl start hedgehog",
		"tax":                                "hedgehog data export --format koinly",
		"history":                            "hedgehog positions --all",
		"reset":                              "to begin again with play money",
		"strategy import a.py":               "hedgehog strategy convert",
		"wallet":                             "did you mean hedgehog balance?",
		"ui":                                 "open its address in a browser",
		"login":                              "HEDGEHOG_TOKEN",
		"profit --from lastweek":             "an age such as 7d",
	} {
		programtest.CheckFailureContains(t, programtest.Run(t.Context(), strings.Fields(line)...), program.ExitUsage, want)
	}
}

func TestNameOfAStrategyIsNoCommand(t *testing.T) {
	for _, d := range builtin.Definitions() {
		if d.Name != manual.Name {
			programtest.CheckFailureContains(t, programtest.Run(t.Context(), d.Name, "BTCUSDT"), program.ExitUsage, "--strategy NAME")
		}
	}
}

// flagsByCommand returns the names of each command's flags. Groups have none.
func flagsByCommand() map[string][]string {
	app, flags := program.NewApp(io.Discard, io.Discard), make(map[string][]string)
	for _, c := range app.Commands {
		flags[c.Name] = nil
	}
	programtest.EachCommand(app.Commands, "", func(name string, c *cli.Command) {
		names := []string{"help"}
		for _, f := range c.VisibleFlags() {
			names = append(names, f.Names()...)
		}
		flags[strings.TrimSpace(name)] = names
	})
	return flags
}

func TestHintsNameCommandsAndFlagsThatExist(t *testing.T) {
	flags, named := flagsByCommand(), regexp.MustCompile(`hedgehog((?: [a-z][a-z-]*)+)|--([a-z-]+)`)
	for _, h := range hints.All {
		// A flag belongs to the command before it, or else to those in which the hint is shown.
		var commands []string
		for name := range flags {
			if h.AppliesTo(name, flags[name]) {
				commands = append(commands, name)
			}
		}
		if len(commands) < len(strings.Split(h.In, ", ")) {
			t.Errorf("%+v applies only to %q", h, commands)
		}
		for _, m := range named.FindAllStringSubmatch(h.Text, -1) {
			if m[1] != "" {
				commands, m[2] = []string{m[1][1:]}, "help"
			}
			for _, name := range commands {
				if !slices.Contains(flags[name], m[2]) {
					t.Errorf("%s: there is no hedgehog %s --%s", h.Typed, name, m[2])
				}
			}
		}
	}
}

func TestEveryGuessIsRefusedWithItsHint(t *testing.T) {
	flags := flagsByCommand()
	for _, h := range hints.All {
		shows := func(line string) bool {
			r := programtest.Run(t.Context(), strings.Fields(line)...)
			return r.Code == program.ExitUsage && strings.Contains(r.Stderr, h.Text)
		}
		for typed := range strings.SplitSeq(h.Typed, ", ") {
			lines := []string{typed}
			if flag := strings.TrimLeft(typed, "-"); flag != typed {
				lines = nil
				for name := range flags {
					if h.AppliesTo(name, flags[name]) && !slices.Contains(flags[name], flag) {
						lines = append(lines, name+" "+typed)
					}
				}
			}
			if h.Text != "" && !slices.ContainsFunc(lines, shows) {
				t.Errorf("%s: none of %q gets the hint %q", typed, lines, h.Text)
			}
		}
	}
}
