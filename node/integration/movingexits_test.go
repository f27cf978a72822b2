package integration_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

// movingExit is a script of three-minute candles that opens a position at 0.51, and the prices after that.
type movingExit struct {
	symbol, rules string
	// prices begin at the seconds 20, 41, 43, 150, 170 and 200 after the entry. A failover begins at second 40, and hides the second price.
	prices   [6]string
	why      string // at second 140
	resting  string // the prices of the orders at the exchange then
	closedBy string // the price and the minute of the exit
}

func TestMovingExitsTradeTheSameLiveThroughAFailoverAndInABacktest(t *testing.T) {
	const long = "entry, exit = close == 0.51, False\n"
	const waits = "exits(stop_loss = 0.1, take_profit = 0.02, take_profit_unless = close == 0.51)"
	for name, tt := range map[string]movingExit{
		"trail": {"XRPUSDT", long + "trail = position.price * 0.9",
			[6]string{"0.55", "0.6", "0.56", "0.541", "0.539", "0.56"}, "the stop at 0.54", "[0.54]", "0.539 2"},
		"short trail": {"XRPUSDT.P", "sell_short(close == 0.51, False, trail = position.price * 1.1)",
			[6]string{"0.45", "0.4", "0.43", "0.439", "0.441", "0.43"}, "the stop at 0.44", "[0.44]", "0.441 2"},
		"take-profit": {"XRPUSDT", long + waits,
			[6]string{"0.55", "0.6", "0.56", "0.57", "0.58", "0.59"}, "restores the take-profit at 0.5202", "[0.459]", "0.58 3"},
		"short take-profit": {"XRPUSDT.P", "sell_short(close == 0.51, False)\n" + waits,
			[6]string{"0.45", "0.4", "0.44", "0.43", "0.42", "0.41"}, "restores the take-profit at 0.4998", "[0.561]", "0.42 3"},
	} {
		for _, failover := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, failover %t", name, failover), func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T) { tt.run(t, failover) })
			})
		}
	}
}

func (m movingExit) source() string { return "timeframe, warmup = 3, 1\n" + m.rules }

func (m movingExit) run(t *testing.T, failover bool) {
	c := problemCase{futures: exchange.IsPerpetual(m.symbol), history: 10 * time.Minute}
	if failover {
		c.nodes = 3
	}
	r := startProblemRun(t, c)
	if failover {
		userSends("POST /cluster/assign", fmt.Sprintf(`{"symbols":[%q],"node":"n2"}`, m.symbol))(r)
		defer r.faults["n2"].stalled.Store(false)
	}
	userSends("POST /strategies", fmt.Sprintf(`{"name":"own","source":%q}`, m.source()))(r)
	userSends("POST /symbols/start", fmt.Sprintf(`{"symbols":[%q],"book":"own","trading":{"strategy":"own","budget":"100"}}`, m.symbol))(r)
	entry := time.Now().Add(30 * time.Second).Truncate(3 * time.Minute).Add(3 * time.Minute)
	at := func(second time.Duration, do step) {
		time.Sleep(time.Until(entry.Add(second*time.Second + time.Second/2)))
		do(r)
	}
	at(-10, priceMoves("0.51"))
	at(20, priceMoves(m.prices[0]))
	if failover {
		at(40, func(r *problemRun) { r.faults["n2"].stalled.Store(true) })
	}
	at(41, priceMoves(m.prices[1]))
	at(43, priceMoves(m.prices[2]))
	at(140, m.checkHeld)
	at(150, priceMoves(m.prices[3]))
	at(170, priceMoves(m.prices[4]))
	at(200, priceMoves(m.prices[5]))

	live := r.exchange.engine.Fills("hedgehog", m.symbol, sim.FillQuery{})
	for where, fills := range map[string][]exchange.Fill{"live": live, "backtest": m.backtest(r)} {
		var got []string
		for _, f := range fills {
			got = append(got, fmt.Sprint(f.Price, int(f.Time.Time().Sub(entry).Minutes())))
		}
		if want := []string{"0.51 0", m.closedBy}; !slices.Equal(got, want) {
			t.Errorf("%s: prices and minutes of the fills %q, want %q", where, got, want)
		}
	}
}

func (m movingExit) checkHeld(r *problemRun) {
	var prices []decimal.Decimal
	for _, o := range r.exchange.engine.OpenOrders("hedgehog", m.symbol) {
		prices = append(prices, o.Price.Add(o.StopPrice))
	}
	if fmt.Sprint(prices) != m.resting {
		r.t.Errorf("orders at %v, want %s", prices, m.resting)
	}
	r.awaitWhy(m.symbol, m.why)
}

// backtest returns the fills of a backtest on the exchange's trades.
func (m movingExit) backtest(r *problemRun) (fills []exchange.Fill) {
	events, err := r.exchange.engine.Trades(m.symbol, 1, 1000)
	r.must(err)
	var trades []exchange.Trade
	for _, e := range events {
		trades = append(trades, exchange.Trade{ID: e.ID, Time: e.TradeTime, Price: e.Price, Quantity: e.Quantity})
	}
	symbol, err := r.exchange.engine.Symbol(m.symbol)
	r.must(err)
	definition, err := script.Local(r.t.Context(), strategy.Script{Name: "own", Source: m.source()}, nil)
	r.must(err)
	c := backtest.DefaultConfig(symbol, definition)
	c.Settings.Budget = decimal.New(100, 0)
	c.Fill = func(f exchange.Fill) error {
		fills = append(fills, f)
		return nil
	}
	_, err = backtest.Run(r.t.Context(), c, backtest.Memory(trades))
	r.must(err)
	return fills
}
