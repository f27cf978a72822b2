package backtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/storage"
	"hedgehog/strategy/basket"
)

// basketFlags returns the flags of which any makes the backtest that of a basket.
func basketFlags() []cli.Flag {
	rule := basket.DefaultRule()
	return []cli.Flag{
		&cli.IntFlag{Name: "top", Usage: "instead of given symbols, trade a basket of the `N` most active ones of each day", Value: rule.Top},
		&cli.IntFlag{Name: "hold", Usage: "let a basket have `N` symbols open at a time, each with an equal part of the budget", Value: basket.DefaultHold},
		&cli.StringFlag{Name: "quote", Usage: "choose a basket from the symbols with the quote `ASSET`", Value: rule.Quote},
		&cli.StringSliceFlag{Name: "without", Usage: "leave `NAMES` out of a basket: assets or symbols, separated by commas"},
	}
}

func isBasket(c *cli.Context) bool {
	return slices.ContainsFunc(basketFlags(), func(f cli.Flag) bool { return c.IsSet(f.Names()[0]) })
}

// basketOf returns the basket of the flags, without days and budget.
func basketOf(c *cli.Context) (b backtest.Basket, err error) {
	b.Rule, b.Hold = basket.DefaultRule(), c.Int("hold")
	b.Top, b.Quote = c.Int("top"), strings.ToUpper(c.String("quote"))
	if b.Without, err = command.Without(c); err != nil {
		return b, err
	}
	switch err := cmp.Or(b.Validate(), basket.ValidateHold(b.Hold)); {
	case err != nil:
		return b, command.UsageErrorf(c, "--%v", err)
	case c.NArg() > 0:
		return b, command.UsageErrorf(c, "a basket chooses its symbols: give either symbols, or --top, --hold, --quote and --without")
	case strings.Contains(c.String("strategy"), ","):
		return b, command.UsageErrorf(c, "--strategy %.50q: a basket has one strategy", c.String("strategy"))
	}
	for _, name := range []string{"file", "compare-live"} {
		if c.IsSet(name) {
			return b, command.UsageErrorf(c, "--%s does not work with a basket", name)
		}
	}
	return b, nil
}

// runBasket chooses the members of each day, and then trades all that were ever members.
func runBasket(c *cli.Context, out outputs) (err error) {
	b, err := basketOf(c)
	if err != nil {
		return err
	}
	wallet, err := portfolioFlags(c, out)
	if err != nil {
		return err
	}
	shared := &tradeSource{dir: c.String("data-dir"), quiet: true}
	if shared.from, shared.to, err = command.Period(c); err != nil {
		return err
	}
	if shared.from == 0 {
		return command.UsageErrorf(c, "no start given: use --from, such as --from 2026-01-01")
	}
	if shared.db, err = command.OpenDatabaseToRead(c); errors.Is(err, command.ErrNoDatabase) {
		return fmt.Errorf("%s has no candles: fetch them with %s", shared.dir, downloadAdvice(b.Quote, b.Minutes, shared))
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, shared.Close()) }()
	candidates, err := readCandidates(c, b.Rule, shared)
	if err != nil {
		return err
	}
	if b.Selection, err = selectMembers(c.Context, b.Rule, candidates, shared); err != nil {
		return err
	}
	parts, err := openMembers(c, &b.Selection, candidates, shared)
	if err != nil {
		return err
	}
	b.Budget = parts[0].setup.config.Settings.Budget
	return reportPortfolio(c, out, parts, basketNotes(&b, parts, shared), func(tasks []backtest.Task) (backtest.Portfolio, error) {
		return backtest.RunBasket(c.Context, b, wallet, tasks)
	})
}

// downloadAdvice returns the command that fetches the candles of all symbols for the period of src.
func downloadAdvice(quote string, minutes int, src *tradeSource) string {
	advice := fmt.Sprintf("hedgehog data download --quote %s --kind klines --minutes %d --from %s", quote, minutes, src.from.Time().Format(time.DateOnly))
	if src.to > 0 {
		advice += " --to " + (exchange.CandleStart(src.to-1, 24*60)).Time().AddDate(0, 0, 1).Format(time.DateOnly)
	}
	return advice
}

// readCandidates returns the symbols of the quote asset that have daily candles in or before the period.
func readCandidates(c *cli.Context, rule basket.Rule, src *tradeSource) ([]backtest.Candidate, error) {
	var info exchange.ExchangeInfo
	names, err := src.db.Market.HistorySymbols(c.Context)
	if path := c.String("exchange-info"); path != "" && err == nil {
		if info, err = command.ReadExchangeInfo(path); err != nil {
			err = fmt.Errorf("--exchange-info: %w", err)
		}
	}
	if err != nil {
		return nil, err
	}
	var all []backtest.Candidate
	for _, name := range names {
		var candidate backtest.Candidate
		if candidate.Symbol, err = candidateRules(c.Context, info, src.db, name); err != nil {
			return nil, err
		}
		if candidate.Symbol.QuoteAsset != rule.Quote {
			continue
		}
		since := rule.Day(src.from) - 2*basket.Candles*rule.Length() // more than needed, for symbols that were suspended then
		err := src.db.Market.CandleBatches(c.Context, name, rule.Minutes, since, src.to, func(days []exchange.UnitCandle) error {
			candidate.Days = append(candidate.Days, days...)
			return nil
		})
		if err != nil {
			return nil, err
		}
		if len(candidate.Days) > 0 {
			all = append(all, candidate)
		}
	}
	return all, nil
}

