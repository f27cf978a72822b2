package integration_test

import (
	"bufio"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage"
	"hedgehog/storage/market"
)

// The replayed day of trades.
const (
	dumpFirstID = exchangetest.FirstID
	dumpLastID  = exchangetest.FirstDayLastID
	dumpTrades  = exchangetest.FirstDayTrades
	dumpSymbol  = "XRPETH"
	// minCycles is the minimum number of cycles, even if the trader lags far behind the replay.
	minCycles = 1
)

// newReplayingExchange serves an exchange that replays a day in two seconds.
func newReplayingExchange(t *testing.T) *testExchange {
	t.Helper()
	day, err := dump.Open(t.Context(), exchangetest.FirstDay.File(t), dump.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = day.Close() })
	config := sim.DefaultConfig(exchangetest.RealMarket(t, dumpSymbol))
	config.Journal = filepath.Join(t.TempDir(), "journal.jsonl")
	m := serveExchange(t, config)
	pace := sim.DefaultReplay(dumpSymbol)
	pace.Speed = 24 * 60 * 60 / 2
	replay, err := sim.NewReplay(pace, m.engine, discardLog())
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- replay.Run(t.Context(), day.Events()) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil && t.Context().Err() == nil {
			t.Errorf("replay: %v", err)
		}
	})
	return m
}

// journalEntry is a line of the exchange's journal.
type journalEntry struct {
	Event         string          `json:"event"`
	OrderID       int64           `json:"order_id"`
	ClientOrderID string          `json:"client_order_id"`
	Side          exchange.Side   `json:"side"`
	Price         decimal.Decimal `json:"price"`
	Quantity      decimal.Decimal `json:"quantity"`
	Status        exchange.Status `json:"status"`
	UserAgent     string          `json:"user_agent"`
}

// readJournal returns the latest state of each order in the exchange's journal, by order id.
func readJournal(t *testing.T, path string) map[int64]exchange.Order {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	orders := make(map[int64]exchange.Order)
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var e journalEntry
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			t.Fatalf("journal line %s: %v", lines.Text(), err)
		}
		o := orders[e.OrderID]
		switch e.Event {
		case "order":
			o = exchange.Order{ID: e.OrderID, ClientID: e.ClientOrderID, Side: e.Side, Price: e.Price, OriginalQuantity: e.Quantity, Status: e.Status}
			if e.UserAgent != "hedgehog/dev (n1)" {
				t.Errorf("order %d came from %q", e.OrderID, e.UserAgent)
			}
		case "fill":
			o.ExecutedQuantity = o.ExecutedQuantity.Add(e.Quantity)
			o.Status = e.Status
		case "reject":
			t.Errorf("the exchange rejected an order: %s", lines.Text())
			continue
		}
		orders[e.OrderID] = o
	}
	return orders
}

// candlesOf returns the finished candles of the trades: it groups them by start time and omits
// the last group.
func candlesOf(trades []exchange.TradeEvent, minutes int) []exchange.Candle {
	var candles []exchange.Candle
	for _, t := range trades {
		price := t.Price.Decimal()
		seconds := int64(t.TradeTime) / 1_000_000
		length := int64(60 * minutes)
		start := exchange.Micros(seconds / length * length * 1_000_000)
		if len(candles) == 0 || candles[len(candles)-1].StartTime != start {
			candles = append(candles, exchange.Candle{
				Symbol: t.Symbol, Minutes: minutes, StartTime: start, Open: price, High: price, Low: price,
			})
		}
		c := &candles[len(candles)-1]
		c.High, c.Low = decimal.Max(c.High, price), decimal.Min(c.Low, price)
		c.Close = price
		c.Volume = c.Volume.Add(t.Quantity.Decimal())
		c.Trades++
	}
	if len(candles) == 0 {
		return nil
	}
	return candles[:len(candles)-1]
}

