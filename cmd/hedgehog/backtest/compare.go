package backtest

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest"
	"hedgehog/data/backtest/compare"
	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/strategy"
)

func compareFlag() cli.Flag {
	return &cli.BoolFlag{Name: "compare-live", Usage: "repeat the trading of the book, and name the first decision that differs", DisableDefaultText: true}
}

// compareLive repeats the live trading of the book in the period of src as a backtest, and prints the first
// decision that differs.
func compareLive(c *cli.Context, src *tradeSource, t setup) error {
	if src.db == nil || len(src.files) > 0 {
		return command.UsageErrorf(c, "--compare-live needs the database of the node, not --file")
	}
	book := t.config.Settings.Book
	positions, err := tradedPositions(c.Context, src, book)
	if err != nil {
		return err
	}
	if len(positions) == 0 {
		return fmt.Errorf("there is nothing to compare: no position of the book %s of %s has started in this period while no other was open", book, src.symbol)
	}
	trades, err := tradesSince(c.Context, src, t.config, positions[0].Start)
	if err != nil {
		return err
	}
	result, err := compare.Run(c.Context, t.config, positions, trades)
	if err != nil {
		return src.withAdvice(c.Context, err)
	}
	return command.Print(c, result, func(w io.Writer) { writeComparison(w, result, command.Zone(c)) })
}

// tradedPositions returns the positions of a book in the period of src. It leaves out those before the first
// position that started while no other was open.
func tradedPositions(ctx context.Context, src *tradeSource, book string) ([]*strategy.Position, error) {
	all, err := src.db.Positions(ctx, src.symbol, false)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(p *strategy.Position) bool { return p.Book != book })
	for i, first := range all {
		open := slices.ContainsFunc(all[:i], func(p *strategy.Position) bool { return p.End == 0 || p.End > first.Start })
		if !open && first.Start >= src.from {
			return slices.DeleteFunc(all[i:], func(p *strategy.Position) bool { return src.to != 0 && p.Start >= src.to }), nil
		}
	}
	return nil, nil
}

// tradesSince returns the stored trades, beginning a minute before start. If the strategy needs candles, the
// trades begin early enough to build them. Trades that are not stored are then estimated from stored candles.
func tradesSince(ctx context.Context, src *tradeSource, config backtest.Config, start exchange.Micros) (backtest.Trades, error) {
	const minute = 60_000_000
	src.from = start - minute
	shortest := 0 // length in minutes of the shortest candles that the strategy needs
	if config.Definition.Series != nil {
		for _, s := range config.Definition.Series(config.Settings.Params) {
			if s.Symbol == "" {
				src.from = min(src.from, exchange.CandleStart(start, s.Minutes)-exchange.Micros(s.Count*s.Minutes)*minute)
				shortest = min(cmp.Or(shortest, s.Minutes), s.Minutes)
			}
		}
	}
	first := exchange.Trade{Time: start}
	if err := src.eachPage(ctx, 1, func(page []exchange.Trade) error {
		first = page[0]
		return nil
	}); err != nil || shortest == 0 || first.Time < src.from+exchange.Micros(shortest)*minute {
		return src.trades(ctx), err
	}
	candles, err := src.db.Candles(ctx, src.symbol, shortest, storage.CandleRange{From: src.from, To: first.Time})
	if err != nil {
		return nil, err
	}
	if len(candles) == 0 || candles[0].StartTime > src.from {
		return nil, fmt.Errorf("the strategy needs candles of %d minutes from %s on, which are not stored: get them with hedgehog data download %s --kind klines --minutes %[1]d --from %[4]s",
			shortest, formatISO(src.from), src.symbol, src.from.Time().UTC().Format(time.DateOnly))
	}
	var before []exchange.Trade
	for i := range candles {
		before = backtest.AppendCandle(before, 0, &candles[i])
	}
	before = slices.DeleteFunc(before, func(t exchange.Trade) bool { return t.Time >= first.Time })
	shift := max(int64(len(before))+1-first.ID, 0) // ids must be positive
	for i := range before {
		before[i].ID = first.ID + shift - int64(len(before)-i)
	}
	return func(yield func([]exchange.Trade, error) bool) {
		if !yield(before, nil) {
			return
		}
		for trades, err := range src.trades(ctx) {
			for i := range trades {
				trades[i].ID += shift
			}
			if !yield(trades, err) {
				return
			}
		}
	}, nil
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
	return fmt.Sprintf("%s %s %s at %s for position %d", command.FormatTime(d.Time, zone), d.Side, d.Quantity, price, d.Position)
}
