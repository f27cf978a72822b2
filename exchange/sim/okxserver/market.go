package okxserver

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// instID returns OKX's name of a symbol.
func instID(s exchange.Symbol) string {
	if instType(s) == wire.Futures {
		return s.BaseAsset + xperpSuffix
	}
	return wire.InstID(dashedName(s))
}

// dashedName returns the name that Hedgehog's client gives a symbol.
func dashedName(s exchange.Symbol) string {
	if s.Perpetual() {
		return s.BaseAsset + "-" + s.QuoteAsset + exchange.PerpetualSuffix
	}
	return s.BaseAsset + "-" + s.QuoteAsset
}

// symbol returns the Engine's symbol for an instrument. Its name is the dashedName, with or without the dash.
func (s *Server) symbol(instrument string) (exchange.Symbol, error) {
	dashed := wire.Symbol(instrument)
	if base, ok := strings.CutSuffix(instrument, xperpSuffix); ok {
		dashed = base + "-" + wire.XPerpAsset + exchange.PerpetualSuffix
	}
	for _, name := range []string{dashed, strings.Replace(dashed, "-", "", 1)} {
		if symbol, err := s.engine.Symbol(name); err == nil && instID(symbol) == instrument {
			return symbol, nil
		}
	}
	return exchange.Symbol{}, unknownInstrument()
}

// requiredSymbol returns the symbol of the parameter instId.
func (s *Server) requiredSymbol(r *request) exchange.Symbol {
	r.require("instId")
	symbol, err := s.symbol(r.params["instId"])
	r.fail(err)
	return symbol
}

// symbols returns the symbols that the parameters instType and instId select.
func (s *Server) symbols(r *request) []exchange.Symbol {
	r.oneOf("instType", wire.Spot, wire.Swap, wire.Futures, "MARGIN", "OPTION", "EVENTS")
	var symbols []exchange.Symbol
	if r.params["instId"] != "" {
		symbols = append(symbols, s.requiredSymbol(r))
	} else {
		symbols = slices.Clone(s.engine.Info().Symbols)
	}
	return slices.DeleteFunc(symbols, func(listed exchange.Symbol) bool {
		symbol, err := s.symbol(instID(listed))
		shadowed := err != nil || symbol.Name != listed.Name
		return shadowed || !r.selects("instType", instType(listed))
	})
}

// Instrument returns a symbol with the name and the rules that it has in OKX's protocol.
func Instrument(s exchange.Symbol) exchange.Symbol {
	s.Filters = *filtersOf(s)
	if isDollar(s.QuoteAsset) && !s.Perpetual() { // in other assets, it depends on their price
		s.Filters.NotionalFilter, s.Filters.MinNotional, s.Filters.ApplyMinToMarket = "NOTIONAL", minDollars, true
	}
	s.Name = dashedName(s)
	return s
}

// filtersOf returns the published rules of an instrument. Unlike the symbol, it has no minimum value, and can have a finer step.
func filtersOf(s exchange.Symbol) *exchange.Filters {
	f, unit := s.Filters, decimal.New(1, -exchange.UnitPlaces)
	tick, step := f.TickSize, f.StepSize
	if tick.IsZero() {
		tick = unit
	}
	if step.IsZero() {
		step = unit
	}
	if f.MaxQuantity.IsZero() {
		f.MaxQuantity = decimal.New(9_999_999_999, 0)
	}
	if !s.Perpetual() {
		f.MarketMaxQuantity = decimal.Zero
	}
	return &exchange.Filters{
		TickSize: tick, StepSize: fineStep(s, step), MinQuantity: decimal.Max(f.MinQuantity, step), MaxQuantity: f.MaxQuantity, MarketMaxNotional: f.MarketMaxNotional,
		MaxNumOrders: 500, MaxNumAlgoOrders: 100, MarketMaxQuantity: f.MarketMaxQuantity,
	}
}

// quantityPlaces has the decimal places of quantities in well-known coins, which are more than at Binance.
var quantityPlaces = map[string]int32{"BTC": 8, "ETH": 6, "BNB": 6, "XRP": 6, "SOL": 6, "DOGE": 6, "LTC": 6}

// fineStep returns the step of a symbol's instrument, given its own. A symbol that has the name of its instrument keeps it.
func fineStep(s exchange.Symbol, step decimal.Decimal) decimal.Decimal {
	if places, known := quantityPlaces[s.BaseAsset]; known && !s.Perpetual() && s.Name != instID(s) {
		return decimal.Min(step, decimal.New(1, -places))
	}
	return step
}

