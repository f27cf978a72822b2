package e2e_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

// isProtected reports whether the journal shows an entry in one of the symbols, and then a stop for all of it.
func (s *services) isProtected(symbols ...string) bool {
	journal, _ := os.ReadFile(s.journal) // the caller tries again
	entries := make(map[string]sim.JournalEntry)
	for line := range strings.Lines(string(journal)) {
		var e sim.JournalEntry
		err := json.Unmarshal([]byte(line), &e)
		if err != nil || !slices.Contains(symbols, e.Symbol) {
			continue
		}
		if e.Event == sim.JournalFill && !e.ReduceOnly {
			entries[e.Symbol] = e
		}
		entry := entries[e.Symbol]
		isStop := e.Event == sim.JournalOrder && e.Type == exchange.StopLoss
		if isStop && e.Side != entry.Side && e.Quantity.Equal(entry.Quantity) {
			return true
		}
	}
	return false
}

// turningEachMinute returns the flags of an exchange with a symbol whose short averages cross at every candle. Generated prices
// would depend on the clock. Each past candle has its own file, since a replay makes no pause between files.
func turningEachMinute(t *testing.T, symbol string) []string {
	t.Helper()
	const pastCandles, seconds = 20, 600
	now, id := time.Now(), 0
	trade := func(at time.Time) string {
		id++
		price := 50.01 + 0.2*float64(at.Unix()/60%2)
		return fmt.Sprintf("%d,%.2f,1000.001,%.2f,%d,True,True\n", id, price, 1000.001*price, at.UnixMilli())
	}
	flags := []string{"--start", "now"}
	for day := 1; day <= pastCandles+1; day++ {
		dump := trade(now.Add(time.Duration(day-pastCandles-1) * time.Minute))
		for second := 1; day > pastCandles && second < seconds; second++ {
			dump += trade(now.Add(time.Duration(second) * time.Second))
		}
		flags = append(flags, "--replay", commandtest.WriteFile(t, fmt.Sprintf("%s-trades-2024-01-%02d.csv", symbol, day), dump))
	}
	return flags
}

func TestSetupLeadsToProtectedXPerps(t *testing.T) {
	if testing.Short() {
		t.Skip("the strategies can wait for a candle")
	}
	t.Parallel()
	flags := []string{"--symbols", "BTC-USDT.P,BTC-USDC.P,ETH-USDC.P", "--okx-demo", "--okx-quotes", "USDC"}
	s := newServices(t, "/ws/v5/private", append(flags, turningEachMinute(t, "COINUSDC.P")...)...)
	ts, _ := s.server("a")
	account := []turn{{"Exchange.*4 OKX's futures", "4"}, {"Money", "2"}, {"Region", "2"}}
	s.setup(ts, slices.Concat(account, okxKey, skipAlerts)...).finish(0, "Hedgehog is set up.*okx-eea-futures-demo")
	webhooks := commandtest.NodeAddress(t)
	ts.start("hedgehog node --signal-http " + webhooks)
	ts.expect("hedgehog status --wait 25s", 0)

	ts.expect("hedgehog portfolio start chart --budget 100 --symbols BTC-USDC.P --leverage 2", 0)
	var portfolio struct{ Secret string }
	commandtest.MustDecode(t, ts.run("hedgehog portfolio secret chart --json").stdout, &portfolio)
	now := time.Now().UTC().Format(time.RFC3339)
	alert := fmt.Sprintf(`{"time":%q,"symbol":"BTCUSD.UMJ2031","position":"short","prev_market_position":"flat"}`, now)
	address := "http://" + webhooks + "/signals/chart/" + portfolio.Secret
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, address, strings.NewReader(alert))
	if err != nil {
		t.Fatal(err)
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	_ = answer.Body.Close()
	eventually(t, "the webhook's position after "+answer.Status, func() bool { return s.isProtected("BTC-USDC.P") })

	script := commandtest.WriteFile(t, "always.star", "timeframe = '1m'\nentry = close > 0\nexit = close < 0\n")
	ts.expect("hedgehog strategy add "+script, 0)
	const terms = " --budget 100 --leverage 2"
	ts.expect("hedgehog trade start ETH-USDC.P --strategy always"+terms, 0)
	ts.expect("hedgehog trade start COIN-USDC.P --strategy trend --set minutes=1 --set fast=2 --set slow=3"+terms, 0)
	eventuallyWithin(t, 3*time.Minute, time.Second, "the script's position", func() bool { return s.isProtected("ETH-USDC.P") })
	eventuallyWithin(t, 3*time.Minute, time.Second, "a position of trend", func() bool { return s.isProtected("COINUSDC.P") })
}

func TestSetupLeadsToAProtectedXPerpWithRealMoney(t *testing.T) {
	if testing.Short() {
		t.Skip("the check of the account takes minutes")
	}
	t.Parallel()
	s := newServices(t, "/ws/v5/private", append(zigzag(t, "BTCUSDC.P"), "--symbols", "XRPUSDC.P", "--rate", "10")...)
	ts, _ := s.server("a")
	account := []turn{{"Exchange", "4"}, {"Money", "3"}, {"Region", "2"}}
	limits := []turn{{`Asset \[USDC\]`, ""}, liveLimits[1], {`leverage \[3\]`, ""}, {`daily loss of \[120\]`, ""}}
	d := s.setup(ts, slices.Concat(account, okxKey, s.alertTurns(), limits)...)
	d.answer(turn{"against OKX.*exists before its stop.*in BTC-USDC.P.*USDC in fees.*Nobody has verified.*Type REAL MONEY", "REAL MONEY"})
	eventuallyWithin(t, 8*time.Minute, time.Second, "the report", func() bool {
		screen, ended := d.read()
		return ended || strings.Contains(screen, "The report is in")
	})
	d.finish(0, "Hedgehog is set up.*REAL MONEY.*Leverage +at most 3")
	ts.start("hedgehog node")
	ts.expect("hedgehog status --wait 25s", 0)
	ts.expect("hedgehog portfolio start hedge --budget 100 --symbols XRP-USDC.P --leverage 3", 0)
	ts.expect("hedgehog signal hedge XRP long", 0)
	eventually(t, "a position with a stop", func() bool { return s.isProtected("XRPUSDC.P") })
}
