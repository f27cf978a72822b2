package command

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
)

// Symbol returns the name of a symbol in any common spelling, or the symbol that an asset stands for; see OfAsset.
func Symbol(c *cli.Context, text string) (string, error) {
	name, err := Spelling(c, text)
	if err != nil {
		return "", err
	}
	return OfAsset(c, name)
}

// Spelling is Symbol, but leaves the name of an asset as it is.
func Spelling(c *cli.Context, text string) (string, error) {
	name, err := human.FindSymbol(text, func(name string) bool { return catalogOf(c).Has(c, name) })
	if err != nil {
		return "", UsageErrorf(c, "%s", notASymbol(text, err))
	}
	return name, nil
}

// notASymbol describes the error of human.FindSymbol for a text.
func notASymbol(text string, err error) string {
	if errors.Is(err, human.ErrLongSymbol) {
		return fmt.Sprintf("%q: %v", text, err)
	}
	return fmt.Sprintf("%q is not a symbol, such as XRPUSDT", text)
}

// OfAsset returns the only symbol in use whose base asset has the name, or else the only spot symbol of that asset. It
// returns other names unchanged, and an error if there are several such symbols.
//
// For a risky command, the symbol must be the only one of both sets: a budget of 100 means something else in ETHBTC than
// in ETHUSDT.
func OfAsset(c *cli.Context, name string) (string, error) {
	if _, _, isSymbol := exchange.SplitSymbol(name); isSymbol || c.IsSet("file") {
		return name, nil
	}
	used, listed := catalogOf(c).List(c)
	if slices.Contains(used, name) || slices.Contains(listed, name) {
		return name, nil
	}
	isOther := func(symbol string) bool {
		base, _, known := exchange.SplitSymbol(symbol)
		return base != name && (known || !strings.HasPrefix(symbol, name))
	}
	found := slices.DeleteFunc(used, isOther)
	if len(found) == 0 || effectOf(c.Command.HelpName) == risky {
		found = append(found, slices.DeleteFunc(listed, func(symbol string) bool { return isOther(symbol) || exchange.IsPerpetual(symbol) })...)
	}
	slices.Sort(found)
	if found = slices.Compact(found); len(found) > 1 {
		return "", UsageErrorf(c, "%s can mean several symbols: name one of %s", name, strings.Join(found, ", "))
	}
	if len(found) == 1 {
		if base, _, _ := exchange.SplitSymbol(found[0]); base == name {
			return found[0], nil
		}
	}
	return name, nil
}

// Catalog looks up the symbols that a command can use. If they cannot be read it finds none, and the command reports
// the error when it needs them.
type Catalog interface {
	// Has reports whether a symbol has exactly this name.
	Has(c *cli.Context, name string) bool
	// List returns the symbols that are in use, and all that the exchange lists.
	List(c *cli.Context) (used, listed []string)
}

// storedSymbols is the key of SetStoredSymbols in the application's metadata.
const storedSymbols = "stored symbols"

// SetStoredSymbols gives the application the Catalog for commands with --data-dir.
func SetStoredSymbols(app *cli.App, stored Catalog) { app.Metadata[storedSymbols] = stored }

func catalogOf(c *cli.Context) Catalog {
	if stored, ok := c.App.Metadata[storedSymbols].(Catalog); ok && c.String("data-dir") != "" {
		return stored
	}
	return NodeSymbols{}
}

// NodeSymbols is the Catalog of the command's node.
type NodeSymbols struct{}

// Has implements Catalog.
func (NodeSymbols) Has(c *cli.Context, name string) bool {
	node, err := Client(c)
	if err != nil {
		return false
	}
	s, err := node.Symbol(c.Context, name)
	return err == nil && s.Symbol == name
}

// List implements Catalog. A symbol is in use if it has a strategy, even a stopped one, or is streamed.
func (NodeSymbols) List(c *cli.Context) (used, listed []string) {
	node, err := Client(c)
	if err != nil {
		return nil, nil
	}
	all, _ := node.Symbols(c.Context, false)
	for _, s := range all {
		if listed = append(listed, s.Symbol); len(s.Books) > 0 || s.Streaming {
			used = append(used, s.Symbol)
		}
	}
	return used, listed
}
