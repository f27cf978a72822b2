package binanceserver

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

const (
	noDelivery     = 4133404800000 // the delivery date of perpetuals, in 2100
	keepAggregates = 48 * time.Hour
	keepRates      = 365 * exchange.Day
)

func (f *futures) contracts(*request) (any, error) {
	limits := answers(f.limits, func(l *exchange.RateLimit) object {
		return object{"rateLimitType": l.Type, "interval": l.Interval, "intervalNum": l.IntervalNum, "limit": l.Limit}
	})
	return object{
		"timezone": "UTC", "serverTime": f.stamp(millis), "rateLimits": limits, "exchangeFilters": []any{},
		"symbols": answers(f.listed(), contractAnswer),
	}, nil
}

func contractAnswer(s *exchange.Symbol) object {
	r := &s.Filters
	marketMaximum := r.MarketMaxQuantity
	if marketMaximum.IsZero() {
		marketMaximum = r.MaxQuantity
	}
	contract := object{
		"symbol": bare(s.Name), "pair": bare(s.Name), "contractType": "PERPETUAL", "deliveryDate": noDelivery, "onboardDate": 1569398400000,
		"status": s.Status, "baseAsset": s.BaseAsset, "quoteAsset": s.QuoteAsset, "marginAsset": s.QuoteAsset, "underlyingType": "COIN",
		// As at the real exchange, the precision of prices is not the tick size.
		"pricePrecision": s.PriceScale().Places() + 1, "quantityPrecision": s.QuantityScale().Places(),
		"baseAssetPrecision": s.BaseAssetPrecision, "quotePrecision": s.QuoteAssetPrecision,
		"triggerProtect": "0.0500", "liquidationFee": fixed{sim.LiquidationFee}, "marketTakeBound": "0.05",
		"orderTypes": []string{"LIMIT", "MARKET", stopMarket}, "timeInForce": []string{"GTC", "IOC", "FOK", postOnly},
		"filters": []object{
			{"filterType": "PRICE_FILTER", "minPrice": r.MinPrice.String(), "maxPrice": r.MaxPrice.String(), "tickSize": r.TickSize.String()},
			{"filterType": "LOT_SIZE", "minQty": r.MinQuantity.String(), "maxQty": r.MaxQuantity.String(), "stepSize": r.StepSize.String()},
			{"filterType": "MARKET_LOT_SIZE", "minQty": r.MinQuantity.String(), "maxQty": marketMaximum.String(), "stepSize": r.StepSize.String()},
			{"filterType": "MAX_NUM_ORDERS", "limit": r.MaxNumOrders},
			{"filterType": "MIN_NOTIONAL", "notional": r.MinNotional.String()},
			{"filterType": "PERCENT_PRICE", "multiplierUp": r.BidMultiplierUp.String(), "multiplierDown": r.AskMultiplierDown.String(), "multiplierDecimal": "4"},
		},
	}
	if s.Delisting != 0 {
		contract["deliveryDate"] = s.Delisting.Millis()
	}
	if s.Generated != "" {
		contract["generatedPrices"] = s.Generated
	}
	return contract
}

// aggregateFields returns the fields of a trade as an aggregate trade. The trades in it have other ids, as at the real exchange.
func aggregateFields(t *exchange.TradeEvent) string {
	return fmt.Sprintf(`"a":%d,"p":"%s","q":"%s","nq":"%[3]s","f":%d,"l":%d,"T":%d,"m":%t`,
		t.ID, t.Price, t.Quantity, 2*t.ID, 2*t.ID+1, t.TradeTime.Millis(), t.BuyerIsMaker)
}

func (c *conn) appendAggregate(b []byte, t *exchange.TradeEvent) []byte {
	event := fmt.Appendf(nil, `{"e":"aggTrade","E":%d,"s":"%s",%s}`, t.EventTime.Millis(), bare(t.Symbol), aggregateFields(t))
	return append(b, c.wrap(strings.ToLower(bare(t.Symbol))+"@aggTrade", event)...)
}

type futuresTrade exchange.TradeEvent

