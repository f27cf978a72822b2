package trade

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/node/api"
)

// patternArgs is the usage of the arguments that selectSymbols reads.
const patternArgs = "SYMBOL|PATTERN…"

// scope is the set of symbols that patterns match.
type scope struct {
	name     string // for errors: "of the exchange"
	includes func(api.Settings) bool
}

// anySymbol is the scope of all symbols.
var anySymbol = scope{"of the exchange", func(api.Settings) bool { return true }}

// withBook returns the scope of the symbols that have the book of the flag --book, or any book without the flag.
func withBook(c *cli.Context) scope {
	book, name := c.String("book"), "with a strategy"
	if book != "" {
		name = "with the strategy " + book
	}
	return scope{name, func(s api.Settings) bool { return len(selectBooks(s.Books, book)) > 0 }}
}

// selectSymbols returns the client of the node, and the symbols that the arguments name or match, each once.
func selectSymbols(c *cli.Context, within scope) (*api.Client, []string, error) {
	patterns, err := command.RequirePatterns(c)
	if err != nil {
		return nil, nil, err
	}
	node, err := command.Client(c)
	if err != nil {
		return nil, nil, err
	}
	symbols, err := within.expand(c, node, patterns)
	return node, symbols, err
}

// expand replaces patterns by the symbols that they match. A pattern that matches none is an error.
func (in scope) expand(c *cli.Context, node *api.Client, patterns []string) (symbols []string, err error) {
	var all []api.Settings
	if slices.ContainsFunc(patterns, command.HasWildcard) {
		if all, err = node.Symbols(c.Context, false); err != nil {
			return nil, err
		}
		if len(all) == 0 {
			return nil, errors.New("the node does not know the symbols of the exchange yet: see hedgehog status")
		}
	}
	wildcards := slices.DeleteFunc(slices.Clone(patterns), func(pattern string) bool { return !command.HasWildcard(pattern) })
	for _, s := range all { // a user who stops '*' must learn what keeps trading
		spot := strings.TrimSuffix(s.Symbol, exchange.PerpetualSuffix)
		if len(s.Books) > 0 && in.includes(s) && command.Matches(spot, wildcards...) && !command.Matches(s.Symbol, patterns...) {
			_, _ = fmt.Fprintf(c.App.ErrWriter, "warning: %s is not included: to match perpetuals, add a pattern such as '*.P'\n", s.Symbol)
		}
	}
	for _, pattern := range patterns {
		var matches []string
		if !command.HasWildcard(pattern) {
			matches = []string{pattern}
		} else {
			for _, s := range all {
				if in.includes(s) && command.Matches(s.Symbol, pattern) {
					matches = append(matches, s.Symbol)
				}
			}
		}
		if len(matches) == 0 {
			return nil, fmt.Errorf("no symbol %s matches %q", in.name, pattern)
		}
		symbols = append(symbols, slices.DeleteFunc(matches, func(s string) bool { return slices.Contains(symbols, s) })...)
	}
	return symbols, nil
}