// candidateRules returns the rules of a symbol in info or in the database. If there are none, as for most delisted
// symbols, it returns its name and, if the name shows them, its assets.
func candidateRules(ctx context.Context, info exchange.ExchangeInfo, db *storage.DB, name string) (exchange.Symbol, error) {
	if rules, err := info.Symbol(name); err == nil {
		return rules, nil
	}
	if rules, known, err := db.Market.Rules(ctx, name); known || err != nil {
		return rules, err
	}
	builtIn, _ := sim.SymbolFor(name) // empty for an unknown quote asset
	return exchange.Symbol{Name: name, BaseAsset: builtIn.BaseAsset, QuoteAsset: builtIn.QuoteAsset}, nil
}

// selectMembers returns the members of each day. A period without an end lasts as long as the candles.
func selectMembers(ctx context.Context, rule basket.Rule, candidates []backtest.Candidate, src *tradeSource) (backtest.Selection, error) {
	end := src.from + 1
	for _, c := range candidates {
		end = max(end, c.Days[len(c.Days)-1].StartTime+rule.Length())
	}
	s, err := backtest.Select(ctx, rule, candidates, src.from, cmp.Or(src.to, end))
	if _, missing := errors.AsType[*backtest.NoChoiceError](err); missing {
		return s, fmt.Errorf("%w: choose another period, or fetch them with %s", err, downloadAdvice(rule.Quote, rule.Minutes, src))
	}
	return s, err
}

// openMembers returns a part for each member that has traded in the period, at least one. They use the database of shared.
func openMembers(c *cli.Context, s *backtest.Selection, candidates []backtest.Candidate, shared *tradeSource) ([]part, error) {
	var parts []part
	for _, candidate := range candidates {
		name, changes := candidate.Symbol.Name, s.Changes(candidate.Symbol.Name)
		end := candidate.Days[len(candidate.Days)-1].StartTime + s.Length()
		if len(changes) == 0 || end <= shared.from {
			continue
		}
		src := &tradeSource{symbol: name, from: shared.from, to: shared.to, db: shared.db, dir: shared.dir, quiet: true, member: &candidate.Symbol}
		joins, leaves := max(changes[0], src.from), changes[len(changes)-1]
		if src.to > 0 {
			leaves = min(leaves, src.to)
		}
		if err := src.chooseFinest(c.Context, joins, min(leaves, end), !c.Bool("candles")); err != nil {
			return nil, err
		}
		t, err := setupOf(c, src, c.String("strategy"), 0, printFor(c, name))
		if err != nil {
			return nil, err
		}
		t.config.From, t.config.To = joins, leaves // data that is missing at other times is no gap
		parts = append(parts, part{src, t})
	}
	if len(parts) == 0 {
		return nil, fmt.Errorf("none of the %d symbols in %s with daily candles was chosen and has candles in the period: fetch more with %s",
			len(candidates), s.Quote, downloadAdvice(s.Quote, s.Minutes, shared))
	}
	return parts, nil
}

// chooseFinest selects the stored trades if they are allowed and reach from the first to the last day of [from, to), or
// else the shortest candles that do. Daily candles are the last choice.
func (src *tradeSource) chooseFinest(ctx context.Context, from, to exchange.Micros, trades bool) error {
	const day = 24 * 60
	covers := func(first, last exchange.Micros) bool {
		return first > 0 && exchange.CandleStart(first, day) <= from && last >= exchange.CandleStart(to-1, day)
	}
	if first, last, err := src.db.Market.TradePeriod(ctx, src.symbol); err != nil {
		return err
	} else if trades && covers(first, last) {
		return src.choose(ctx, false)
	}
	for _, src.minutes = range exchange.CandleMinutes {
		first, last, _, err := src.db.Market.CandlePeriod(ctx, src.symbol, src.minutes)
		if err != nil || covers(first, last) {
			return err
		}
	}
	return nil
}

// basketNotes returns what the reader of the result should know about the data.
func basketNotes(b *backtest.Basket, parts []part, shared *tradeSource) []string {
	var notes []string
	if b.Delisted == 0 {
		notes = append(notes, "No symbol with candles was delisted in this period. If delisted ones were not downloaded, the result is too good: "+
			downloadAdvice(b.Quote, b.Minutes, shared)+" fetches them.")
	}
	needed, guessed, coarse := b.Minutes, 0, 0
	for _, s := range parts[0].setup.config.Series() {
		needed = min(needed, s.Minutes)
	}
	for _, p := range parts {
		if p.src.member.Filters.TickSize.IsZero() {
			guessed++
		}
		if p.src.minutes > needed {
			coarse++
		}
	}
	if coarse > 0 {
		notes = append(notes, fmt.Sprintf("The strategy decides from candles of %d minutes, but %d of %d members have only longer ones: fetch them with %s.",
			needed, coarse, len(parts), downloadAdvice(b.Quote, needed, shared)))
	}
	if guessed > 0 {
		notes = append(notes, fmt.Sprintf("Tick and step of %d of %d members are guessed; --exchange-info FILE gives the exchange's own.", guessed, len(parts)))
	}
	return notes
}
