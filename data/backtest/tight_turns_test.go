package backtest_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

const (
	turnsStart = exchange.Micros(1_599_999_000e6) // of a candle
	turnsIdle  = 3                                // candles before the first signal
	// A script holds its coin while the candles close at the higher price.
	turnHigh, turnLow exchange.Units = 0.5001e8, 0.4999e8
	// A purchase waits for nine seconds, and last reads the wallet after eight.
	turnFreedBy, turnBoughtBy = 7 * exchange.Second, 11 * exchange.Second
)

// turnScripts have the same signals.
var turnScripts = map[string]string{
	"rules": "entry, exit = close > 0.5, close < 0.5",
	"decide": `def decide(m):
    if m.close[-1] < 0.5:
        return sell()
    if not m.held:
        return buy(spend = m.budget)
`,
	"memory": `def decide(m):
    if m.close[-1] < 0.5:
        m.memory["bought"] = False
        return sell()
    if not m.memory.get("bought"):
        m.memory["bought"] = True
        return buy(spend = m.budget)
`,
}

// turnStory is two or three scripts that take turns, with a wallet that pays for one of them and has a leftover.
type turnStory struct {
	scripts  []string
	leftover float64 // in USDT
	candles  int     // their minutes; 0: trades
	turns    []turn  // one for each candle
}

// turn has the signals with which a candle starts.
type turn struct {
	holders []int // the scripts that are to hold their coin; at most one of them is new
	lags    []int // by script: the seconds until its first trade, unless it is a holder
}

func drawTurnStory(seed uint64) turnStory {
	r := rand.New(rand.NewPCG(seed, 136))
	s := turnStory{leftover: among(r, 200.0, 400, 800), candles: among(r, 0, 1)}
	count := among(r, 2, 3)
	for range count {
		s.scripts = append(s.scripts, among(r, "rules", "decide", "memory"))
	}
	var holders []int
	for candle := range turnsIdle + 12 {
		next := r.IntN(count)
		switch {
		case candle < turnsIdle:
		case len(holders) == 1 && holders[0] != next && r.IntN(3) == 0: // nobody sells
			holders = []int{holders[0], next}
		default:
			holders = []int{next}
		}
		s.turns = append(s.turns, turn{holders, []int{r.IntN(6), r.IntN(6), r.IntN(6)}})
	}
	return s
}

func startOfTurn(candle int) exchange.Micros { return turnsStart + exchange.Minutes(candle) }

// trades returns the market of the nth script. Each candle closes at the price that signals the next turn.
func (s turnStory) trades(n int) (trades []exchange.Trade) {
	for candle, now := range s.turns {
		price, id := turnLow, int64(len(trades))+1
		if next := s.turns[min(candle+1, len(s.turns)-1)]; slices.Contains(next.holders, n) {
			price = turnHigh
		}
		if s.candles > 0 {
			c := exchange.UnitCandle{StartTime: startOfTurn(candle), Open: price, Low: price, High: price, Close: price, Volume: 1e14}
			trades = backtest.AppendCandles(trades, id, s.candles, []exchange.UnitCandle{c})
			continue
		}
		first := now.lags[n]
		if slices.Contains(now.holders, n) {
			first = 0
		}
		for second := first; second < 60; second++ {
			at := startOfTurn(candle) + exchange.Micros(second)*exchange.Second
			trades = append(trades, exchange.Trade{ID: int64(len(trades)) + 1, Time: at, Price: price, Quantity: 1e13})
		}
	}
	return trades
}

func (s turnStory) run(t *testing.T, definitions map[string]*strategy.Definition) (journals []*journal) {
	t.Helper()
	var tasks []backtest.Task
	for n, name := range s.scripts {
		symbol := []string{"XRPUSDT", "ADAUSDT", "TRXUSDT"}[n]
		c, j := withStrategy(config(t, symbol, fmt.Sprint(tightBudget)), definitions[name]), new(journal)
		c.Settings.Pause, c.CandleMinutes = 0, s.candles
		c.NoCurve = true
		c.Fill = func(f exchange.Fill) error { j.fills = append(j.fills, f); return nil }
		tasks, journals = append(tasks, backtest.Task{Config: c, Trades: backtest.Memory(s.trades(n))}), append(journals, j)
	}
	if _, err := backtest.RunPortfolio(t.Context(), decimal.NewFromInt(int64(tightBudget+s.leftover)), tasks); err != nil {
		t.Fatalf("%+v: %v", s, err)
	}
	return journals
}

// room returns the money that the other scripts, and all fees and losses, leave to the nth at a time.
func (s turnStory) room(journals []*journal, n int, at exchange.Micros) float64 {
	room := tightBudget + s.leftover
	for i, j := range journals {
		k := j.stakeAt(at, 0)
		room += k.profit
		if i != n {
			room -= k.used
		}
	}
	return room
}

// signalStart returns since when the nth script, which is a holder in a candle, has been one.
func (s turnStory) signalStart(n, candle int) exchange.Micros {
	for slices.Contains(s.turns[candle-1].holders, n) {
		candle--
	}
	return startOfTurn(candle)
}

// fault describes the first turn in which a script has not sold, or has bought too little or too late. It is empty if there is none.
func (s turnStory) fault(journals []*journal) string {
	for candle, now := range s.turns {
		start := startOfTurn(candle)
		for n, j := range journals {
			used := j.stakeAt(start+turnBoughtBy, 0).used
			if !slices.Contains(now.holders, n) {
				if used > tightDust {
					return fmt.Sprintf("in candle %d, symbol %d has not sold", candle, n)
				}
				continue
			}
			if j.stakeAt(start-1, 0).used > tightDust {
				continue
			}
			// On trades, the buyer can decide first. If it then has no money, its memory stands, and it asks no more.
			hadNoMoney := s.candles == 0 && s.room(journals, n, s.signalStart(n, candle)-1) < tightBudget/10
			if hadNoMoney && s.scripts[n] == "memory" {
				continue
			}
			room := s.room(journals, n, start+turnFreedBy)
			// A cut of up to a tenth does not wait.
			if want := min(room, tightBudget); used < 0.89*want {
				return fmt.Sprintf("in candle %d, symbol %d has bought for %.0f in time, want %.0f", candle, n, used, want)
			}
		}
	}
	return ""
}

// TestTightMoneyPassesFromSellerToBuyer lets scripts take turns with one wallet. A buyer must get the money that a seller frees seconds
// later, or in the same candle, and must not wait longer for money that stays in use.
func TestTightMoneyPassesFromSellerToBuyer(t *testing.T) {
	definitions := make(map[string]*strategy.Definition)
	for name, source := range turnScripts {
		definition, err := script.Local(t.Context(), strategy.Script{Name: name, Source: "timeframe, warmup = '1m', 1\n" + source}, nil)
		if err != nil {
			t.Fatal(err)
		}
		definitions[name] = definition
	}
	for seed := *tightFirst; seed < *tightFirst+*tightRuns; seed++ {
		s := drawTurnStory(seed)
		if fault := s.fault(s.run(t, definitions)); fault != "" {
			t.Errorf("-tight-first %d -tight-runs 1: %s: %+v", seed, fault, s)
		}
	}
}
