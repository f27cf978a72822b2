package symbols

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"hedgehog/exchange"
)

func TestSkippedSymbolIsLoggedOnce(t *testing.T) {
	var log strings.Builder
	r := &Registry{log: slog.New(slog.NewTextHandler(&log, nil)), symbols: map[string]exchange.Symbol{}}
	skipped := func(name, reason string) exchange.SkippedSymbol {
		return exchange.SkippedSymbol{Name: name, Reason: errors.New(reason)}
	}
	for range 3 {
		r.setSkipped([]exchange.SkippedSymbol{skipped("A/B", "bad name"), skipped("XRPETH", "bad tick")})
	}
	r.setSkipped([]exchange.SkippedSymbol{skipped("XRPETH", "bad step"), {Name: "XAUUSDT.P", Reason: exchange.ErrSymbolNotSupported}})
	var reasons []string
	for line := range strings.Lines(log.String()) {
		_, reason, _ := strings.Cut(strings.TrimSpace(line), "symbol=")
		reasons = append(reasons, reason)
	}
	if got, want := strings.Join(reasons, ", "), `A/B reason="bad name", XRPETH reason="bad tick", XRPETH reason="bad step"`; got != want {
		t.Errorf("logged %s\nwant   %s", got, want)
	}
	if _, err := r.Rules("XRPETH"); !errors.Is(err, exchange.ErrUnknownSymbol) || !strings.Contains(err.Error(), "bad step") {
		t.Errorf("rules of a skipped symbol: %v", err)
	}
}

func TestUnknownSymbolGetsASuggestion(t *testing.T) {
	r := &Registry{symbols: map[string]exchange.Symbol{"BTCUSDT": {}, "BTC-USDC": {}, "BTC-USDT": {}}}
	for name, want := range map[string]string{
		"BTC": ": did you mean BTCUSDT?", "BTCUSD": ": did you mean BTCUSDT?", "ETHUSD": "lists",
		"BTC-USD": "with BTC-USDC, for which you must convert your dollars to USDC there",
	} {
		if _, err := r.Rules(name); !errors.Is(err, exchange.ErrUnknownSymbol) || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("rules of %s: %v, want an error that ends with %q", name, err, want)
		}
	}
}

// Only so many reads are allowed in a row. If late trades used them up, the end of the halt would be noticed
// half a minute late.
func TestOnlyATradeAfterTheHaltMeansThatTradingHasResumed(t *testing.T) {
	r := &Registry{
		refresh: make(chan struct{}, 1), since: map[string]exchange.Micros{"BTCUSDT": 100},
		symbols: map[string]exchange.Symbol{"BTCUSDT": {Status: exchange.StatusHalt}, "ETHUSDT": {Status: exchange.StatusTrading}, "SOL-USDT": {Status: exchange.StatusRestricted}},
	}
	for _, test := range []struct {
		symbol string
		at     exchange.Micros
		want   bool
	}{{"BTCUSDT", 99, false}, {"BTCUSDT", 101, true}, {"ETHUSDT", 101, false}, {"SOL-USDT", 101, false}} {
		r.Traded(test.symbol, test.at)
		if got := len(r.refresh) == 1; got != test.want {
			t.Errorf("a trade of %s at %d has the exchange info read again: %t, want %t", test.symbol, test.at, got, test.want)
		}
		select {
		case <-r.refresh:
		default:
		}
	}
}
