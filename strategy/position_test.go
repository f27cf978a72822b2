package strategy_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// A query returns the state of an order without its fills. Until they are known, the position does not have
// their cost, and the limits must not lose sight of it.
func TestOrderWithUnknownFillsIsInUse(t *testing.T) {
	d := decimal.RequireFromString
	fills := []exchange.Fill{{Price: d("10"), Quantity: d("3")}}
	for name, tt := range map[string]struct {
		status   exchange.Status
		executed string
		fills    []exchange.Fill
		spend    string
		want     string
	}{
		"new":                             {exchange.New, "0", nil, "0", "100"},
		"filled in part":                  {exchange.PartiallyFilled, "3", fills, "0", "70"},
		"filled in part, fills not known": {exchange.PartiallyFilled, "3", nil, "0", "100"},
		"filled, fills not known":         {exchange.Filled, "10", nil, "0", "100"},
		"filled, some fills known":        {exchange.Filled, "10", fills, "0", "70"},
		"cancelled, fills not known":      {exchange.Canceled, "3", nil, "0", "30"},
		"cancelled, fills known":          {exchange.Canceled, "3", fills, "0", "0"},
		"market order":                    {exchange.New, "0", nil, "95", "95"},
		"market order, fills not known":   {exchange.Filled, "9", nil, "95", "90"},
		"market order, some fills known":  {exchange.Filled, "9", fills, "95", "60"},
	} {
		o := strategy.Order{State: strategy.Open, Fills: tt.fills, Spend: d(tt.spend), Order: exchange.Order{
			Side: exchange.Buy, Status: tt.status, OriginalQuantity: d("10"), ExecutedQuantity: d(tt.executed), QuoteQuantity: d(tt.executed).Mul(d("10")),
		}}
		if o.Spend.IsZero() {
			o.Price = d("10")
		}
		if got := o.Unspent(); !got.Equal(d(tt.want)) {
			t.Errorf("%s: %s can be spent or was, want %s", name, got, tt.want)
		}
	}
}

func TestUnsoldIncludesFillsThatAreNotKnown(t *testing.T) {
	d := decimal.RequireFromString
	fills := []exchange.Fill{{Quantity: d("3")}}
	for name, tt := range map[string]struct {
		status   exchange.Status
		executed string
		fills    []exchange.Fill
		want     string
	}{
		"filled in part":                  {exchange.PartiallyFilled, "3", fills, "7"},
		"filled in part, fills not known": {exchange.PartiallyFilled, "3", nil, "10"},
		"filled, some fills known":        {exchange.Filled, "10", fills, "7"},
		"cancelled, fills not known":      {exchange.Canceled, "3", nil, "3"},
		"cancelled, fills known":          {exchange.Canceled, "3", fills, "0"},
	} {
		o := strategy.Order{State: strategy.Open, Fills: tt.fills, Order: exchange.Order{
			Side: exchange.Sell, Status: tt.status, OriginalQuantity: d("10"), ExecutedQuantity: d(tt.executed),
		}}
		if got := o.Unsold(); !got.Equal(d(tt.want)) {
			t.Errorf("%s: %s can be sold or was, want %s", name, got, tt.want)
		}
	}
}
