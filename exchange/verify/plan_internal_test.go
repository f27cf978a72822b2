package verify

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func TestOrdersAtOKXKeepClearOfItsAssumedMinimum(t *testing.T) {
	d := decimal.RequireFromString
	symbol := exchange.Symbol{Filters: exchange.Filters{TickSize: d("0.1"), StepSize: d("0.00000001"), MinQuantity: d("0.00001"), MinNotional: d("1")}}
	p := newPlan(symbol, d("60000"), true)
	if value := p.low.Mul(p.quantity); value.LessThan(d("5")) || value.GreaterThan(d("5.1")) {
		t.Errorf("orders for %s, want 5", value)
	}
}
