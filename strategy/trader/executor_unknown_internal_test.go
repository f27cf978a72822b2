package trader

import (
	"reflect"
	"slices"
	"strconv"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func TestWhichOfCompetingSalesStays(t *testing.T) {
	const stop, limit, market = exchange.StopLoss, exchange.Limit, exchange.Market
	const pending, unknown, open, missing = strategy.Pending, strategy.Unknown, strategy.Open, strategy.Missing
	type sale struct {
		kind  exchange.OrderType
		state strategy.OrderState
		sole  bool
		pair  string
	}
	late := sale{stop, unknown, true, ""}
	// Each sale is for 100 coins, and has its index as its id. The exchange accepts the first one.
	for name, tt := range map[string]struct {
		held     int64
		sales    []sale
		stays    bool
		yielding []string
	}{
		"answered in time":              {100, []sale{{stop, pending, false, ""}}, true, nil},
		"given up":                      {100, []sale{{stop, missing, false, ""}}, true, nil},
		"given up and repeated":         {200, []sale{{stop, missing, false, ""}, {stop, pending, false, ""}}, false, nil},
		"late and alone":                {100, []sale{late}, true, nil},
		"late, but the coins are sold":  {0, []sale{late}, false, nil},
		"beside a pending stop":         {100, []sale{late, {stop, pending, false, ""}}, true, []string{"1"}},
		"beside an unknown limit order": {100, []sale{late, {limit, unknown, false, ""}}, true, []string{"1"}},
		"beside a sole stop":            {100, []sale{late, late, {stop, pending, false, ""}}, true, []string{"2"}},
		"beside a rejected stop":        {100, []sale{late, {stop, strategy.Void, false, ""}}, true, nil},
		"beside an open stop":           {100, []sale{late, {stop, open, false, ""}}, false, nil},
		"with coins for both":           {200, []sale{late, {stop, open, false, ""}}, true, nil},
		"beside a market sale":          {100, []sale{late, {market, pending, false, ""}, {stop, unknown, false, ""}}, false, nil},
		"open already":                  {100, []sale{{stop, open, true, ""}, {stop, pending, false, ""}}, false, nil},
		"an OCO that was given up":      {100, []sale{{limit, missing, true, "1"}, {stop, open, true, "0"}}, true, nil},
		"an OCO whose stop is open": {
			100, []sale{{limit, unknown, true, "1"}, {stop, open, true, "0"}, {stop, pending, false, ""}}, true, []string{"2"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := &position{Position: strategy.Position{Held: decimal.New(tt.held, 0)}}
			for i, s := range tt.sales {
				o := exchange.Order{ClientID: strconv.Itoa(i), Side: exchange.Sell, Type: s.kind, OriginalQuantity: decimal.New(100, 0)}
				p.Orders = append(p.Orders, strategy.Order{Order: o, State: s.state, Sole: s.sole, Pair: s.pair})
				if k := &p.Orders[i]; isPairedStop(k) {
					k.Leg = strategy.StopLeg
				}
			}
			before := slices.Clone(p.Orders)
			stays, yielding := p.resolveCompetition(&p.Orders[0])
			if stays != tt.stays || !slices.Equal(yielding, tt.yielding) {
				t.Errorf("stays: %t, and %v yield; want %t and %v", stays, yielding, tt.stays, tt.yielding)
			}
			if !reflect.DeepEqual(p.Orders, before) {
				t.Error("the decision has changed an order")
			}
		})
	}
}