// MarshalJSON implements json.Marshaler.
func (t *futuresTrade) MarshalJSON() ([]byte, error) {
	return []byte("{" + aggregateFields((*exchange.TradeEvent)(t)) + "}"), nil
}

func (f *futures) aggregates(r *request) (any, error) {
	symbol, fromID, limit := r.symbol(f.Server), r.integer("fromId"), r.limit()
	start, end := r.timeRange(false)
	if start != 0 && end-start >= exchange.Hour {
		r.fail(refuse(codeIntervalTooBig, "More than 1 hours between startTime and endTime."))
	}
	if r.err != nil {
		return nil, r.err
	}
	var trades []exchange.TradeEvent
	var err error
	if r.has("fromId") || start != 0 || end != 0 {
		fits := func(t exchange.TradeEvent) bool {
			return t.TradeTime >= start && (end == 0 || t.TradeTime.Millis() <= end.Millis())
		}
		trades = selectItems(f.history(symbol.Name, fromID-1, &err), fits, limit, !r.has("fromId") && start == 0)
	} else {
		trades, err = f.engine.Trades(symbol.Name, 0, limit)
	}
	if oldest := f.ago(keepAggregates); start != 0 && start < oldest || r.has("fromId") && len(trades) > 0 && trades[0].TradeTime < oldest {
		return nil, refuse(wire.CodeTradesTooOld, "Search window is restricted to recent 2 days only.")
	}
	answer := make([]*futuresTrade, len(trades))
	for i := range trades {
		answer[i] = (*futuresTrade)(&trades[i])
	}
	return answer, err
}

func (f *futures) prices(r *request) (any, error) {
	return tickers(f.Server, r, func(s exchange.Symbol, last exchange.TradeEvent) (object, error) {
		return object{"symbol": bare(s.Name), "price": last.Price.String(), "time": last.TradeTime.Millis()}, nil
	})
}

func (f *futures) markPrices(r *request) (any, error) {
	rate, _, next := f.nextFunding()
	return tickers(f.Server, r, func(s exchange.Symbol, last exchange.TradeEvent) (object, error) {
		index := fixed{last.Price.Decimal()}
		return object{
			"symbol": bare(s.Name), "markPrice": fixed{f.engine.MarkPrice(s.Name)}, "indexPrice": index, "estimatedSettlePrice": index,
			"lastFundingRate": fixed{rate}, "interestRate": fixed{sim.DefaultFundingRate}, "nextFundingTime": next.Millis(), "time": f.stamp(millis),
		}, nil
	})
}

// markEvents returns the source of a symbol's mark prices.
func (f *futures) markEvents(symbol string) eventSource {
	return func() ([]any, error) {
		last, err := f.newest(symbol)
		rate, _, next := f.nextFunding()
		return []any{object{
			"e": "markPriceUpdate", "E": f.stamp(millis), "s": bare(symbol), "p": fixed{f.engine.MarkPrice(symbol)},
			"i": fixed{last.Price.Decimal()}, "P": fixed{last.Price.Decimal()}, "r": fixed{rate}, "T": next.Millis(),
		}}, err
	}
}

// nextFunding returns the present rate and interval, and the next time at which funding is due.
func (f *futures) nextFunding() (rate decimal.Decimal, interval, next exchange.Micros) {
	faults, now := f.faults.Current(), f.micros()
	if rate = faults.FundingRate; rate.IsZero() {
		rate = sim.DefaultFundingRate
	}
	if interval = exchange.Micros(faults.FundingInterval.Microseconds()); interval < exchange.Hour {
		interval = sim.FundingInterval
	}
	return rate, interval, now - now%interval + interval
}

// fundingInfo lists the symbols whose interval is not the usual one.
func (f *futures) fundingInfo(*request) (any, error) {
	_, interval, _ := f.nextFunding()
	if interval == sim.FundingInterval {
		return []object{}, nil
	}
	return answers(f.listed(), func(s *exchange.Symbol) object {
		return object{"symbol": bare(s.Name), "adjustedFundingRateCap": "0.02", "adjustedFundingRateFloor": "-0.02", "fundingIntervalHours": interval / exchange.Hour}
	}), nil
}

