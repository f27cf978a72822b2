package command

import (
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/script/foreign"
)

// CheckWords returns a usage error if an argument, from the index first on, cannot be a symbol or a pattern. Such a word is
// usually a value without its flag, and the command would do more without it than the user means. The error shows the right command.
//
// An unknown word passes if it looks like a symbol, so that a delisted one does not keep a command from stopping the others.
func CheckWords(c *cli.Context, first int) error {
	var words []string
	for _, arg := range c.Args().Slice()[first:] {
		if amountWord.MatchString(arg) { // its comma separates no list
			words = append(words, arg)
		} else {
			words = append(words, human.SplitList(arg)...)
		}
	}
	doubtful := func(word string) bool {
		return !HasWildcard(word) && (word != strings.ToUpper(word) || !hasQuoteAsset(word) || slices.Contains(exchange.QuoteAssets, word))
	}
	if effectOf(c.Command.HelpName) == shows || first+len(words) < 2 || !slices.ContainsFunc(words, doubtful) {
		return nil
	}
	v, err := readVocabulary(c, words)
	if err != nil {
		return err
	}
	kept, stray := c.Args().Slice()[:first], []string(nil)
	for _, word := range words {
		if HasWildcard(word) || v.canBeSymbol(word) {
			kept = append(kept, word)
		} else {
			stray = append(stray, word)
		}
	}
	if len(stray) == 0 {
		return nil
	}
	return UsageErrorf(c, "%.50q is not a symbol here, so nothing was changed; %s", stray[0], v.correction(kept, stray))
}

// amountWord matches a number, also with a unit: 100, 1,000, 5%, 2k, 100USDT.
var amountWord = regexp.MustCompile(`(?i)^[-+$]?[\d.,]*\d(%|[a-z]|` + strings.Join(exchange.QuoteAssets, "|") + `)?$`)

// hasQuoteAsset reports whether a word has the form of a symbol with a well-known quote asset.
func hasQuoteAsset(word string) bool {
	name, err := human.ParseSymbol(word)
	_, _, found := exchange.SplitSymbol(name)
	return err == nil && found && !amountWord.MatchString(word)
}

// vocabulary is what the words of a command line can refer to.
type vocabulary struct {
	c          *cli.Context
	symbols    map[string][]api.Settings // by the word that names or matches them
	books      []string                  // of all symbols
	strategies []string
}

func readVocabulary(c *cli.Context, words []string) (*vocabulary, error) {
	node, err := Client(c)
	if err != nil {
		return nil, err
	}
	all, err := node.Symbols(c.Context, false)
	if err != nil {
		return nil, err
	}
	v, byName := &vocabulary{c: c, symbols: make(map[string][]api.Settings)}, make(map[string][]api.Settings)
	for _, s := range all {
		byName[s.Symbol] = append(byName[s.Symbol], s)
		if base, _, found := exchange.SplitSymbol(s.Symbol); found {
			byName[base] = append(byName[base], s)
		}
		for _, b := range s.Books {
			v.books = append(v.books, b.Book)
		}
	}
	for _, word := range words {
		if HasWildcard(word) {
			v.symbols[word] = slices.DeleteFunc(slices.Clone(all), func(s api.Settings) bool { return !Matches(s.Symbol, strings.ToUpper(word)) })
		} else if name, err := human.FindSymbol(word, func(name string) bool { return byName[name] != nil }); err == nil {
			v.symbols[word] = byName[name]
		}
	}
	scripts, _ := node.Strategies(c.Context) // a stop must work without them, and those that run are among the books
	for _, s := range scripts {
		name, _ := strategy.SplitID(s.Name)
		v.strategies = append(v.strategies, name)
	}
	return v, nil
}

