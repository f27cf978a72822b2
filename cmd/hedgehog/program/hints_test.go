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
)

// The verb of one group, typed in another, must not lead to a command that trades, deletes or affects the whole cluster.
func TestNoHintLeadsToAMoreDangerousCommand(t *testing.T) {
	dangerous := regexp.MustCompile(`hedgehog (\w+ )?(halt|resume|buy|sell|signal|start|close|release|adopt|cancel|set|settings|remove|revoke|create|reset|recover|restore|prune|drain|drill|upgrade|rotate-secret|secret|allow-real-money)\b`)
	// These do what was typed, to the same thing.
	same := map[string]string{
		"trade resume": "hedgehog trade start", "trade buy": "hedgehog buy", "trade sell": "hedgehog sell",
		"trade close": "hedgehog position close", "position sell": "hedgehog position close",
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
		"resume XRPUSDT":         "did you mean hedgehog trade start?",
		"unpause XRPUSDT":        "did you mean hedgehog trade start?",
		"halt XRPUSDT":           "did you mean hedgehog trade stop?",
		"pause XRPUSDT":          "did you mean hedgehog trade stop?",
		"shell":                  `unknown command "shell"; see`,
		"sel":                    "did you mean sell?",
		"cluster preset":         `unknown command "preset"; see`,
		"halt --self":            "unknown flag --self; see",
		"logs -f":                "use hedgehog top",
		"price XRPUSDT":          "did you mean hedgehog trades?",
		"backtest --days 30":     "as in --from 30d",
		"ui":                     "open its address in a browser",
		"login":                  "HEDGEHOG_TOKEN",
		"profit --from lastweek": "an age such as 7d",
	} {
		programtest.CheckFailureContains(t, programtest.Run(t.Context(), strings.Fields(line)...), program.ExitUsage, want)
	}
}
