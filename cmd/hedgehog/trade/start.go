package trade

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/shopspring/decimal"
	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/settings"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/manual"
)

func startCommand() *cli.Command {
	return &cli.Command{
		Name:      "start",
		Usage:     "start trading, also after restarts",
		ArgsUsage: patternArgs,
		Description: "It also starts streaming the symbols' trades. Without --strategy and --book it starts the symbol's\n" +
			"only book, or the strategy " + command.DefaultStrategy + " if there is none. The book manual, for orders by hand, does\n" +
			"not count.\n\n" +
			"With a symbol's first strategy, its trades, orders and candles are stored too, for charts and\n" +
			"backtests. Later starts leave that as it is; hedgehog collect changes it.\n\n" +
			"A pattern matches symbols of the exchange: * matches any characters, ? a single one. Each symbol gets\n" +
			"the whole budget: 20 symbols with --budget 100 can spend 2000. Examples:\n\n" +
			"  hedgehog trade start XRPUSDT --budget 100 --stop-loss 5%\n" +
			"  hedgehog trade start XRPUSDT BTCUSDT --strategy grid --set levels=20 --max-age 3d\n" +
			"  hedgehog trade start '*USDT' --budget 100 --dry-run\n\n" +
			settings.Strategies(),
		Flags: command.ClientFlags(append(bookFlags(),
			&cli.BoolFlag{Name: "no-store", Usage: "do not begin to store trades, orders and candles", DisableDefaultText: true},
			&cli.BoolFlag{Name: "dry-run", Usage: "only show what would be started", DisableDefaultText: true})...),
		Action: func(c *cli.Context) error {
			what := command.StatusChange("", strategy.On)
			chosen, err := settings.Change(c)
			if err == nil {
				err = add(&what, chosen)
			}
			if err != nil {
				return err
			}
			node, symbols, err := selectSymbols(c, anySymbol)
			if err != nil {
				return err
			}
			if c.Bool("dry-run") {
				return previewStart(c, node, symbols, what)
			}
			return start(c, node, symbols, what)
		},
	}
}

// start starts a book of each symbol, and prints the books.
func start(c *cli.Context, node *api.Client, symbols []string, what api.Change) error {
	first, others, err := splitFirstStarts(c, node, symbols)
	if err != nil {
		return err
	}
	var stored, changed []api.Settings
	if len(first) > 0 {
		storing, on := what, true
		storing.Aggregating, storing.CollectTrades, storing.CollectOrders, storing.CollectOHLC = &on, &on, &on, &on
		stored, err = changeBooks(c, node, first, storing, manual.Name)
	}
	if len(others) > 0 {
		var failed error
		changed, failed = changeBooks(c, node, others, what, manual.Name)
		err = errors.Join(err, failed)
	}
	if changed = append(stored, changed...); len(changed) == 0 {
		return err
	}
	slices.SortStableFunc(changed, func(a, b api.Settings) int {
		return cmp.Compare(slices.Index(symbols, a.Symbol), slices.Index(symbols, b.Symbol))
	})
	err = errors.Join(command.Print(c, changed, func(w io.Writer) {
		writeStarted(w, c, changed)
		if len(stored) > 0 {
			fmt.Fprintln(w, "trades, orders and candles are stored from now on; to end that: hedgehog collect stop SYMBOL")
		}
	}), err)
	command.WarnIfNothingIsBought(c, node)
	return err
}

// splitFirstStarts splits symbols into those that begin to store data with this start, and the rest. A symbol keeps
// its storage settings if it has had a strategy before, or if the user has set them.
func splitFirstStarts(c *cli.Context, node *api.Client, symbols []string) (first, others []string, err error) {
	if c.Bool("no-store") {
		return nil, symbols, nil
	}
	own := func(b strategy.Settings) bool { return !b.Basket && b.Strategy != manual.Name }
	for _, symbol := range symbols {
		s, err := node.Symbol(c.Context, symbol)
		switch {
		case errors.Is(err, api.ErrUnreachable), c.Err() != nil:
			return nil, nil, cmp.Or(err, c.Err())
		case err != nil, s.Collecting.Any(), slices.ContainsFunc(s.Books, own):
			others = append(others, symbol) // the change reports an unknown symbol
		default:
			first = append(first, symbol)
		}
	}
	return first, others, nil
}

// chosenBook returns the name of the book that the flags choose, or "" if they choose none.
func chosenBook(c *cli.Context) string {
	name, _ := strategy.SplitID(c.String("strategy"))
	return cmp.Or(c.String("book"), name)
}

// startedBook returns the book of a symbol that the command starts, which may not exist yet.
func startedBook(c *cli.Context, s api.Settings) (strategy.Settings, error) {
	name := chosenBook(c)
	if name == "" {
		return onlyBook(s, manual.Name)
	}
	if books := selectBooks(s.Books, name); len(books) > 0 {
		return books[0], nil
	}
	return strategy.DefaultSettings(name), nil
}

