package integration_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// signalledCoins are the symbols of a basket with two slots.
var signalledCoins = []string{"ETH", "SOL", "LTC"}

// sendRandomAlerts moves the prices, and sends an alert every few seconds. It returns the messages.
func (r *tightRun) sendRandomAlerts(random *rand.Rand, count int) (messages []string) {
	prices := map[string]float64{"ETH": 100, "SOL": 100, "LTC": 100}
	actions := []string{`"enter_long"`, `"enter_long"`, `"enter_long"`, `"exit_long"`, `"exit_long","min_profit":"0.2%"`}
	for range count {
		for _, coin := range signalledCoins {
			prices[coin] *= 1 + 0.006*random.NormFloat64()
			r.setPrice(coin, fmt.Sprintf("%.2f", prices[coin]))
		}
		time.Sleep(4 * time.Second)
		message := fmt.Sprintf(`{"time":%q,"symbol":%q,"action":%s}`, time.Now().UTC().Format(time.RFC3339Nano),
			signalledCoins[random.IntN(len(signalledCoins))], actions[random.IntN(len(actions))])
		r.send("POST /baskets/deals/signals", "%s", message)
		messages = append(messages, message)
		time.Sleep(4 * time.Second)
	}
	return messages
}

// backtestAlerts returns the fills by coin of a backtest with the messages, on the exchange's trades.
func (r *tightRun) backtestAlerts(name, trading string, messages []string) (map[string][]exchange.Fill, *backtest.Signalled) {
	t, fills := r.t, make(map[string][]exchange.Fill)
	var tasks []backtest.Task
	var symbols []string
	for _, coin := range signalledCoins {
		var trades []exchange.Trade
		for {
			page := orFail(r.account().TradesFrom(t.Context(), coin+"USDT", int64(len(trades))+1, 1000))(t)
			for _, e := range page {
				trades = append(trades, exchange.Trade{ID: e.ID, Time: e.TradeTime, Price: e.Price, Quantity: e.Quantity})
			}
			if len(page) < 1000 {
				break
			}
		}
		c := backtest.DefaultConfig(orFail(sim.SymbolFor(coin+"USDT"))(t), orFail(builtin.Find(name))(t))
		c.Settings.Pause = 0
		c.Settings = orFail(c.Settings.Merge([]byte(trading)))(t)
		c.Fill = func(f exchange.Fill) error {
			fills[coin] = append(fills[coin], f)
			return nil
		}
		tasks, symbols = append(tasks, backtest.Task{Config: c, Trades: backtest.Memory(trades)}), append(symbols, c.Symbol.Name)
	}
	names := api.Names{Quote: "USDT", Exists: func(symbol string) bool { return slices.Contains(symbols, symbol) }}
	reader := api.NewDealReader(names, time.UTC)
	var signals []backtest.PastSignal
	for _, message := range messages {
		past := orFail(reader.Read([]byte(message)))(t)
		signals = append(signals, backtest.PastSignal{Received: past.Time, Signal: past.Signal})
	}
	b := backtest.GivenBasket(symbols, "USDT", 2, tasks[0].Config.Settings.Budget)
	b.Signals = backtest.NewSignals(signals, strategy.Minute)
	return fills, orFail(backtest.RunBasket(t.Context(), b, decimal.Zero, tasks))(t).Signalled
}

// describeFills returns a line for each price at which a side has traded in one second.
func describeFills(fills []exchange.Fill) []string {
	quantities := make(map[string]decimal.Decimal)
	for _, f := range fills {
		key := fmt.Sprint(f.Time.Time().UTC().Format(time.TimeOnly), " ", f.Side, " at ", f.Price)
		quantities[key] = quantities[key].Add(f.Quantity)
	}
	var lines []string
	for key, quantity := range quantities {
		lines = append(lines, key+": "+quantity.String())
	}
	slices.Sort(lines)
	return lines
}

func TestABacktestWithSignalsHasTheFillsOfTheLiveRun(t *testing.T) {
	for name, settings := range map[string]string{
		"dca":  `"params":{"safety_orders":"2","deviation":"0.008","profit_target":"0.01"},"stop_loss":"0.03"`,
		"grid": `"params":{"lower":"88","upper":"112","levels":"12"}`,
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startTightRun(t, setup{nodes: 1}, 50_000, equalPrices())
				trading := fmt.Sprintf(`{"strategy":%q,"budget":"3000",%s}`, name, settings)
				r.send("POST /baskets/deals/start",
					`{"symbols":["ETH","SOL","LTC"],"hold":2,"on_signal":true,"max_delay":"1m","trading":%s}`, trading)
				r.send("PATCH /symbols", `{"symbols":["ETHUSDT","SOLUSDT","LTCUSDT"],"change":{"collect_trade_events":true}}`)
				time.Sleep(10 * time.Second)
				messages := r.sendRandomAlerts(rand.New(rand.NewPCG(1, 2)), 70)
				tested, counts := r.backtestAlerts(name, trading, messages)
				if counts.Deals < 5 || counts.Exits < 3 || len(counts.Unused) < 3 {
					t.Errorf("the signals have become %+v, want more deals, exits and reasons", counts)
				}
				for _, coin := range signalledCoins {
					if got, want := describeFills(tested[coin]), describeFills(r.fills(coin)); !slices.Equal(got, want) {
						t.Errorf("%s: the backtest has the fills\n%s\nand the exchange\n%s",
							coin, strings.Join(got, "\n"), strings.Join(want, "\n"))
					}
				}
				results, causes := compared(t, r.first(), api.ResultsQuery{Book: "deals"})
				if d := results.Difference; len(causes) > 0 || d.Matched < counts.Deals || math.Abs(d.Total.InexactFloat64()) > 0.01 {
					t.Errorf("the comparison has %+v and the notes %q, want no difference", d, results.Notes)
				}
				request := api.BacktestRequest{Symbol: "SOLUSDT", Book: "deals"}
				if alone := orFail(r.first().Preview(t.Context(), request))(t).Result; alone.Fills == 0 {
					t.Error("with the settings of a member, a backtest without signals has bought nothing")
				}
				request.CompareLive = true
				_, err := r.first().Preview(t.Context(), request)
				if err == nil || !strings.Contains(err.Error(), "compare the whole basket") {
					t.Errorf("the comparison of one member ends with %v", err)
				}
			})
		})
	}
}
