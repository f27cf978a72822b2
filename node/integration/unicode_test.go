package integration_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
)

func TestSymbolWithANonASCIIName(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		info, err := wire.ParseExchangeInfo(exchangetest.Info2026.JSON())
		if err != nil {
			t.Fatal(err)
		}
		symbols := []string{"刺猬币USDT", "BTCUSDT"}
		info.Symbols = slices.DeleteFunc(info.Symbols, func(s exchange.Symbol) bool { return !slices.Contains(symbols, s.Name) })
		c := startCluster(t, swingingExchange(t, info, symbols...), "n1", "n2")
		for _, symbol := range symbols {
			c.any().mustChange(t, symbol, allPartsWith(`"params":{"buy_down_interval":"0.0001","profit_target":"0.001"}`))
		}
		for _, symbol := range symbols {
			for name, r := range c.nodes {
				waitFor(t, name+" to show filled orders of "+symbol, func() (int, bool) {
					orders, err := r.Orders(t.Context(), symbol, false, 100)
					filled := map[exchange.Side]bool{}
					for _, o := range orders {
						filled[o.Side] = filled[o.Side] || o.Symbol == symbol && o.Status == exchange.Filled
					}
					return len(orders), err == nil && filled[exchange.Buy] && filled[exchange.Sell]
				})
				if trades, err := r.Trades(t.Context(), symbol, 10); err != nil || len(trades) == 0 || trades[0].Symbol != symbol {
					t.Errorf("%s: stored trades of %s: %v, %v", name, symbol, trades, err)
				}
				// The node that does not own the symbol gets its events from the other.
				ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
				enough := errors.New("seen enough")
				err := r.Watch(ctx, "TRADE_EVENTS:"+symbol, func(line []byte) error {
					if !strings.Contains(string(line), `"symbol":"`+symbol+`"`) {
						t.Errorf("%s: event %s", name, line)
					}
					return enough
				})
				cancel()
				if !errors.Is(err, enough) {
					t.Errorf("%s: watch %s: %v", name, symbol, err)
				}
			}
		}
	})
}

// swingingExchange returns an exchange whose prices rise and fall by 2 % all the time. Each low
// is lower than the one before, so that every order is soon filled.
func swingingExchange(t *testing.T, info exchange.ExchangeInfo, symbols ...string) *testExchange {
	t.Helper()
	x := serveExchange(t, sim.DefaultConfig(info))
	ctx, ended := t.Context(), make(chan struct{})
	go func() {
		defer close(ended)
		ticker := time.NewTicker(20 * time.Millisecond)
		defer ticker.Stop()
		for id := int64(1); ; id++ {
			price := exchange.Units([]int64{10000, 9900, 9800, 9900, 10000, 10100, 10200, 10100}[id%8]-id) * 1e6
			for _, symbol := range symbols {
				err := x.engine.Trade(exchange.TradeEvent{Symbol: symbol, ID: id, Price: price, Quantity: 1000e8, TradeTime: exchange.MicrosOf(time.Now())})
				if err != nil {
					t.Errorf("trade: %v", err)
					return
				}
			}
			select {
			case <-ticker.C:
			case <-ctx.Done():
				return
			}
		}
	}()
	t.Cleanup(func() { <-ended }) // t.Context has ended by now
	return x
}
