package exchangetest

import (
	"context"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func returnsRules(ctx context.Context, t *testing.T, f Fixture) {
	info, err := f.Exchange.ExchangeInfo(ctx)
	if err != nil {
		t.Fatalf("exchange info: %v", err)
	}
	symbol, err := info.Symbol(f.Symbol.Name)
	if err != nil {
		t.Fatal(err)
	}
	if symbol.BaseAsset != "币安人生" || symbol.QuoteAsset != f.Symbol.QuoteAsset || symbol.Status != "TRADING" {
		t.Errorf("symbol %+v", symbol)
	}
	wantAmount(t, "tick size", symbol.Filters.TickSize, "0.0001")
	wantAmount(t, "step size", symbol.Filters.StepSize, "0.1")
	if !f.OwnLimits {
		wantAmount(t, "minimum notional", symbol.Filters.MinNotional, "5")
	}
	if len(info.RateLimits) == 0 {
		t.Error("no rate limits")
	}
	account, err := f.Exchange.Account(ctx)
	if err != nil {
		t.Fatalf("account: %v", err)
	}
	if again, err := f.Exchange.Account(ctx); err != nil || account.ID == "" || again.ID != account.ID {
		t.Errorf("account ids %q and %q, %v, want the same twice", account.ID, again.ID, err)
	}
	if !account.CanTrade {
		t.Error("the account cannot trade")
	}
	fee := Commission()
	if f.Symbol.Perpetual() {
		fee = exchange.DefaultPerpetualFee
	}
	wantAmount(t, "maker commission", account.MakerCommission, fee.String())
	commission, err := f.Exchange.Commission(ctx, f.Symbol.Name)
	if err != nil {
		t.Fatalf("commission: %v", err)
	}
	rate, _ := commission.Rate(exchange.Buy, true)
	wantAmount(t, "commission of a maker who buys", rate, fee.String())
}

func returnsPrices(ctx context.Context, t *testing.T, f Fixture) {
	if prices, err := f.Exchange.Prices(ctx); err != nil || len(prices) != 0 {
		t.Errorf("prices %v, %v before the first trade, want none", prices, err)
	}
	for _, price := range []string{"0.5", "0.4321"} {
		f.Trade(price, "10")
		prices, err := f.Exchange.Prices(ctx)
		if err != nil {
			t.Fatal(err)
		}
		wantAmount(t, "price", prices[f.Symbol.Name], price)
	}
}

func returnsCandles(ctx context.Context, t *testing.T, f Fixture) {
	if candles, err := f.Exchange.Candles(ctx, f.Symbol.Name, 1, 10); err != nil || len(candles) != 0 {
		t.Errorf("candles %+v, %v before the first trade, want none", candles, err)
	}
	f.Trade("0.5", "10")
	f.Trade("0.7", "20.5")
	f.Trade("0.4", "30")
	f.Trade("0.6", "40")
	for _, minutes := range exchange.CandleMinutes {
		candles, err := f.Exchange.Candles(ctx, f.Symbol.Name, minutes, 1000)
		if err != nil || len(candles) == 0 {
			t.Fatalf("candles of %d minutes: %+v, %v", minutes, candles, err)
		}
		sum := candles[0]
		for _, c := range candles[1:] { // the trades can be in two candles
			sum.High, sum.Low, sum.Close = decimal.Max(sum.High, c.High), decimal.Min(sum.Low, c.Low), c.Close
			sum.Volume, sum.Trades = sum.Volume.Add(c.Volume), sum.Trades+c.Trades
		}
		wantAmount(t, "open", sum.Open, "0.5")
		wantAmount(t, "high", sum.High, "0.7")
		wantAmount(t, "low", sum.Low, "0.4")
		wantAmount(t, "close", sum.Close, "0.6")
		wantAmount(t, "volume", sum.Volume, "100.5")
		if sum.Trades != 4 && !f.UncountedTrades || sum.Trades == 0 {
			t.Errorf("%d trades, want 4", sum.Trades)
		}
		for before, want := range map[exchange.Micros]int{candles[0].StartTime: 0, candles[0].StartTime + 1: 1} {
			if earlier, err := f.Exchange.CandlesBefore(ctx, f.Symbol.Name, minutes, before); err != nil || len(earlier) != want {
				t.Errorf("candles of %d minutes before %d: %+v, %v; want %d", minutes, before, earlier, err, want)
			}
		}
		latest, err := f.Exchange.Candles(ctx, f.Symbol.Name, minutes, 1)
		if err != nil || len(latest) != 1 || latest[0].StartTime != candles[len(candles)-1].StartTime {
			t.Errorf("the latest candle of %d minutes: %+v, %v", minutes, latest, err)
		}
	}
	for _, c := range []struct{ minutes, limit int }{{7, 10}, {0, 10}, {1, 0}, {1, 1001}} {
		if _, err := f.Exchange.Candles(ctx, f.Symbol.Name, c.minutes, c.limit); err == nil {
			t.Errorf("no error for %d candles of %d minutes", c.limit, c.minutes)
		}
	}
}