var (
	// minDollars is the smallest value of an order. The list of instruments does not have it.
	minDollars = decimal.New(1, 0)
	// maxLimitDollars is the largest value of an order with a limit price.
	maxLimitDollars = decimal.New(20_000_000, 0)
)

func isDollar(asset string) bool { return asset == "USDT" || asset == "USDC" || asset == "USD" }

func (s *Server) time(*request) (any, error) {
	return []wire.Time{{Time: itoa(s.engine.Now().UnixMilli())}}, nil
}

// feeGroup is that of all instruments.
const feeGroup = "1"

func (s *Server) instruments(r *request) (any, error) {
	r.require("instType")
	symbols := slices.DeleteFunc(s.symbols(r), func(symbol exchange.Symbol) bool { return r.account != "" && !s.offers(symbol) })
	return convert(symbols, func(symbol exchange.Symbol) wire.Instrument {
		f, state := filtersOf(symbol), "suspend"
		if symbol.Status == exchange.StatusTrading {
			state = "live"
		}
		if symbol.Perpetual() {
			return s.perpetualOf(r, symbol, state)
		}
		var maximum string
		if f.MarketMaxNotional.Sign() > 0 {
			maximum = s.inDollars(f.MarketMaxNotional, symbol.QuoteAsset).String()
		}
		return wire.Instrument{
			InstType: wire.Spot, InstID: instID(symbol), BaseCcy: symbol.BaseAsset, QuoteCcy: symbol.QuoteAsset, TradeQuoteCcys: []string{symbol.QuoteAsset},
			State: state, TickSize: f.TickSize.String(), LotSize: f.StepSize.String(), MinSize: f.MinQuantity.String(), MaxLimitSize: f.MaxQuantity.String(),
			MaxLimitValue: maxLimitDollars.String(), MaxMarketValue: maximum, MaxMarketSize: maximum, MaxStopSize: maximum,
			FeeGroup: feeGroup, Generated: string(symbol.Generated), Delisting: delisting(symbol),
			PriceBand: priceBand.String(), MaxPriceBand: priceBand.String(),
		}
	}), nil
}

// delisting returns the expTime of a symbol's instrument.
func delisting(s exchange.Symbol) string {
	if s.Delisting == 0 {
		return ""
	}
	return itoa(s.Delisting.Millis())
}

// offers reports whether accounts may trade a symbol.
func (s *Server) offers(symbol exchange.Symbol) bool {
	return len(s.cfg.QuoteAssets) == 0 || slices.Contains(s.cfg.QuoteAssets, symbol.QuoteAsset)
}

// inDollars converts an amount of an asset with its latest price in USDT. An asset without one is worth a dollar.
func (s *Server) inDollars(amount decimal.Decimal, asset string) decimal.Decimal {
	if price, known := s.dollarPrice(asset); known {
		return amount.Mul(price).Truncate(exchange.UnitPlaces)
	}
	return amount
}

// dollarPrice returns the latest price of an asset in USDT.
func (s *Server) dollarPrice(asset string) (price decimal.Decimal, known bool) {
	symbol, err := s.symbol(asset + "-USDT")
	if err != nil || isDollar(asset) {
		return decimal.New(1, 0), isDollar(asset)
	}
	q, traded := s.quote(symbol)
	return q.Price.Decimal(), traded
}

// quote is the newest trade of a symbol. It was made at the best bid or ask, and the other is one tick away.
type quote struct {
	exchange.TradeEvent
	bid, ask decimal.Decimal
}

// quote returns false before the first trade.
func (s *Server) quote(symbol exchange.Symbol) (quote, bool) {
	trades, _ := s.engine.Trades(symbol.Name, 0, 1) // an unknown symbol has none
	if len(trades) == 0 {
		return quote{}, false
	}
	price, tick := trades[0].Price.Decimal(), filtersOf(symbol).TickSize
	if trades[0].BuyerIsMaker {
		return quote{trades[0], price, price.Add(tick)}, true
	}
	return quote{trades[0], price.Sub(tick), price}, true
}

func (s *Server) ticker(r *request) (any, error) {
	r.require("instId")
	return s.tickers(r)
}

func (s *Server) tickers(r *request) (any, error) {
	var list []map[string]string
	for _, symbol := range s.symbols(r) {
		q, traded := s.quote(symbol)
		sum, _, err := s.engine.Summary(symbol.Name, sim.Day)
		if !traded || err != nil {
			list = append(list, map[string]string{"instType": instType(symbol), "instId": instID(symbol), "last": "", "bidPx": "", "askPx": ""})
			continue
		}
		size := s.sizeOf(symbol, q.Quantity.Decimal())
		list = append(list, map[string]string{
			"instType": instType(symbol), "instId": instID(symbol), "last": q.Price.String(), "lastSz": size, "ts": millis(q.TradeTime),
			"bidPx": q.bid.String(), "bidSz": size, "askPx": q.ask.String(), "askSz": size,
			"open24h": sum.Open.String(), "high24h": sum.High.String(), "low24h": sum.Low.String(), "vol24h": sum.Volume.String(), "volCcy24h": sum.Quote.String(),
		})
	}
	return list, nil
}

