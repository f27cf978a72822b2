package backtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/data/backtest/compare"
	"hedgehog/node/api"
	"hedgehog/node/history/backtests/load"
	"hedgehog/storage"
	"hedgehog/strategy/portfolio"
)

func compareFlag() cli.Flag {
	return &cli.BoolFlag{Name: "compare-live", Usage: "replay live trading, and show a symbol's first decision that differs, or how the results of a basket, portfolio or strategy differ", DisableDefaultText: true}
}

// comparison is the result for one book. It names the book only if there are several.
type comparison struct {
	Symbol string `json:"symbol,omitempty"`
	Book   string `json:"book,omitempty"`
	compare.Result
	incomplete
}

// comparisonTimeout is how long the node may take to get the candles and run the backtest.
const comparisonTimeout = 15 * time.Minute

const nameTheNode = "name the node that trades with --node URL, or its directory with --data-dir"

// compareAtNode prints the node's comparison if --compare-live is for something that compareLive cannot repeat. Otherwise done is false,
// and the ordinary backtest reports what is wrong with the arguments or the database.
func compareAtNode(c *cli.Context) (done bool, _ error) {
	if !c.Bool("compare-live") || c.NArg() != 1 || c.IsSet("file") {
		return false, nil
	}
	db, err := local.OpenDatabaseToRead(c)
	if errors.Is(err, local.ErrNoDatabase) {
		return true, fmt.Errorf("%w in %s: %s", local.ErrNoDatabase, c.String("data-dir"), nameTheNode)
	} else if err != nil {
		return false, nil
	}
	defer func() { _ = db.Close() }() // it was only read
	cluster, err := local.OpenCluster(c, db)
	if err != nil {
		return true, err
	}
	q, err := comparedAtNode(c, db, cluster)
	if err != nil || q.Book == "" {
		return err != nil, err
	}
	if cluster.Node == nil {
		return true, fmt.Errorf("comparing %s needs its node, which gets candles from the exchange: %w", q.Book, cluster.Offline)
	}
	applies := []string{"compare-live", "book", "from", "to", "data-dir", "node", "token-file", "timezone", "json"}
	for _, flag := range c.Command.Flags {
		name := flag.Names()[0]
		namesBook := name == "strategy" && c.String(name) == q.Book
		if command.IsTyped(c, flag) && !namesBook && !slices.Contains(applies, name) {
			return true, command.UsageErrorf(c, "the node compares %s with its present settings: leave out --%s", q.Book, name)
		}
	}
	cluster.Node.SetTimeout(comparisonTimeout)
	results, err := cluster.Node.CompareResults(c.Context, q)
	if err != nil {
		return true, err
	}
	return true, command.PrintResults(c, results)
}

// comparedAtNode returns the query for the argument if that is the name of a book, or a symbol whose book gets signals or has no recorded
// trades. For another symbol, the query has no book. An unknown name is an error.
func comparedAtNode(c *cli.Context, db *storage.DB, cluster *local.Cluster) (api.ResultsQuery, error) {
	name := c.Args().First()
	q, err := command.ResultsQuery(c, "", "")
	if err != nil {
		return q, err
	}
	symbol, notSymbol := command.RequireSymbol(c)
	if notSymbol == nil {
		if settings, err := db.Replicated.Settings(c.Context, symbol); err == nil {
			book, exists := settings.Book(cmp.Or(c.String("book"), c.String("strategy")))
			if !c.IsSet("book") && !c.IsSet("strategy") && len(settings.Books) == 1 {
				book, exists = settings.Books[0], true
			}
			if !exists || cluster.Node == nil {
				return q, nil
			}
			setup, err := load.Open(c.Context, db, load.Request{
				Options: load.Options{From: q.FromUS, To: q.ToUS, Recorded: true}, Symbols: []string{symbol},
				Strategies: []load.Strategy{{}}, Book: book.Book, GuessRules: true, Fetch: cluster.Fetch,
			})
			if portfolio.Is(&book) || book.Signal != "" || err == nil && setup.Parts[0].Source.Missing != nil {
				q.Book, q.Symbol = book.Book, symbol
			}
			return q, nil
		}
	}
	books, symbols, err := tradedNames(c.Context, db)
	switch {
	case err != nil:
		return q, err
	case slices.Contains(books, name):
		q.Book = name
		return q, nil
	case slices.Contains(symbols, symbol):
		return q, nil
	}
	advice := nameTheNode
	if len(books) > 0 {
		advice = "give a traded symbol, or one of " + strings.Join(books, ", ")
	}
	err = fmt.Errorf("there is nothing to compare: %.50q has not traded in %s: %s", name, sourceOf(c), advice)
	if notSymbol != nil {
		return q, command.UsageErrorf(c, "%v", err)
	}
	return q, err
}

