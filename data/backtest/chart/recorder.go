package chart

import (
	"cmp"
	"maps"
	"slices"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Recorder records the chart of one backtest. Its methods Decided, Skipped and Position are the hooks of the backtest's Config,
// Print is that of a script, and the backtest reads its trades through Watch. Its zero value is ready for Print.
type Recorder struct {
	// LiveStart is when the live trading began that the backtest repeats, or 0. The equity curves omit the warm-up before it.
	LiveStart  exchange.Micros
	startPrice exchange.Units // at LiveStart

	series    series
	timeframe int // of the strategy, in minutes; 0: it needs no candles
	exits     strategy.Exits

	latest  Decision // its slices are reused
	printed []string // since the latest decision
	open    map[int64]*record
	closed  []*record // up to twice maxTrades
}

// record is what is known of a position. It becomes a Trade only if it is among the latest.
type record struct {
	position    *strategy.Position
	entry, exit *Decision
	stops       []Stop
}

// Watch prepares the recorder for a backtest, and returns the trades that the backtest must read. The config must have all
// parameters.
func (r *Recorder) Watch(config backtest.Config, trades backtest.Trades) backtest.Trades {
	r.timeframe = config.Timeframe()
	r.series.Minutes, r.exits, r.open = max(r.timeframe, config.CandleMinutes, 1), config.Settings.Exits, make(map[int64]*record)
	return func(yield func([]exchange.Trade, error) bool) {
		for batch, err := range trades {
			for i := 0; i < len(batch) && (batch[i].Time <= r.LiveStart || r.startPrice == 0); i++ {
				r.startPrice = batch[i].Price
			}
			if r.series.addTrades(batch); !yield(batch, err) {
				return
			}
		}
	}
}

// Print notes a line that the strategy prints.
func (r *Recorder) Print(text string) {
	if len(r.printed) < maxPrinted {
		r.printed = append(r.printed, text)
	}
}

// Decided notes a decision.
func (r *Recorder) Decided(in *strategy.Input, indicators []strategy.Indicator) {
	d := &r.latest
	if d.Time == 0 {
		r.printed = nil // by the top level of the script
	}
	d.Time, d.Price = in.Time, in.Price.InexactFloat64()
	d.Printed, r.printed = r.printed, d.Printed[:0]
	d.Values = slices.Grow(d.Values[:0], len(indicators))[:len(indicators)]
	for i, one := range indicators {
		d.Values[i] = Value{one.Name, append(d.Values[i].Results[:0], one.Values...)}
	}
	at := in.Time
	if len(in.Candles) > 0 {
		c := &in.Candles[0]
		last := len(c.Close) - 1
		at = c.Time - 1
		d.Candle = Candle{exchange.CandleStart(at, r.timeframe), r.timeframe, c.Open[last], c.High[last], c.Low[last], c.Close[last], c.Volume[last]}
	}
	r.series.addIndicators(at, indicators)
}

// Skipped notes the indicators of a candle without a decision.
func (r *Recorder) Skipped(closed exchange.Micros, indicators []strategy.Indicator) {
	r.series.addIndicators(closed-1, indicators)
}

// decision returns a copy of the latest decision.
func (r *Recorder) decision() *Decision {
	d := r.latest
	d.Printed, d.Values = slices.Clone(d.Printed), append([]Value{}, d.Values...)
	for i := range d.Values {
		d.Values[i].Results = slices.Clone(d.Values[i].Results)
	}
	return &d
}

// Position notes the new state of a position.
func (r *Recorder) Position(now exchange.Micros, p *strategy.Position) {
	rec := r.open[p.Number]
	if rec == nil {
		rec = new(record)
		r.open[p.Number] = rec
	}
	rec.position = p.Clone()
	for i := range p.Orders {
		switch o := &p.Orders[i]; {
		case o.State != strategy.Pending || o.Role() != strategy.RoleStrategy: // not new, or not the strategy's
		case !o.Opens():
			rec.exit = r.decision()
		case p.Since == 0:
			rec.entry = r.decision()
		}
	}
	if p.End == 0 {
		if !selling(p) {
			rec.addStop(now, r.stop(p))
		}
		return
	}
	if delete(r.open, p.Number); p.Sold.IsZero() {
		return
	}
	if len(r.closed) == 2*maxTrades {
		r.closed = slices.Delete(r.closed, 0, maxTrades)
	}
	r.closed = append(r.closed, rec)
}

// selling reports whether a position is being sold at the market price. It has then taken over the remainders of others,
// which change its average price.
func selling(p *strategy.Position) bool {
	return slices.ContainsFunc(p.Orders, func(o strategy.Order) bool {
		return !o.Opens() && o.Type == exchange.Market && o.Live()
	})
}

// stop returns the price at which the stop-loss or the trailing stop sells a position, or 0.
func (r *Recorder) stop(p *strategy.Position) float64 {
	if p.Held.Sign() <= 0 {
		return 0
	}
	return exchange.RoundPrice(p.HighestStop(&r.exits)).InexactFloat64()
}

// addStop notes the stop if it has moved. If there are too many, the latest replaces the one before.
func (rec *record) addStop(now exchange.Micros, price float64) {
	if n := len(rec.stops); price > 0 && (n == 0 || rec.stops[n-1].Price != price) {
		rec.stops = append(rec.stops[:min(n, maxStops-1)], Stop{now, price})
	}
}

// Chart returns the chart, given the result of the backtest.
func (r *Recorder) Chart(result backtest.Result) Chart {
	c := Chart{Candles: r.series.Candles, Indicators: r.series.finished()}
	for i, v := range c.Candles.Volume {
		c.Candles.Volume[i] = sevenDigits(v)
	}
	for i, p := range result.Curve {
		if r.LiveStart != 0 {
			if i+1 < len(result.Curve) && result.Curve[i+1].Time <= r.LiveStart {
				continue
			}
			c.Equity.BuyAndHold = append(c.Equity.BuyAndHold, result.Settings.Budget.InexactFloat64()*p.Close.Float()/r.startPrice.Float())
		}
		c.Equity.Time = append(c.Equity.Time, p.Time)
		c.Equity.Value = append(c.Equity.Value, p.Equity.Round(exchange.UnitPlaces).InexactFloat64())
		c.Equity.Drawdown = append(c.Equity.Drawdown, p.Drawdown.InexactFloat64())
	}
	records := r.closed[max(len(r.closed)-maxTrades, 0):]
	for _, number := range slices.Sorted(maps.Keys(r.open)) {
		records = append(records, r.open[number])
	}
	c.Trades = tradesOf(records, result.LastPrice)
	return c
}

// Live returns the trades of the latest positions that a book has had. Open ones are valued at a price.
func Live(positions []*strategy.Position, price decimal.Decimal) []Trade {
	var records []*record
	for _, p := range positions {
		if p.Since != 0 {
			records = append(records, &record{position: p})
		}
	}
	return tradesOf(records[max(len(records)-maxTrades, 0):], price)
}

// tradesOf returns the trades of the positions that have bought something. Open ones are valued at a price.
func tradesOf(records []*record, price decimal.Decimal) []Trade {
	trades := make([]Trade, 0, len(records))
	for _, rec := range records {
		p := rec.position
		if p.Since == 0 {
			continue
		}
		t := Trade{ClosedPosition: backtest.Closed(p), Open: p.End == 0, Fills: fillsOf(p), Stops: rec.stops, Entry: rec.entry}
		if t.Open {
			t.Duration, t.Quantity, t.Profit = 0, p.Sold.Add(p.Held), t.Profit.Add(p.Value(price))
			if t.Cost.Sign() > 0 {
				t.ProfitShare = t.Profit.DivRound(t.Cost, exchange.UnitPlaces)
			}
		} else if p.Exit == "" {
			t.Exit = rec.exit
		}
		trades = append(trades, t)
	}
	return trades
}

// fillsOf returns what each order of a position has executed, in the order of time.
func fillsOf(p *strategy.Position) []Fill {
	fills := []Fill{}
	for i := range p.Orders {
		if o := &p.Orders[i]; o.ExecutedQuantity.Sign() > 0 {
			price := exchange.AveragePrice(o.QuoteQuantity, o.ExecutedQuantity)
			fills = append(fills, Fill{o.UpdateTime, o.Side, price.InexactFloat64(), o.ExecutedQuantity.InexactFloat64()})
		}
	}
	slices.SortStableFunc(fills, func(a, b Fill) int { return cmp.Compare(a.Time, b.Time) })
	return fills
}
