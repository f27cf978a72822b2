package completion

import (
	"embed"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/bus"
	"hedgehog/exchange/registry"
	"hedgehog/strategy/builtin"
)

//go:embed bash.sh zsh.sh fish.fish
var scripts embed.FS

// Shells are the supported shells.
var Shells = []string{"bash", "zsh", "fish"}

// Script returns the completion script for a shell.
func Script(shell string) (string, error) {
	name := map[string]string{"bash": "bash.sh", "zsh": "zsh.sh", "fish": "fish.fish"}[shell]
	text, err := scripts.ReadFile(name)
	if err != nil {
		return "", fmt.Errorf("shell %q: want one of %s", shell, strings.Join(Shells, ", "))
	}
	return string(text), nil
}

// Candidates that the shell replaces.
const (
	files = ":files"
	dirs  = ":dirs"
)

// Candidate is a word that completes the command line.
type Candidate struct {
	Word        string
	Description string // may be empty
}

// Known provides candidates from a running node. Its methods return nothing if no node answers.
type Known interface {
	// Symbols returns the symbols that begin with the prefix.
	Symbols(prefix string) []string
	// Nodes returns the names of the cluster's nodes, with their API addresses as descriptions.
	Nodes() []Candidate
}

// Candidates returns the candidates for the last word. The words do not include the program's
// name.
func Candidates(app *cli.App, words []string, known Known) []Candidate {
	if len(words) == 0 {
		return nil
	}
	current, before := words[len(words)-1], words[:len(words)-1]
	command, rest := named(app, before)
	commands, flags, arguments := app.Commands, []cli.Flag(nil), ""
	if command != nil {
		commands, flags, arguments = command.Subcommands, command.Flags, command.ArgsUsage
	}
	c := completer{known: known, current: current}
	if slices.Contains(rest, "--") {
		return c.argument(arguments)
	}
	if name, value, found := strings.Cut(current, "="); found && strings.HasPrefix(name, "-") {
		c.current = value
		return c.flag(flags, name, name+"=")
	}
	if len(rest) > 0 {
		if last := rest[len(rest)-1]; takesValue(flags, last) {
			return c.flag(flags, last, "")
		}
	}
	switch {
	case strings.HasPrefix(current, "-"):
		return c.flags(flags)
	case len(commands) > 0 && len(rest) == 0:
		return c.commands(commands)
	default:
		return c.argument(arguments)
	}
}

// named returns the command that the words name, nil if there is none, and the other words.
func named(app *cli.App, words []string) (command *cli.Command, rest []string) {
	commands := app.Commands
	for len(words) > 0 {
		i := slices.IndexFunc(commands, func(c *cli.Command) bool { return c.HasName(words[0]) })
		if i < 0 {
			break
		}
		command, words = commands[i], words[1:]
		commands = command.Subcommands
	}
	return command, words
}

// completer finds the candidates for a word.
type completer struct {
	known   Known
	current string // the incomplete word
}

// those returns the words that begin with the current one.
func (c completer) those(prefix string, words ...string) []Candidate {
	var found []Candidate
	for _, w := range words {
		if strings.HasPrefix(w, c.current) {
			found = append(found, Candidate{Word: prefix + w})
		}
	}
	return found
}

func (c completer) commands(commands []*cli.Command) []Candidate {
	var found []Candidate
	for _, sub := range commands {
		for _, name := range sub.Names() {
			if !sub.Hidden && strings.HasPrefix(name, c.current) {
				found = append(found, Candidate{name, sub.Usage})
			}
		}
	}
	return found
}

func (c completer) flags(flags []cli.Flag) []Candidate {
	var found []Candidate
	for _, f := range append(slices.Clone(flags), cli.HelpFlag) {
		usage := ""
		if documented, ok := f.(cli.DocGenerationFlag); ok {
			usage = strings.ReplaceAll(documented.GetUsage(), "`", "")
		}
		if word := "--" + f.Names()[0]; strings.HasPrefix(word, c.current) {
			found = append(found, Candidate{word, usage})
		}
	}
	return found
}