func (f *futures) fundingRates(r *request) (any, error) {
	symbol, p := r.symbol(f.Server), page{limit: r.limitUpTo(200, 1000), end: f.micros() + 1}
	start, end := r.timeRange(false)
	if r.err != nil {
		return nil, r.err
	}
	if p.start, p.newest = start, start == 0; end != 0 {
		p.end = end + 1
	}
	f.mu.Lock()
	paid, since := slices.Clone(f.rates[symbol.Name]), f.fundedSince
	f.mu.Unlock()
	var rates []exchange.FundingRate
	oldest := f.micros() - keepRates
	for at := oldest - oldest%sim.FundingInterval; at <= f.micros() && (since == 0 || at <= since); at += sim.FundingInterval {
		rates = append(rates, exchange.FundingRate{Time: at, Rate: sim.DefaultFundingRate})
	}
	mark := fixed{f.engine.MarkPrice(symbol.Name)}
	return pageOf(p, append(rates, paid...), func(r *exchange.FundingRate) (int64, exchange.Micros) { return 0, r.Time }, func(r *exchange.FundingRate) object {
		return object{"symbol": bare(symbol.Name), "fundingRate": fixed{r.Rate}, "fundingTime": r.Time.Millis(), "markPrice": mark}
	}), nil
}

// RunFunding pays the funding of all perpetuals whenever it is due, until ctx ends. Faults set its interval, delay and rate.
func (s *Server) RunFunding(ctx context.Context) {
	f := s.futures
	f.mu.Lock()
	f.fundedSince = f.micros()
	f.mu.Unlock()
	for {
		hour := f.now().Truncate(time.Hour).Add(time.Hour)
		if !f.waitUntil(ctx, hour) {
			return
		}
		rate, interval, _ := f.nextFunding()
		due := exchange.MicrosOf(hour)
		if due%interval != 0 || !f.waitUntil(ctx, hour.Add(f.faults.Current().FundingDelay)) {
			continue
		}
		for _, symbol := range f.listed() {
			if err := f.fund(symbol.Name, exchange.FundingRate{Time: due, Rate: rate}); err != nil {
				f.log.Error("funding not paid", "symbol", symbol.Name, "error", err)
			}
		}
	}
}

// dueTime returns the time at which a funding payment was due.
func (f *futures) dueTime(symbol string, paid exchange.Micros) exchange.Micros {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, rate := range slices.Backward(f.rates[symbol]) {
		if rate.Time <= paid {
			return rate.Time
		}
	}
	return paid
}

// waitUntil waits for a time of the exchange's clock, and reports whether it came before the end of ctx.
func (f *futures) waitUntil(ctx context.Context, t time.Time) bool {
	for f.now().Before(t) {
		select {
		case <-time.After(t.Sub(f.now())):
		case <-ctx.Done():
			return false
		}
	}
	return ctx.Err() == nil
}

// Fund makes the open positions in a perpetual pay a funding rate now.
func (s *Server) Fund(symbol string, rate decimal.Decimal) error {
	return s.futures.fund(symbol, exchange.FundingRate{Time: exchange.MicrosOfMillis(s.stamp(millis)), Rate: rate})
}

// fund publishes a rate, and makes the positions that are open now pay it.
func (f *futures) fund(symbol string, rate exchange.FundingRate) error {
	f.mu.Lock()
	if f.fundedSince == 0 {
		f.fundedSince = rate.Time - 1
	}
	f.rates[symbol] = append(f.rates[symbol], rate)
	f.mu.Unlock()
	rate.Time = exchange.MicrosOfMillis(f.stamp(millis))
	for _, account := range f.engine.Accounts() {
		bill, err := f.engine.Fund(account, symbol, sim.Funding{FundingRate: rate}, f.engine.MarkPrice(symbol))
		if err != nil {
			return err
		}
		if bill != nil {
			f.publish(account, func() []userEvent {
				return []userEvent{f.accountUpdate(account, symbol, "FUNDING_FEE", bill.Funding, bill.Time)}
			})
		}
	}
	return nil
}
