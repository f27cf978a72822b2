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
	"position sell": "position close",
	"position show": "trade positions",
	"price":         "trades",
	"prices":        "trades",
	"run":           "node",
	"serve":         "node",
	"start":         "trade start",
	"stop":          "trade stop",
	"trade buy":     "buy",
	"trade close":   "position close",
	"trade halt":    "trade stop",
	"trade pause":   "trade stop",
	"trade resume":  "trade start",
	"trade sell":    "sell",
	"trade unpause": "trade start",
	"unhalt":        "resume",
	"unpause":       "resume",
}

// advice answers the words that users try, and for which there is no command.
var advice = map[string]string{
	"ui": webUI, "web": webUI, "gui": webUI, "dashboard": webUI,
	"login": "commands need no login; if the node asks for a token, put it in HEDGEHOG_TOKEN or use --token-file",
}

// flagAdvice is advice for flags, in the commands that have the flag beside.
var flagAdvice = map[string]struct{ beside, text string }{
	"days":   {"from", "use --from with an age, as in --from 30d"},
	"f":      {"since", following},
	"follow": {"since", following},
}

const (
	webUI     = "every node serves the web UI: open its address in a browser, by default http://127.0.0.1:8080"
	following = "to follow what happens, use hedgehog top; for a node's own messages with systemd, journalctl -fu hedgehog"
)

// riskySwitches are the flags that make a command do more than it does without them.
var riskySwitches = []string{"sell", "yes", "force", "all", "unverified"}

// flagSynonyms are flags that users try, with the flag that does the same here.
var flagSynonyms = map[string]string{"fee": "commission", "since": "from", "max-positions": "hold"}

// UnknownCommand returns the usage error for a first argument that is none of the commands. It suggests what was
// probably meant, and nothing if no command is close.
func UnknownCommand(c *cli.Context, commands []*cli.Command) error {
	if text := advice[guess(c)]; text != "" {
		return UsageErrorf(c, "unknown command %q: %s", c.Args().First(), text)
	}
	suggestion := cmp.Or(synonym(c), suggest(c, commands))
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
	if line := forSymbols(c.Command.HelpName + " " + guess(c)); line != "" && c.NArg() > 1 {
		return line
	}
	if line := Synonyms[strings.TrimPrefix(c.Command.HelpName+" "+guess(c), "hedgehog ")]; line != "" {
		return "hedgehog " + line
	}
	return ""
}

// forSymbols returns the command that does for some symbols what a command line does for the whole cluster, or "".
func forSymbols(line string) string {
	if other := Synonyms["trade "+strings.TrimPrefix(line, "hedgehog ")]; other != "" {
		return "hedgehog " + other
	}
	return ""
}

// suggest returns the command that the first argument stands for: one of commands by its name, or any other by its whole
// line. It leaves a group that the user has named only for a command that changes nothing, since the same verb can
// do much more elsewhere.
func suggest(c *cli.Context, commands []*cli.Command) string {
	name, group := guess(c), c.Command.HelpName
	var names []string
	isRisky := make(map[string]bool)
	for _, sub := range commands {
		for _, n := range sub.Names() {
			if !sub.Hidden {
				names = append(names, n)
				isRisky[n] = len(sub.Subcommands) == 0 && effectOf(group+" "+sub.Name) == risky
			}
		}
	}
	exact := slices.DeleteFunc(named(name, c.App.Commands, "hedgehog"), func(line string) bool { return group != "hedgehog" && effectOf(line) != shows })
	if len(exact) > 0 && len(exact) <= 3 && !slices.Contains(names, name) {
		return strings.Join(exact, " or ")
	}
	return closest(name, names, func(name string) bool { return isRisky[name] })
}

// FlagHint returns the end of the error for an unknown flag, with what was probably meant, or "".
func FlagHint(flags []cli.Flag, name string) string {
	if a, ok := flagAdvice[name]; ok && slices.ContainsFunc(flags, func(f cli.Flag) bool { return f.Names()[0] == a.beside }) {
		return ": " + a.text
	}
	return DidYouMean(SuggestFlag(flags, name))
}

// SuggestFlag returns the flag, with dashes, that the unknown name probably stands for, or "".
func SuggestFlag(flags []cli.Flag, name string) string {
	var names []string
	for _, f := range flags {
		names = append(names, f.Names()[0])
	}
	word := cmp.Or(flagSynonyms[name], strings.ReplaceAll(strings.ToLower(name), "_", "-"))
	if found := closest(word, names, func(name string) bool { return slices.Contains(riskySwitches, name) }); found != "" {
		return "--" + found
	}
	return ""
}

// closest returns the name that is one typo away from word, or else the only one that word abbreviates, or "". A risky
// name must have all letters of word, which may be another word otherwise: shell is no typo of sell.
func closest(word string, names []string, isRisky func(name string) bool) (found string) {
	if len(word) < 3 {
		return ""
	}
	names = slices.DeleteFunc(names, func(name string) bool { return isRisky(name) && strings.Trim(word, name) != "" })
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