// flag returns candidates for the value of a flag, by the placeholder in its usage.
func (c completer) flag(flags []cli.Flag, word, prefix string) []Candidate {
	f := find(flags, word)
	if f == nil {
		return nil
	}
	placeholder := command.Placeholder(f)
	switch placeholder {
	case "FILE", "DUMP":
		return []Candidate{{Word: files}}
	case "DIR":
		return []Candidate{{Word: dirs}}
	case "SYMBOLS":
		return c.symbols(prefix)
	case "EXCHANGE":
		return c.those(prefix, registry.Names()...)
	case "TIMEFRAME":
		return c.those(prefix, "1m", "5m", "15m", "1h", "4h", "1d")
	case "MINUTES":
		return c.those(prefix, "1", "5", "15", "60", "240", "1440")
	case "LEVEL":
		return c.those(prefix, "debug", "info", "warn", "error")
	case "PROFILE":
		return c.those(prefix, "local", "lan", "wan")
	case "ROLE":
		return c.those(prefix, "read", "trade", "admin")
	case "TOPIC":
		return c.those(prefix, "trade_events", "orders", "ohlc")
	case "FORMAT":
		if f.Names()[0] == "log-format" {
			return c.those(prefix, "auto", "text", "json")
		}
		return c.those(prefix, "csv", "parquet")
	case "NAME=VALUE":
		return c.params(prefix)
	case "NAME", "URL":
		switch f.Names()[0] {
		case "node":
			return c.nodes(prefix, placeholder == "URL")
		case "strategy":
			return c.strategies(prefix)
		}
	}
	return nil
}

// argument returns candidates for an argument, by the placeholder in the command's usage.
func (c completer) argument(usage string) []Candidate {
	switch {
	case strings.Contains(usage, "KIND:SYMBOL"):
		return c.topics()
	case strings.Contains(usage, "SYMBOL"), strings.Contains(usage, "PATTERN"):
		return c.symbols("")
	case strings.Contains(usage, "STRATEGY"):
		return c.strategies("")
	case strings.Contains(usage, "NODE"):
		return c.nodes("", false)
	case strings.Contains(usage, "FILE"):
		return []Candidate{{Word: files}}
	default:
		return nil
	}
}

// symbols returns the symbols that begin with the current word, in any case. After a comma it
// completes the next symbol of a list.
func (c completer) symbols(prefix string) []Candidate {
	before, typed := "", c.current
	if i := strings.LastIndex(typed, ","); i >= 0 {
		before, typed = typed[:i+1], typed[i+1:]
	}
	var found []Candidate
	for _, s := range c.known.Symbols(strings.ToUpper(typed)) {
		found = append(found, Candidate{Word: prefix + before + s})
	}
	return found
}

func (c completer) nodes(prefix string, byAddress bool) []Candidate {
	var found []Candidate
	for _, n := range c.known.Nodes() {
		if byAddress {
			n = Candidate{Word: n.Description, Description: n.Word}
		}
		if n.Word != "" && strings.HasPrefix(n.Word, c.current) {
			found = append(found, Candidate{Word: prefix + n.Word, Description: n.Description})
		}
	}
	return found
}

func (c completer) strategies(prefix string) []Candidate {
	var found []Candidate
	for _, d := range builtin.Definitions() {
		if strings.HasPrefix(d.Name, c.current) {
			found = append(found, Candidate{prefix + d.Name, d.Summary})
		}
	}
	return found
}

// params returns the parameters of all strategies.
func (c completer) params(prefix string) []Candidate {
	var found []Candidate
	for _, d := range builtin.Definitions() {
		for _, p := range d.Params {
			word := prefix + p.Name + "="
			known := slices.ContainsFunc(found, func(c Candidate) bool { return c.Word == word })
			if strings.HasPrefix(p.Name, c.current) && !known {
				found = append(found, Candidate{word, p.Help})
			}
		}
	}
	return found
}

// topics returns kinds of topics, and after a kind its topics.
func (c completer) topics() []Candidate {
	kind, symbol, found := strings.Cut(strings.ToUpper(c.current), ":")
	if found {
		c.current = symbol
		return c.symbols(kind + ":")
	}
	var kinds []Candidate
	for _, k := range bus.Kinds() {
		if strings.HasPrefix(k, kind) {
			kinds = append(kinds, Candidate{Word: k + ":"})
		}
	}
	return kinds
}

// find returns the flag that a word names, and nil if there is none.
func find(flags []cli.Flag, word string) cli.Flag {
	name := strings.TrimLeft(word, "-")
	if name == word {
		return nil
	}
	for _, f := range flags {
		if _, documented := f.(cli.DocGenerationFlag); documented && slices.Contains(f.Names(), name) {
			return f
		}
	}
	return nil
}

// takesValue reports whether the word is a flag that is followed by its value.
func takesValue(flags []cli.Flag, word string) bool {
	f := find(flags, word)
	return f != nil && f.(cli.DocGenerationFlag).TakesValue()
}