func (s *Server) book(r *request) (any, error) {
	bids, asks := [][4]string{}, [][4]string{}
	if q, traded := s.quote(s.requiredSymbol(r)); traded {
		bids = append(bids, [4]string{q.bid.String(), q.Quantity.String(), "0", "1"})
		asks = append(asks, [4]string{q.ask.String(), q.Quantity.String(), "0", "1"})
	}
	return []map[string]any{{"bids": bids, "asks": asks, "ts": itoa(s.engine.Now().UnixMilli())}}, nil
}

// trades returns the handler for pages of at most most trades.
func trades(most int64) func(*Server, *request) (any, error) {
	return func(s *Server, r *request) (any, error) {
		symbol, limit := s.requiredSymbol(r), r.limit(most)
		r.oneOf("type", "1") // pages by id
		found, err := s.engine.Trades(symbol.Name, 0, limit)
		switch after := r.number("after", math.MaxInt64); {
		case r.pagingByID() == oldestRows:
			found, err = s.engine.Trades(symbol.Name, r.number("before", 0)+1, limit)
		case len(found) > 0 && after <= found[len(found)-1].ID:
			found, err = s.engine.Trades(symbol.Name, cmp.Or(after-int64(limit), -1), limit)
		}
		found = page(r, r.pagingByID(), found, most, func(t exchange.TradeEvent) int64 { return t.ID })
		return convert(found, func(t exchange.TradeEvent) wire.Trade { return s.tradeOf(symbol, &t) }), err
	}
}

func (s *Server) tradeOf(symbol exchange.Symbol, t *exchange.TradeEvent) wire.Trade {
	side := "buy"
	if t.BuyerIsMaker {
		side = "sell"
	}
	return wire.Trade{
		InstID: instID(symbol), TradeID: itoa(t.ID), Price: t.Price.String(), Size: s.sizeOf(symbol, t.Quantity.Decimal()),
		Side: side, Time: millis(t.TradeTime),
	}
}

// bars has the lengths of candles. Those that begin at midnight in Hong Kong, such as 1D, are missing.
var bars = map[string]sim.Interval{
	"1s": sim.Second, "1m": sim.Minute, "3m": 3 * sim.Minute, "5m": 5 * sim.Minute, "15m": 15 * sim.Minute, "30m": 30 * sim.Minute,
	"1H": sim.Hour, "2H": 2 * sim.Hour, "4H": 4 * sim.Hour, "6Hutc": 6 * sim.Hour, "12Hutc": 12 * sim.Hour,
	"1Dutc": sim.Day, "1Wutc": sim.Week, "1Mutc": sim.Month,
}

// latestCandles is candles for the latest 1,440.
func (s *Server) latestCandles(r *request) (any, error) {
	if length := bars[cmp.Or(r.params["bar"], "1m")]; length > 0 { // there are not that many months
		oldest := exchange.MicrosOf(s.engine.Now()) - 1440*exchange.Micros(length)
		r.params["before"] = itoa(max(r.number("before", 0), oldest.Millis()))
	}
	return s.candles(r)
}

func (s *Server) candles(r *request) (any, error) {
	const most, never = 300, 1 << 52
	symbol := s.requiredSymbol(r)
	interval, known := bars[cmp.Or(r.params["bar"], "1m")]
	if !known {
		return nil, invalid("bar")
	}
	end := exchange.MicrosOfMillis(min(max(r.number("after", never), 1), never)) - 1
	klines, err := s.engine.Klines(symbol.Name, sim.KlineQuery{Interval: interval, End: end, Limit: r.limit(most)})
	now := exchange.MicrosOf(s.engine.Now())
	klines = page(r, newestRows, klines, most, func(k sim.Kline) int64 { return k.StartTime.Millis() })
	return convert(klines, func(k sim.Kline) wire.Candle {
		closed := "0"
		if k.End <= now {
			closed = "1"
		}
		c := wire.Candle{millis(k.StartTime), k.Open.String(), k.High.String(), k.Low.String(), k.Close.String(), k.Volume.String(), k.Quote.String(), k.Quote.String(), closed}
		if symbol.Perpetual() {
			c[6] = c[5]
			c[5] = s.sizeOf(symbol, k.Volume)
		}
		return c
	}), err
}
