package command

import (
	"path"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
)

// Patterns returns the symbols and patterns in the arguments, in upper case. An argument can be a list of them. See also CheckWords.
func Patterns(c *cli.Context) ([]string, error) {
	if err := CheckWords(c, 0); err != nil {
		return nil, err
	}
	var patterns []string
	plain := strings.NewReplacer("*", "", "?", "X")
	for _, arg := range c.Args().Slice() {
		list := human.SplitList(arg)
		if len(list) == 0 {
			list = []string{""}
		}
		for _, text := range list {
			pattern := strings.ToUpper(text)
			if symbol, err := Spelling(c, text); err == nil {
				if pattern, err = OfAsset(c, symbol); err != nil {
					return nil, err
				}
			}
			if named := plain.Replace(pattern); !exchange.ValidSymbolName(named) && strings.Trim(pattern, "*") != "" || pattern == "" {
				return nil, UsageErrorf(c, "%q is neither a symbol, such as XRPUSDT, nor a pattern, such as XRP*", text)
			}
			patterns = append(patterns, pattern)
		}
	}
	return patterns, nil
}

// RequirePatterns is Patterns for commands that need at least one.
func RequirePatterns(c *cli.Context) ([]string, error) {
	patterns, err := Patterns(c)
	if err == nil && len(patterns) == 0 {
		err = UsageErrorf(c, "no symbol given")
	}
	return patterns, err
}

// HasWildcard reports whether a result of Patterns is a pattern and not a symbol.
func HasWildcard(pattern string) bool { return strings.ContainsAny(pattern, "*?") }

// Matches reports whether any of the results of Patterns matches the symbol. Only those that end with .P match a perpetual.
func Matches(symbol string, patterns ...string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		// The only error is for a malformed pattern, which Patterns refuses.
		matched, _ := path.Match(pattern, symbol)
		return matched && exchange.IsPerpetual(pattern) == exchange.IsPerpetual(symbol)
	})
}
