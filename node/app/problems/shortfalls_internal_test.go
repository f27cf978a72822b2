package problems

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

func TestSmallEntriesNameTheirCause(t *testing.T) {
	const (
		spot, perpetual = "BTCUSDT", "BTCUSDT.P"
		tooSmall        = "the difference is too small for the exchange"
		minimum         = "minimum order, for which it needs 0.001 BTC and 125 USDT"
	)
	d := decimal.RequireFromString
	type signal struct{ weight, traded, note string }
	for _, tt := range []struct {
		name, symbol string
		signals      []signal
		want         string
	}{
		{"nothing opened", perpetual, []signal{{"-0.5", "0", tooSmall}}, minimum},
		{"and the trade has ended", spot, []signal{{"0.5", "0", tooSmall}, {"0", "0", ""}}, minimum},
		{"after a loss", spot, []signal{{"0.5", "1", ""}, {"0", "-1", ""}, {"0.5", "0", tooSmall}}, minimum},
		{"a small addition", spot, []signal{{"0.5", "1", ""}, {"0.51", "0", tooSmall}, {"0", "-1", ""}, {"0.5", "0", ""}}, ""},
		{"dust is not sold", spot, []signal{{"0", "0", tooSmall}}, ""},
		{"no cash", spot, []signal{{"0.5", "0", "there was cash for 0 of 479"}}, minimum},
		{"little cash", perpetual, []signal{{"0.3", "1", "there was cash for 120 of 479"}}, "only 120 of 479 USDT for BTCUSDT.P: the rest"},
		{"a tenth less cash", spot, []signal{{"0.3", "1", "there was cash for 450 of 500"}}, ""},
		{"step size", perpetual, []signal{{"0.5", "0.002", "the entry used only 200 of 290"}}, "steps of 0.001 BTC"},
		{"the account or a limit", perpetual, []signal{{"0.5", "0.002", "the entry used only 200 of 310"}}, ""},
	} {
		rules := exchange.Symbol{BaseAsset: "BTC", QuoteAsset: "USDT"}
		rules.Filters = exchange.Filters{StepSize: d("0.001"), MinNotional: d("100")}
		b := Basket{Rules: map[string]exchange.Symbol{tt.symbol: rules}}
		b.Basket = replicated.NewBasket("model")
		member := &portfolio.Member{Listed: true}
		b.Follow = &portfolio.State{Members: map[string]*portfolio.Member{tt.symbol: member}}
		var held decimal.Decimal
		for i, s := range tt.signals {
			member.Received += exchange.Second
			r := portfolio.Record{Number: int64(i + 1), Fate: portfolio.Done, Received: member.Received, Reason: tt.symbol + ": " + s.note}
			r.Weights = map[string]decimal.Decimal{tt.symbol: d(s.weight)}
			r.Traded = map[string]decimal.Decimal{tt.symbol: d(s.traded)}
			b.Signals = slices.Insert(b.Signals, 0, r)
			held = held.Add(d(s.traded))
		}
		b.Totals = map[string]strategy.Totals{tt.symbol: {Held: held, Positions: held.Abs().Sign()}}
		issues := b.shortfallIssues(exchange.Minute)
		if len(issues) != min(len(tt.want), 1) || tt.want != "" && !strings.Contains(issues[0].Text, tt.want) {
			t.Errorf("%s: %+v, want %q", tt.name, issues, tt.want)
		}
		if old := b.shortfallIssues(2 * exchange.Hour); len(old) > 0 {
			t.Errorf("%s: %+v after two hours", tt.name, old)
		}
	}
}
