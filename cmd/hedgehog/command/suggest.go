package command

import (
	"cmp"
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

	"audit":         "log",
	"cluster list":  "cluster nodes",
	"explain":       "why",
	"history":       "log",
	"node list":     "cluster nodes",
	"node status":   "status",
	"pause":         "halt",
	"pnl":           "profit",
	"position show": "trade positions",
	"run":           "node",
	"serve":         "node",
	"start":         "trade start",
	"stop":          "trade stop",
	"trade pause":   "trade stop",
	"unhalt":        "resume",
	"unpause":       "resume",
}

// flagSynonyms are flags that users try, with the flag that does the same here.
var flagSynonyms = map[string]string{"fee": "commission", "since": "from"}

// UnknownCommand returns the usage error for a first argument that is none of the commands. It suggests what was
// probably meant, and nothing if no command is close.
func UnknownCommand(c *cli.Context, commands []*cli.Command) error {
	suggestion := cmp.Or(synonym(c), suggest(guess(c), commands, c.App.Commands))
	return UsageErrorf(c, "unknown command %q%s", c.Args().First(), DidYouMean(suggestion))
}

// guess returns the first argument as a command name.
func guess(c *cli.Context) string {
	if name := strings.ToLower(c.Args().First()); name != "ls" {
		return name
	}
	return "list"
}

// synonym looks up the current command and its first argument in Synonyms. It returns a command line, or "".
func synonym(c *cli.Context) string {
	if line := Synonyms[strings.TrimPrefix(c.Command.HelpName+" "+guess(c), "hedgehog ")]; line != "" {
		return "hedgehog " + line
	}
	return ""
}

// suggest returns the command that a name stands for: one of commands by its name, or any of all by its whole line.
func suggest(name string, commands, all []*cli.Command) string {
	var names []string
	for _, c := range commands {
		if !c.Hidden {
			names = append(names, c.Names()...)
		}
	}
	if exact := named(name, all, "hedgehog"); len(exact) > 0 && len(exact) <= 3 && !slices.Contains(names, name) {
		return strings.Join(exact, " or ")
	}
	return closest(name, names)
}

// SuggestFlag returns the flag, with dashes, that the unknown name probably stands for, or "".
func SuggestFlag(flags []cli.Flag, name string) string {
	var names []string
	for _, f := range flags {
		names = append(names, f.Names()[0])
	}
	if found := closest(cmp.Or(flagSynonyms[name], strings.ReplaceAll(strings.ToLower(name), "_", "-")), names); found != "" {
		return "--" + found
	}
	return ""
}

// closest returns the name that is one typo away from word, or else the only one that word abbreviates, or "".
func closest(word string, names []string) (found string) {
	if len(word) < 3 {
		return ""
	}
	// A missing or extra letter costs 1; a wrong letter or a swapped pair costs 2.
	limit := min(2, len(word)/2)
	var longer []string
	for _, name := range names {
		if cost := smetrics.WagnerFischer(word, name, 1, 1, 2); cost <= limit && len(name) >= 2*cost {
			found, limit = name, cost-1
		}
		if strings.HasPrefix(name, word) {
			longer = append(longer, name)
		}
	}
	if found == "" && len(longer) == 1 {
		return longer[0]
	}
	return found
}

// named returns the lines of the commands and subcommands that have a name.
func named(name string, commands []*cli.Command, line string) (lines []string) {
	for _, c := range commands {
		if c.HasName(name) {
			lines = append(lines, line+" "+name)
		}
		lines = append(lines, named(name, c.Subcommands, line+" "+c.Name)...)
	}
	return lines
}
