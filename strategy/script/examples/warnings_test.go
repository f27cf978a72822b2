package examples_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/script/examples"
	"hedgehog/strategy/series"
	"hedgehog/strategy/trader"
)

const account = "owner"

// A node raises an alert for each blocker of a book. Backtests neither report all blockers nor pay fees in BNB.
func TestNoExampleWarnsWithoutFaults(t *testing.T) {
	for _, example := range examples.All() {
		for seed, m := range []market{
			{"BTCUSDT", 60000, 50, false},
			{"ETHUSDT", 3000, 2500, true},
			{"XRPUSDT", 0.5, 700, false},
			{"DOGEUSDT", 0.2, 25, true},
		} {
			if script.SellsShort(example.Source) {
				m.symbol += exchange.PerpetualSuffix
			}
			t.Run(fmt.Sprint(example.Name, m), func(t *testing.T) {
				r, random := startRun(t, example, m), rand.New(rand.NewPCG(uint64(seed), 0))
				for price := m.price; r.fills < 100 && r.trades < 4000; price *= math.Exp(0.003 * random.NormFloat64()) {
					r.trade(price * (1 + 0.003*random.NormFloat64())) // without wicks, squeeze rarely buys
				}
				if r.fills < 4 {
					t.Errorf("only %d fills", r.fills)
				}
			})
		}
	}
}

type market struct {
	symbol   string
	price    float64
	budget   int64
	feeInBNB bool
}

// run is a book at a simulated exchange. It fails its test at the first blocker.
type run struct {
	t       *testing.T
	symbol  exchange.Symbol
	engine  *sim.Engine
	client  *sim.Client
	book    trader.Live
	now     exchange.Micros
	updates []exchange.OrderUpdate // that the book has yet to get
	trades  int64
	fills   int
}

func startRun(t *testing.T, example strategy.Script, m market) *run {
	r := &run{t: t, now: exchange.MicrosOf(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))}
	bnb, err := sim.SymbolFor("BNBUSDT")
	r.must(err)
	r.symbol, err = sim.SymbolFor(m.symbol)
	r.must(err)
	config := sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{r.symbol, bnb}))
	config.Balances = map[string]decimal.Decimal{"USDT": decimal.NewFromInt(10 * m.budget), "BNB": decimal.NewFromInt(1)}
	config.Now = func() time.Time { return r.now.Time() }
	r.engine, err = sim.New(config)
	r.must(err)
	t.Cleanup(func() { r.must(r.engine.Close()) })
	r.engine.PayCommissionsInBNB(m.feeInBNB)
	r.must(r.engine.Trade(exchange.TradeEvent{Symbol: bnb.Name, ID: 1, Price: 600e8, Quantity: 1e8, TradeTime: r.now}))
	r.engine.SubscribeReports(account, func(report sim.Report) {
		r.updates = append(r.updates, exchange.OrderUpdate{Order: report.Update.Order.Order, Fills: report.Update.Fills})
		r.fills += len(report.Update.Fills)
	})
	r.client = sim.NewClient(r.engine, account, account)

	definition, err := script.Local(t.Context(), example, nil)
	r.must(err)
	settings, err := definition.WithExits(strategy.DefaultSettings(definition.Name))
	r.must(err)
	settings.Status, settings.Budget = strategy.On, decimal.NewFromInt(m.budget)
	r.book = trader.NewLive(trader.LiveConfig{Config: trader.Config{
		Definition: definition,
		Settings:   settings,
		Market:     strategy.Market{Symbol: r.symbol, Fee: config.Commission},
		Prefix:     trader.Prefix(account, 0, m.symbol, settings.Book),
	}})
	r.must(r.book.Start(r.now))
	return r
}

func (r *run) must(err error) {
	if err != nil {
		r.t.Helper()
		r.t.Fatalf("trade %d: %v", r.trades, err)
	}
}

// trade makes the next trade five minutes later, and lets the book respond.
func (r *run) trade(price float64) {
	r.now += 5 * exchange.Minute
	r.trades++
	units := exchange.MustParseUnits(r.symbol.FloorPrice(series.Amount(price)).String())
	r.must(r.engine.Trade(exchange.TradeEvent{Symbol: r.symbol.Name, ID: r.trades, Price: units, Quantity: 1e14, TradeTime: r.now}))
	r.settle()
	r.book.Trade(r.now, exchange.Trade{ID: r.trades, Time: r.now, Price: units, Quantity: 1e14})
	for _, s := range r.book.Candles().Missing() {
		if s.Symbol != "" {
			r.book.LoadCandles(r.now, s, flatCandles(s, r.now))
		}
	}
	r.settle()
}

// flatCandles returns the closed candles of another symbol, whose price never moves.
func flatCandles(s strategy.Series, now exchange.Micros) (all []exchange.Candle) {
	length := exchange.Minutes(s.Minutes)
	for start := now - now%length - exchange.Minutes(s.Count*s.Minutes); start+length <= now; start += length {
		c := exchange.UnitCandle{StartTime: start, Open: 1e8, High: 1e8, Low: 1e8, Close: 1e8, Volume: 1e8}
		all = append(all, c.Candle(s.Symbol, s.Minutes))
	}
	return all
}

// settle passes on updates and performs actions until there are none.
func (r *run) settle() {
	for {
		for i := range r.updates {
			r.book.Update(r.now, &r.updates[i])
		}
		r.updates = nil
		if blockers := r.book.Blockers(); len(blockers) > 0 {
			r.t.Fatalf("trade %d: %s", r.trades, blockers)
		}
		actions := r.book.Actions()
		if len(actions) == 0 {
			return
		}
		for i := range actions {
			r.perform(&actions[i])
		}
	}
}

// perform leaves the outcome of a request to the exchange's reports.
func (r *run) perform(a *trader.Action) {
	switch a.Kind {
	case trader.Commit:
		r.book.Changed()
		r.book.Committed(r.now)
	case trader.Send:
		if _, err := trader.Place(r.t.Context(), r.client, a, nil); err != nil {
			r.book.SendFailed(r.now, a.Order.ClientID, err)
		}
	case trader.Cancel:
		if _, err := r.client.CancelOrder(r.t.Context(), a.Ref); err != nil {
			r.book.CancelFailed(r.now, a.Ref.ClientID, err)
		}
	default:
		r.t.Fatalf("trade %d: unexpected action %+v", r.trades, a)
	}
}
