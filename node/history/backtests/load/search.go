package load

import (
	"context"
	"errors"
	"slices"

	"hedgehog/data/backtest"
	"hedgehog/data/optimize"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/grid"
)

// Vary returns what a search needs besides its trades: the backtest that it starts from, and the parameters that it varies.
// Those are Options.Varied. All symbols get the settings of the first. The error is an *InvalidError.
func (b *Backtest) Vary() (base backtest.Config, varied []optimize.Parameter, err error) {
	base = b.Tasks[0].Config.WithoutLimits() // they would hide how good the settings are
	if err := b.checkQuotes(); err != nil {
		return base, nil, &InvalidError{err}
	}
	if base.Own != nil && !base.Own.Price.IsZero() {
		return base, nil, &InvalidError{errors.New("--own: each part of an optimization begins at another price: give only the quantity")}
	}
	varied, err = b.varied(base.Definition)
	if err != nil {
		return base, nil, err
	}
	variesStop := slices.ContainsFunc(varied, func(p optimize.Parameter) bool { return p.Name == "stop_price" })
	variesRange := slices.ContainsFunc(varied, func(p optimize.Parameter) bool { return p.Name == "lower" || p.Name == "upper" })
	if variesStop && !variesRange && base.Definition.Scales() && grid.LacksRange(base.Settings.Params) {
		return base, nil, &InvalidError{errors.New("--param stop_price: without a range, each part of an optimization chooses its own, " +
			"so no stop price suits all: give --set lower=PRICE --set upper=PRICE, or use only a percentage such as --stop-price 3%")}
	}
	if b.Parts[0].StopBelow.Sign() > 0 && !variesStop { // each symbol, window and range has its own price
		base.StopBelow, base.Settings.StopPrice = b.Parts[0].StopBelow, decimal.Zero
	}
	base.Settings.Basket = b.Basket != nil
	base, varied, err = optimize.Admit(base, varied)
	base.Settings.Basket = b.Tasks[0].Config.Settings.Basket
	if err != nil {
		return base, nil, &InvalidError{err}
	}
	return base, varied, nil
}

// varied parses Options.Varied. The error is an *InvalidError.
func (o *Options) varied(d *strategy.Definition) (all []optimize.Parameter, _ error) {
	for _, text := range o.Varied {
		p, err := optimize.ParseParameter(d, text)
		if err != nil {
			return nil, &InvalidError{err}
		}
		all = append(all, p)
	}
	return all, nil
}

// DistanceLimit returns the value for optimize.Config.Distance.
func (b *Backtest) DistanceLimit() decimal.Decimal { return b.Tasks[0].Config.Limits.Distance }

// Markets reads the trades of all tasks into at most memory bytes, or returns optimize.ErrMemory. After each batch it calls
// read with the number and the size in bytes of all trades so far.
func (b *Backtest) Markets(ctx context.Context, memory int64, read func(trades, size int64)) ([]optimize.Market, error) {
	var markets []optimize.Market
	var count, size int64 // of the markets so far
	for _, t := range b.Tasks {
		trades := optimize.NewTrades(memory - size)
		for batch, err := range t.Trades {
			if err == nil {
				err = trades.Add(batch)
			}
			if err == nil {
				err = context.Cause(ctx)
			}
			if err != nil {
				return nil, err
			}
			read(count+trades.Count(), size+trades.Size())
		}
		if trades.Count() == 0 { // candles without volume
			return nil, &NoTradesError{Symbol: t.Config.Symbol.Name, Candles: t.Config.CandleMinutes > 0}
		}
		count, size = count+trades.Count(), size+trades.Size()
		markets = append(markets, optimize.MarketOf(t.Config, trades))
	}
	return markets, nil
}
