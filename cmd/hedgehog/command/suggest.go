package command

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"
	"github.com/xrash/smetrics"
)

// Synonyms are commands of freqtrade, and other words that users try, with the command that does the same here.
var Synonyms = map[string]string{
	"backtesting":          "backtest",
	"backtesting-analysis": "backtest",
	"backtesting-show":     "backtest",
	"convert-data":         "data import",
	"convert-trade-data":   "data import",
	"create-userdir":       "config new",
	"download-data":        "data download",
	"hyperopt":             "optimize",
	"hyperopt-list":        "optimize list",
	"hyperopt-show":        "optimize show",
	"install-ui":           "node",
	"list-data":            "data list",
	"list-strategies":      "strategy list",
	"lookahead-analysis":   "strategy check",
	"new-config":           "config new",
	"new-strategy":         "strategy new",
	"plot-dataframe":       "backtest --html FILE",
	"plot-profit":          "backtest --html FILE",
	"recursive-analysis":   "strategy check",
	"show-config":          "config show",
	"show-trades":          "trade positions",
	"test-pairlist":        "basket",
	"webserver":            "node",

	"run":   "node",
	"serve": "node",
	"start": "trade start",
	"stop":  "trade stop",
}

// UnknownCommand returns the usage error for a first argument that is none of the commands. It suggests what was
// probably meant, and nothing if no command is close.
func UnknownCommand(c *cli.Context, commands []*cli.Command) error {
	name := c.Args().First()
	return UsageErrorf(c, "unknown command %q%s", name, DidYouMean(suggest(strings.ToLower(name), commands, c.App.Commands)))
}

// suggest returns the command that a name stands for: one of commands by its name, or any of all by its whole line.
func suggest(name string, commands, all []*cli.Command) string {
	atRoot := slices.Equal(commands, all)
	if synonym := Synonyms[name]; synonym != "" && atRoot {
		return "hedgehog " + synonym
	}
	similar, similarity := mostSimilar(name, commands)
	switch exact := named(name, all, "hedgehog"); {
	case similarity == 1:
		return similar
	case len(exact) > 0 && len(exact) <= 3:
		return strings.Join(exact, " or ")
	default:
		return similar
	}
}

// minSimilarity is the least Jaro-Winkler similarity of a typing error to the right word.
const minSimilarity = 0.84

// mostSimilar returns the name of the command of which name is a typing error, or "".
func mostSimilar(name string, commands []*cli.Command) (similar string, similarity float64) {
	similarity = minSimilarity
	for _, c := range commands {
		if s := smetrics.JaroWinkler(name, c.Name, 0.7, 4); s > similarity && !c.Hidden {
			similar, similarity = c.Name, s
		}
	}
	return similar, similarity
}

// named returns the lines of the commands and subcommands that have a name.
func named(name string, commands []*cli.Command, line string) (lines []string) {
	for _, c := range commands {
		if c.Name == name {
			lines = append(lines, line+" "+name)
		}
		lines = append(lines, named(name, c.Subcommands, line+" "+c.Name)...)
	}
	return lines
}