// previewStart prints the books that the command would start.
func previewStart(c *cli.Context, node *api.Client, symbols []string, what api.Change) error {
	list, failed := readEach(c.Context, node, symbols)
	var started []api.Settings
	for _, s := range list {
		book, err := startedBook(c, s)
		if err == nil && book.Basket {
			err = fmt.Errorf("the book %s belongs to a basket: choose another --book", book.Book)
		}
		if err == nil {
			book, err = book.Merge(what.Trading)
		}
		if err != nil {
			failed = errors.Join(failed, withSymbol(s.Symbol, err))
			continue
		}
		s.Books = []strategy.Settings{book}
		started = append(started, s)
	}
	if len(started) == 0 {
		return failed
	}
	return errors.Join(command.Print(c, started, func(w io.Writer) {
		writeStarted(w, c, started)
		fmt.Fprintln(w, "dry run, nothing changed")
	}), failed)
}

// writeStarted writes the books of the symbols and, if there are several symbols, the sum of their budgets.
func writeStarted(w io.Writer, c *cli.Context, list []api.Settings) {
	var sum decimal.Decimal
	quotes := make(map[string]bool)
	for _, s := range list {
		fmt.Fprintf(w, "%s: %s\n", s.Symbol, command.FormatBooks(s.Books))
		book, _ := startedBook(c, s) // it was chosen before
		sum = sum.Add(book.Budget)
		_, quote, _ := strings.Cut(human.Hyphenate(s.Symbol), "-")
		quotes[quote] = true
	}
	switch {
	case len(list) < 2:
	case len(quotes) > 1 || quotes[""]:
		fmt.Fprintf(w, "the budget is per symbol, in the quote asset of each of the %d\n", len(list))
	default:
		fmt.Fprintf(w, "the budget is per symbol: these %d can spend %s together\n", len(list), sum)
	}
}

// bookFlags returns the flags that choose a book and change its settings.
func bookFlags() []cli.Flag {
	return append([]cli.Flag{bookFlag("change the book `NAME`, or create it")}, settings.Flags()...)
}

// add adds the changes in more, a JSON object or nil, to the changes of a book's settings.
func add(change *api.Change, more json.RawMessage) error {
	fields := make(map[string]any)
	for _, part := range []json.RawMessage{change.Trading, more} {
		if part != nil {
			if err := json.Unmarshal(part, &fields); err != nil {
				return err
			}
		}
	}
	text, err := json.Marshal(fields)
	change.Trading = text
	return err
}

// changeBooks changes a book of each symbol: the one that the flags name, otherwise the only one that does
// not have the ignored strategy. It returns the new settings and the errors of symbols that could not be
// changed.
func changeBooks(c *cli.Context, node *api.Client, symbols []string, what api.Change, ignored string) (changed []api.Settings, err error) {
	defer func() {
		for _, s := range changed {
			for _, warning := range s.Warnings {
				fmt.Fprintln(c.App.ErrWriter, "warning:", warning)
			}
		}
	}()
	if what.Book = chosenBook(c); what.Book != "" {
		return node.ChangeAll(c.Context, symbols, what)
	}
	byBook, err := onlyBooks(c.Context, node, symbols, ignored)
	for _, book := range slices.Sorted(maps.Keys(byBook)) {
		what.Book = book
		list, failed := node.ChangeAll(c.Context, byBook[book], what)
		changed, err = append(changed, list...), errors.Join(err, failed)
	}
	return changed, err
}

// onlyBooks returns the symbols by the name of their onlyBook.
func onlyBooks(ctx context.Context, node *api.Client, symbols []string, ignored string) (map[string][]string, error) {
	list, failed := readEach(ctx, node, symbols)
	byBook := make(map[string][]string)
	for _, s := range list {
		book, err := onlyBook(s, ignored)
		if err != nil {
			failed = errors.Join(failed, err)
			continue
		}
		byBook[book.Book] = append(byBook[book.Book], s.Symbol)
	}
	return byBook, failed
}

// onlyBook returns the only book of a symbol, or a new one of the default strategy if it has none. Books of the
// ignored strategy do not count, and those of baskets only if there are no others.
func onlyBook(s api.Settings, ignored string) (strategy.Settings, error) {
	books := slices.DeleteFunc(slices.Clone(s.Books), func(b strategy.Settings) bool { return b.Strategy == ignored })
	if slices.ContainsFunc(books, func(b strategy.Settings) bool { return !b.Basket }) {
		books = slices.DeleteFunc(books, func(b strategy.Settings) bool { return b.Basket })
	}
	switch len(books) {
	case 0:
		return strategy.DefaultSettings(command.DefaultStrategy), nil
	case 1:
		return books[0], nil
	}
	return strategy.Settings{}, fmt.Errorf("%s has several books: choose one with --book: %s", s.Symbol, command.FormatBooks(books))
}
