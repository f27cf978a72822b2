package okx

import (
	"context"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
)

// The numbers of orders that an account can have open in a symbol.
const (
	maxOpenOrders = 500
	maxOpenAlgos  = 100
)

// instrument is a symbol with what only the client needs.
type instrument struct {
	exchange.Symbol
	feeGroup   string
	maxDollars decimal.Decimal // the largest value of a market order or a stop; 0: no limit

	// Only perpetuals have the following fields.
	contract             decimal.Decimal // the base asset in one contract
	id, instType, family string          // as OKX names them
}

// ExchangeInfo implements exchange.Exchange. With an API key, the symbols that the account may not trade have
// exchange.StatusRestricted.
func (c *Client) ExchangeInfo(ctx context.Context) (exchange.ExchangeInfo, error) {
	info, err := c.exchangeInfo(ctx, "")
	if err == nil && c.cfg.APIKey != "" {
		c.restrict(ctx, info.Symbols, c.readOffered)
	}
	if err == nil && c.withSwaps {
		c.addSwaps(ctx, &info)
	}
	return info, err
}

// exchangeInfo returns one symbol, or all if it is empty, and keeps them for instrument.
func (c *Client) exchangeInfo(ctx context.Context, symbol string) (exchange.ExchangeInfo, error) {
	listed, err := fetch(ctx, c, getInstruments, inSpot(symbol), asIs[wire.Instrument])
	if err != nil {
		return exchange.ExchangeInfo{}, fmt.Errorf("exchange info: %w", err)
	}
	info := exchange.ExchangeInfo{ServerTime: c.now(), RateLimits: []exchange.RateLimit{orderLimit}}
	var instruments []instrument
	for _, w := range listed {
		in, err := parseInstrument(w)
		if err != nil {
			info.Skipped = append(info.Skipped, exchange.SkippedSymbol{Name: fmt.Sprintf("%.60s", w.InstID), Reason: err})
			continue
		}
		instruments = append(instruments, in)
	}
	c.updateRates(ctx, instruments)
	c.mu.Lock()
	defer c.mu.Unlock()
	if symbol == "" {
		clear(c.instruments) // some may be delisted
	}
	for _, in := range instruments {
		if in.maxDollars.IsPositive() {
			in.Filters.MarketMaxNotional = c.fromDollars(in.maxDollars, in.QuoteAsset)
		}
		in.Filters.NotionalFilter, in.Filters.MinNotional, in.Filters.ApplyMinToMarket = "NOTIONAL", c.minValue(in.QuoteAsset), true
		c.instruments[in.Name] = in
		info.Symbols = append(info.Symbols, in.Symbol)
	}
	return info, nil
}

// instrument returns a symbol as ExchangeInfo has last returned it, and asks for one that it has not.
func (c *Client) instrument(ctx context.Context, symbol string) (instrument, error) {
	if err := checkSymbol(symbol); err != nil {
		return instrument{}, err
	}
	if exchange.IsPerpetual(symbol) {
		return c.swap(ctx, symbol)
	}
	if in, ok := c.knownInstrument(symbol); ok {
		return in, nil
	}
	info, err := c.exchangeInfo(ctx, symbol)
	if err == nil {
		_, err = info.Symbol(symbol)
	}
	in, _ := c.knownInstrument(symbol)
	return in, err
}

func (c *Client) knownInstrument(symbol string) (instrument, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	in, ok := c.instruments[symbol]
	return in, ok
}

func parseInstrument(w wire.Instrument) (instrument, error) {
	var p parser
	tick, step := p.positive("tickSz", w.TickSize), p.positive("lotSz", w.LotSize)
	s := exchange.Symbol{
		Name: p.name("instId", w.InstID), Status: exchange.StatusBreak, BaseAsset: p.name("baseCcy", w.BaseCcy), QuoteAsset: p.name("quoteCcy", w.QuoteCcy),
		QuoteAssetPrecision: exchange.UnitPlaces,
		Filters: exchange.Filters{
			MinPrice: tick, TickSize: tick,
			MinQuantity: p.amount("minSz", w.MinSize), MaxQuantity: p.amount("maxLmtSz", w.MaxLimitSize).Truncate(exchange.UnitPlaces), StepSize: step,
			MaxNumOrders: maxOpenOrders, MaxNumAlgoOrders: maxOpenAlgos,
		},
	}
	s.BaseAssetPrecision = int(s.QuantityScale().Places())
	s.Generated, _ = exchange.ParsePriceKind(w.Generated) // empty for real prices
	var optional parser                                   // an invalid time must not keep positions from closing
	if at := optional.time("expTime", w.Delisting); optional.err == nil {
		s.Delisting = at
	}
	switch w.State {
	case "live":
		s.Status = exchange.StatusTrading
	case "suspend":
		s.Status = exchange.StatusHalt
	}
	_, tickFits := exchange.UnitsOf(tick)
	_, stepFits := exchange.UnitsOf(step)
	switch {
	case p.err != nil && w.State == "preopen": // its rules come later
		p.err = fmt.Errorf("%w: it is not open yet", exchange.ErrSymbolNotSupported)
	case p.err != nil:
	case !tickFits || !stepFits:
		p.err = fmt.Errorf("%w: tick size %s, step size %s: want at most %d decimal places", exchange.ErrSymbolNotSupported, tick, step, exchange.MaxPlaces)
	case len(w.TradeQuoteCcys) > 0 && !slices.Contains(w.TradeQuoteCcys, s.QuoteAsset):
		p.err = fmt.Errorf("%w: it cannot be paid in %s", exchange.ErrSymbolNotSupported, s.QuoteAsset)
	}
	return instrument{Symbol: s, feeGroup: w.FeeGroup, maxDollars: least(w.MaxMarketValue, w.MaxMarketSize, w.MaxStopSize)}, p.err
}

// least returns the least of the limits, or 0. An invalid one is no reason to skip a symbol, whose positions could not be sold then.
func least(limits ...string) (lowest decimal.Decimal) {
	for _, text := range limits {
		if limit, err := exchange.ParseAmount(text); err == nil && limit.IsPositive() && (lowest.IsZero() || limit.LessThan(lowest)) {
			lowest = limit
		}
	}
	return lowest
}