// tradedNames returns the sorted names of all baskets, portfolios and strategies that have run, and their symbols.
func tradedNames(ctx context.Context, db *storage.DB) (books, symbols []string, _ error) {
	baskets, err := db.Replicated.Baskets(ctx)
	if err != nil {
		return nil, nil, err
	}
	for i := range baskets {
		books = append(books, baskets[i].Name())
	}
	bySymbol, err := db.Replicated.BookNames(ctx)
	for symbol, names := range bySymbol {
		books, symbols = append(books, names...), append(symbols, symbol)
	}
	slices.Sort(books)
	return slices.Compact(books), symbols, err
}

// compareLive repeats the live trading of each book as a backtest, and prints the first decision that differs.
func compareLive(c *cli.Context, r *load.Request, b *load.Backtest) error {
	if c.IsSet("wallet") {
		return command.UsageErrorf(c, "--compare-live repeats each strategy on its own, with enough money: leave out --wallet")
	}
	for _, name := range []string{"positions", "equity", "orders", "fills", "html", "svg", "csv"} {
		if c.IsSet(name) {
			return command.UsageErrorf(c, "--compare-live only prints the first decision that differs: leave out --%s", name)
		}
	}
	for i := range b.Tasks {
		b.Tasks[i].Config.NoCurve = true
	}
	results, err := b.Compare(c.Context)
	if err != nil {
		return withAdvice(c, r, b.Parts, err)
	}
	if len(results) == 1 {
		only := comparison{Result: results[0], incomplete: incomplete{b.Gaps}}
		return command.Print(c, only, func(w io.Writer) { writeComparison(w, results[0], command.Zone(c)) })
	}
	all := make([]comparison, len(results))
	for i, result := range results {
		all[i] = comparison{b.Parts[i].Symbol.Name, b.Parts[i].Settings.Book, result, incomplete{b.Gaps}}
	}
	return command.Print(c, all, func(w io.Writer) {
		for _, one := range all {
			fmt.Fprintf(w, "%s, strategy %s: ", one.Symbol, one.Book)
			writeComparison(w, one.Result, command.Zone(c))
		}
	})
}

func writeComparison(w io.Writer, r compare.Result, zone *time.Location) {
	if r.Live == nil && r.Backtest == nil {
		fmt.Fprintf(w, "The backtest makes the same %d decisions, from %s to %s.\n", r.Same, command.FormatTime(r.From, zone), command.FormatTime(r.To, zone))
		return
	}
	fmt.Fprintf(w, "The backtest makes the same %d decisions from %s on. The next one differs:\n", r.Same, command.FormatTime(r.From, zone))
	fmt.Fprintf(w, "  live:     %s\n  backtest: %s\n", formatDecision(r.Live, zone), formatDecision(r.Backtest, zone))
}

// formatDecision describes a decision, which may be nil.
func formatDecision(d *compare.Decision, zone *time.Location) string {
	if d == nil {
		return "no such order"
	}
	price := "the market price"
	if !d.Price.IsZero() {
		price = d.Price.String()
	}
	if !d.StopPrice.IsZero() {
		price += " with a stop at " + d.StopPrice.String()
	}
	return fmt.Sprintf("%s %s %s at %s for position %d", command.FormatTime(d.Time, zone), d.Side, d.Quantity, price, d.Position)
}