func (v *vocabulary) canBeSymbol(word string) bool {
	name := strings.ToLower(word)
	if own := v.symbols[word]; len(own) > 0 {
		return hasQuoteAsset(word) || !v.isBookBeside(name, own)
	}
	if amountWord.MatchString(word) || v.isStrategy(name) || slices.Contains(v.books, name) || v.flag(name) != nil {
		return false
	}
	if slices.Contains(exchange.QuoteAssets, strings.ToUpper(word)) { // the unit of an amount, or half of a symbol
		return false
	}
	_, err := human.ParseSymbol(word)
	return err == nil && (hasQuoteAsset(word) || word == strings.ToUpper(word) || strings.Contains(name, "usd"))
}

// isBookBeside reports whether a symbol of the command line, other than the given ones, has the book. A portfolio
// that is called core must not be taken for the asset CORE.
func (v *vocabulary) isBookBeside(book string, except []api.Settings) bool {
	for _, symbols := range v.symbols {
		for _, s := range symbols {
			if slices.ContainsFunc(s.Books, func(b strategy.Settings) bool { return b.Book == book }) &&
				!slices.ContainsFunc(except, func(e api.Settings) bool { return e.Symbol == s.Symbol }) {
				return true
			}
		}
	}
	return false
}

func (v *vocabulary) isStrategy(id string) bool {
	name, _ := strategy.SplitID(id)
	_, err := builtin.Find(name)
	return err == nil || slices.Contains(v.strategies, name)
}

// flag returns the first of the named flags that the command has, or nil.
func (v *vocabulary) flag(names ...string) cli.DocGenerationFlag {
	for _, name := range names {
		if i := slices.Index(flagNames(v.c.Command.Flags), name); i >= 0 {
			f, _ := v.c.Command.Flags[i].(cli.DocGenerationFlag)
			return f
		}
	}
	return nil
}

// correction returns the command line with flags for the stray words. If the meaning of one is unclear, it returns the command's
// general form instead: leaving out a word could sell too much.
func (v *vocabulary) correction(kept, stray []string) string {
	flags := v.asFlags(stray)
	if flags == nil || len(kept) == 0 {
		form := v.c.Command.HelpName + " " + v.c.Command.ArgsUsage
		if f := v.flag("strategy", "book"); f != nil {
			form += " --" + f.Names()[0] + " NAME"
		}
		if v.flag("budget") != nil { // the default can be far more than the user has typed
			form += " --budget AMOUNT"
		}
		if v.c.Command.HelpName == "hedgehog cluster assign" {
			form += " [--node NAME]"
		}
		return "other values need their flags:\n  " + form
	}
	typed := v.c.Lineage()[1].Args().Tail() // the flags, "--" and the arguments
	line := v.c.Command.HelpName
	for _, word := range slices.Concat(kept, flags, typed[:len(typed)-v.c.NArg()]) {
		if word != "--" {
			line += " " + foreign.ShellWord(word)
		}
	}
	return "you may mean:\n  " + line
}

// asFlags returns the flags and values that words stand for, or nil.
func (v *vocabulary) asFlags(words []string) (flags []string) {
	for ; len(words) > 0; words = words[1:] {
		word := strings.ToLower(words[0])
		name, value, assigns := strings.Cut(word, "=")
		_, notNumber := human.ParseNumber(word)
		f := v.flag(name)
		switch {
		case f != nil && f.TakesValue() && !assigns && len(words) > 1:
			words, value = words[1:], words[1]
		case f != nil:
		case assigns:
			f, value = v.flag("set"), word
		case notNumber == nil:
			f, value = v.flag("budget", "spend", "quantity"), word
		case v.isBookBeside(word, nil) && !strings.HasPrefix(v.c.Command.HelpName, "hedgehog basket"): // there, --book renames
			f, value = v.flag("book"), word
		case v.isStrategy(word):
			f, value = v.flag("strategy", "book"), word
		}
		if f == nil || f.TakesValue() != (value != "") {
			return nil
		}
		name = f.Names()[0]
		if name != "set" && (v.c.IsSet(name) || slices.Contains(flags, "--"+name)) {
			return nil
		}
		flags = append(flags, "--"+name)
		if value != "" {
			flags = append(flags, value)
		}
	}
	return flags
}
