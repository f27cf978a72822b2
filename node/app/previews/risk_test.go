package previews_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/app/previews"
	"hedgehog/strategy"
)

func TestTheManualsDealHasTheRiskThatCommandsShow(t *testing.T) {
	page, err := os.ReadFile("../../../docs/strategies/dca-perpetual.md")
	if err != nil {
		t.Fatal(err)
	}
	m := strategy.Market{Symbol: exchange.Symbol{Name: "SOLUSDT.P"}, Price: decimal.New(100, 0), Fee: decimal.New(5, -4)}
	m.Symbol.Filters.TickSize, m.Symbol.Filters.StepSize = decimal.New(1, -2), decimal.New(1, -3)
	book, err := strategy.DefaultSettings("dca").Merge([]byte(`{"budget":"1000","leverage":3}`))
	if err != nil {
		t.Fatal(err)
	}
	r, err := previews.DealRisk(m, &book)
	if err != nil {
		t.Fatal(err)
	}
	texts := []string{"liquidation price, " + r.Liquidation.StringFixed(2)}
	for _, o := range r.Orders {
		texts = append(texts, fmt.Sprintf("| %s | %s | %s | %s | %s |",
			o.Price.StringFixed(2), o.Quantity.StringFixed(3), o.Margin.StringFixed(2), o.Target.StringFixed(2), o.Stop.StringFixed(2)))
	}
	for _, text := range texts {
		if !strings.Contains(string(page), text) {
			t.Errorf("the manual lacks %q", text)
		}
	}
	// Half of the margin is 499.20, and the fees of both sides are 2.75. The first entry earns 2.111 × 1.11, less fees of 0.21.
	if got := r.Cost(); !strings.Contains(got, "about 502.") || r.WinsPerStop != 236 {
		t.Errorf("%s, want about 502 and 236 wins", got)
	}
}