func TestDayIsStoredAndTradedCompletely(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		skipTo2025()
		m := newReplayingExchange(t)
		dir := t.TempDir()
		n := startNode(t, func(c *node.Config) { c.Exchange, c.DataDir = m.url, dir })
		n.mustChange(t, dumpSymbol, allPartsWith(`"budget":"10","params":{"profit_target":"0.001","buy_down_interval":"0.0005"}`))
		waitFor(t, "the end of the day", func() (api.SymbolStatus, bool) {
			s, err := n.Status(t.Context())
			if err != nil || len(s.Symbols) == 0 {
				return api.SymbolStatus{}, false
			}
			return s.Symbols[0], s.Symbols[0].LastTradeID == dumpLastID
		})
		waitForOrders(t, n, m)
		if err := n.stop(); err != nil {
			t.Fatalf("stop: %v", err)
		}
		checkStored(t, m, dir)
	})
}

// waitForOrders waits until the node has stored the final state of every order. Updates of the
// last fills can still be on their way after the last trade.
func waitForOrders(t *testing.T, n *testNode, m *testExchange) {
	t.Helper()
	waitFor(t, "the last order updates", func() ([]exchange.Order, bool) {
		stored, err := n.Orders(t.Context(), dumpSymbol, false, 10_000)
		if err != nil {
			return nil, false
		}
		for _, o := range stored {
			at, err := m.engine.Order(binanceserver.DefaultConfig().Keys[0].Account, exchange.OrderRef{Symbol: dumpSymbol, ID: o.ID})
			if err != nil || at.Status != o.Status {
				return stored, false
			}
		}
		return stored, len(stored) == len(readJournal(t, m.journal))
	})
}

// checkStored compares the stored rows with the replayed trades and the exchange's journal.
func checkStored(t *testing.T, m *testExchange, dir string) {
	t.Helper()
	db, err := storage.Open(t.Context(), filepath.Join(dir, "hedgehog.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var trades []exchange.TradeEvent
	for trade, err := range db.Market.Trades(t.Context(), dumpSymbol, market.TradeRange{}) {
		if err != nil {
			t.Fatal(err)
		}
		if want := int64(dumpFirstID + len(trades)); trade.ID != want {
			t.Fatalf("stored trade %d, want %d", trade.ID, want)
		}
		trades = append(trades, trade)
	}
	if len(trades) != dumpTrades {
		t.Fatalf("%d trades stored, want %d", len(trades), dumpTrades)
	}
	for _, minutes := range exchange.CandleMinutes {
		got, err := db.Market.Candles(t.Context(), dumpSymbol, minutes, market.CandleRange{})
		if err != nil {
			t.Fatal(err)
		}
		want := candlesOf(trades, minutes)
		if len(got) != len(want) {
			t.Errorf("%d candles of %d minutes, want %d", len(got), minutes, len(want))
			continue
		}
		for i := range want {
			g, w := got[i], want[i]
			if g.StartTime != w.StartTime || !g.Open.Equal(w.Open) || !g.High.Equal(w.High) || !g.Low.Equal(w.Low) ||
				!g.Close.Equal(w.Close) || !g.Volume.Equal(w.Volume) || g.Trades != w.Trades {
				t.Errorf("candle of %d minutes: %+v, want %+v", minutes, g, w)
			}
		}
	}
	accepted := readJournal(t, m.journal)
	stored, err := db.Market.Orders(t.Context(), market.OrderFilter{Symbol: dumpSymbol})
	if err != nil {
		t.Fatal(err)
	}
	if len(stored) != len(accepted) {
		t.Errorf("%d orders stored, the exchange accepted %d", len(stored), len(accepted))
	}
	names := make(map[string]bool)
	cycles := 0
	for _, o := range stored {
		a := accepted[o.ID]
		if o.ClientID != a.ClientID || o.Side != a.Side || !o.Price.Equal(a.Price) || o.Status != a.Status ||
			!o.OriginalQuantity.Equal(a.OriginalQuantity) || !o.ExecutedQuantity.Equal(a.ExecutedQuantity) {
			t.Errorf("order %+v, the exchange has %+v", o, a)
		}
		if names[o.ClientID] {
			t.Errorf("client order id %s was sent twice", o.ClientID)
		}
		names[o.ClientID] = true
		if o.Side == exchange.Sell && o.Status == exchange.Filled {
			cycles++
		}
	}
	if cycles < minCycles {
		t.Errorf("%d complete cycles, want at least %d", cycles, minCycles)
	}
	t.Logf("%d trades, %d orders, %d cycles", len(trades), len(stored), cycles)
}
