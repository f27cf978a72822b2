package marketdata

import (
	"context"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
)

// Rates returns the prices in a currency of the assets in which profits were made and commissions were paid, or of all assets.
func (mk *Market) Rates(ctx context.Context, q api.RatesQuery) (api.Rates, error) {
	safety, err := mk.db.Replicated.RiskState(ctx)
	if err != nil {
		return api.Rates{}, err
	}
	listed, err := mk.symbols.All()
	if err != nil {
		return api.Rates{}, err
	}
	m := newMarkets(listed)
	if m.pairs[q.Currency] == nil && safety.Assets[q.Currency] == nil {
		return api.Rates{}, service.Invalid("currency %.20q: want an asset that the exchange trades, such as one of %v", q.Currency, m.currencies)
	}
	lastPrice := func(symbol string) decimal.Decimal {
		candles, err := mk.candles.get(ctx, api.ExchangeCandlesQuery{Symbol: symbol, Minutes: 1, Limit: 1})
		if err != nil || len(candles) == 0 {
			return decimal.Zero
		}
		return candles[0].Close
	}
	var assets []string
	for quote, a := range safety.Assets {
		assets = slices.AppendSeq(append(assets, quote), maps.Keys(a.Fees))
	}
	if q.All {
		limited, cancel := context.WithTimeout(exchange.WithLowPriority(ctx), candlesTimeout)
		defer cancel()
		prices, err := mk.prices.Recent(limited)
		if err != nil {
			mk.log.Debug("prices for rates not read", "error", err)
		}
		assets = slices.AppendSeq(assets, maps.Keys(m.pairs))
		lastPrice = func(symbol string) decimal.Decimal { return prices[symbol] }
	}
	rates := api.Rates{Currency: q.Currency, Prices: make(map[string]decimal.Decimal), Currencies: m.currencies}
	for _, asset := range assets {
		if rate, known := m.rate(asset, q.Currency, lastPrice); known {
			rates.Prices[asset] = rate
		}
	}
	return rates, nil
}

// markets indexes the exchange's trading pairs by asset.
type markets struct {
	pairs      map[string]map[string]*exchange.Symbol // by both assets, in both orders
	currencies []string                               // see api.Rates
}

// newMarkets leaves out perpetuals, and halted symbols, whose prices can be years old.
func newMarkets(listed []exchange.Symbol) markets {
	m := markets{pairs: make(map[string]map[string]*exchange.Symbol), currencies: []string{}}
	link := func(from, to string, s *exchange.Symbol) {
		if m.pairs[from] == nil {
			m.pairs[from] = make(map[string]*exchange.Symbol)
		}
		m.pairs[from][to] = s
	}
	for i := range listed {
		if s := &listed[i]; !s.Perpetual() && (s.Halted() == "" || s.Status == exchange.StatusRestricted) {
			link(s.BaseAsset, s.QuoteAsset, s)
			link(s.QuoteAsset, s.BaseAsset, s)
			m.currencies = append(m.currencies, s.QuoteAsset)
		}
	}
	if m.pairs["BTC"] != nil {
		m.currencies = append(m.currencies, "BTC")
	}
	slices.Sort(m.currencies)
	m.currencies = slices.Compact(m.currencies)
	return m
}

// ratePlaces is the number of decimal places of a rate.
const ratePlaces = 16

// rate returns the price of an asset in a currency. lastPrice returns that of a symbol, or 0.
func (m markets) rate(asset, currency string, lastPrice func(symbol string) decimal.Decimal) (_ decimal.Decimal, known bool) {
	path := m.path(asset, currency)
	if path == nil {
		return decimal.Zero, false
	}
	times, by := decimal.New(1, 0), decimal.New(1, 0)
	for i := range len(path) - 1 {
		s := m.pairs[path[i]][path[i+1]]
		switch price := lastPrice(s.Name); {
		case price.Sign() <= 0:
			return decimal.Zero, false
		case s.BaseAsset == path[i]:
			times = times.Mul(price)
		default:
			by = by.Mul(price)
		}
	}
	return times.DivRound(by, ratePlaces), true
}

// path returns the assets through which one is changed into another, with both, or nil. If they have no symbol, it leads
// through the asset with the most symbols, whose prices are likely to be the most recent.
func (m markets) path(from, to string) []string {
	switch {
	case from == to:
		return []string{from}
	case m.pairs[from][to] != nil:
		return []string{from, to}
	}
	var best []string
	for _, through := range slices.Sorted(maps.Keys(m.pairs[from])) {
		if m.pairs[through][to] != nil && (best == nil || len(m.pairs[through]) > len(m.pairs[best[1]])) {
			best = []string{from, through, to}
		}
	}
	return best
}
