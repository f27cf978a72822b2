package grid_test

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/grid"
	"hedgehog/strategy/strategytest"
)

const takerFee = 0.0005

// outlookAt returns the outlook of a grid from 90 to 110 with a budget of 1000 and leverage 3, after a change of those settings.
func outlookAt(t *testing.T, d *strategy.Definition, price, change string) (grid.Outlook, error) {
	t.Helper()
	m := strategy.Market{Symbol: exchange.Symbol{Name: "SOLUSDT.P"}, Price: strategytest.D(price), Fee: decimal.NewFromFloat(takerFee)}
	m.Symbol.Filters.TickSize, m.Symbol.Filters.StepSize = decimal.New(1, -2), decimal.New(1, -3)
	s := strategy.DefaultSettings(d.Name)
	for _, fields := range []string{`"budget":"1000","leverage":3,"params":{"lower":"90","upper":"110"}`, change} {
		var err error
		s, err = s.Merge([]byte("{" + fields + "}"))
		if err != nil {
			t.Fatal(err)
		}
	}
	m.Budget = s.Budget
	return grid.OutlookOf(d, m, &s, nil, nil)
}

func TestTheOutlookOfAPerpetualsGridFollowsFromItsEntries(t *testing.T) {
	for _, tt := range []struct {
		definition  *strategy.Definition
		price, stop float64
		lot         float64 // 980 / Σ(last line / 3 + distance from it)
		first       int
		later       float64 // the sum of the lines of the other lots
	}{
		{&grid.Long, 99, 86, 2.512, 5, 98 + 96 + 94 + 92 + 90},
		{&grid.Long, 100, 86, 2.512, 4, 100 + 98 + 96 + 94 + 92 + 90},
		{&grid.Long, 120, 86, 2.512, 0, 990},
		{&grid.Long, 88, 86, 2.512, 10, 0},
		{&grid.Short, 99, 114, 2.145, 4, 100 + 102 + 104 + 106 + 108 + 110},
		{&grid.Short, 80, 114, 2.145, 0, 1010},
	} {
		t.Run(fmt.Sprint(tt.definition.Name, " at ", tt.price), func(t *testing.T) {
			got, err := outlookAt(t, tt.definition, fmt.Sprint(tt.price), fmt.Sprintf(`"stop_price":"%v"`, tt.stop))
			if err != nil {
				t.Fatal(err)
			}
			if fmt.Sprint(got.Lines) != "[90 92 94 96 98 100 102 104 106 108 110]" || got.First.Lots != tt.first || got.Full.Lots != 10 {
				t.Errorf("got %+v, want ten levels, and %d lots at once", got, tt.first)
			}
			sign := 1.0
			if tt.definition.IsShort() {
				sign = -1
			}
			first := float64(tt.first) * tt.lot
			entry, exit := first*tt.price+tt.later*tt.lot, 10*tt.lot*tt.stop
			near := func(name string, got decimal.Decimal, want, tolerance float64) {
				if math.Abs(got.InexactFloat64()-want) > tolerance {
					t.Errorf("%s is %s, want %f", name, got, want)
				}
			}
			near("the first quantity", got.First.Quantity, first, 1e-6)
			near("the first margin", got.First.Margin, first*tt.price/3, 1e-6)
			near("the last margin", got.Full.Margin, entry/3, 1e-6)
			near("the loss", got.Loss, sign*(entry-exit)+takerFee*(entry+exit), 1e-6)
			near("the liquidation price", got.Liquidation, entry/(10*tt.lot)*(1-sign/3)/(1-sign*0.02), 0.01)
			near("the least profit", got.LeastProfit, tt.lot*(2-takerFee*(108+110)), 1e-6)
			near("the most profit", got.MostProfit, tt.lot*(2-takerFee*(90+92)), 1e-6)
		})
	}
}

func TestTheOutlookRefusesWhatAStartRefuses(t *testing.T) {
	for _, tt := range []struct{ price, change, want string }{
		{"99", `"stop_price":"0"`, "needs a --stop-price below 90"},
		{"85", `"stop_price":"86"`, "would end the strategy at once"},
		{"99", `"stop_price":"86","take_profit_price":"98"`, "would end the strategy at once"},
		{"99", `"stop_price":"86","leverage":10`, "a leverage of at most 3"},
		{"99", `"stop_price":"86","budget":"0.1"`, "want a higher budget"},
		{"0", `"stop_price":"86"`, "no price"},
	} {
		if _, err := outlookAt(t, &grid.Long, tt.price, tt.change); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s at %s: got %v, want %q", tt.change, tt.price, err, tt.want)
		}
	}
}

func TestTheOutlookOfARunningGridHasItsLotUntilASettingResizesIt(t *testing.T) {
	m := strategy.Market{Symbol: exchange.Symbol{Name: "SOLUSDT.P"}, Price: decimal.New(120, 0)}
	m.Symbol.Filters.TickSize, m.Symbol.Filters.StepSize = decimal.New(1, -2), decimal.New(1, -3)
	const started = `{"budget":"1000","leverage":3,"stop_price":"86","params":{"lower":"90","upper":"110"}}`
	s, err := strategy.DefaultSettings(grid.Long.Name).Merge([]byte(started))
	if err != nil {
		t.Fatal(err)
	}
	running, err := grid.Long.Instance(s, m)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := running.Decide(&strategy.Input{Price: m.Price})
	if err != nil {
		t.Fatal(err)
	}
	memory, err := json.Marshal(plan.Memory)
	if err != nil {
		t.Fatal(err)
	}
	m.Budget = decimal.New(900, 0) // after losses
	for change, want := range map[string]string{`{"stop_price":"87"}`: "2.512", `{"leverage":2}`: "1.633"} {
		changed, err := s.Merge([]byte(change))
		if err != nil {
			t.Fatal(err)
		}
		got, err := grid.OutlookOf(&grid.Long, m, &changed, memory, nil)
		if err != nil || got.Lot.String() != want {
			t.Errorf("after %s, the lot is %s, %v, want %s", change, got.Lot, err, want)
		}
	}
}

// Near 100, the two fees of a round trip are a little more than ten ticks.
func TestNoLevelOfAPerpetualsGridLosesItsFees(t *testing.T) {
	for d, stop := range map[*strategy.Definition]string{&grid.Long: "99", &grid.Short: "104"} {
		for spacing := range 2 {
			accepted := 0
			for ticks := 190; ticks <= 240; ticks++ {
				const text = `"stop_price":%q,"params":{"lower":"100","upper":"%.2f","levels":"20","spacing":"%d"}`
				change := fmt.Sprintf(text, stop, 100+float64(ticks)/100, spacing)
				got, err := outlookAt(t, d, "101", change)
				switch {
				case err == nil && got.LeastProfit.Sign() <= 0:
					t.Errorf("%s with %s: a level earns %s", d.Name, change, got.LeastProfit)
				case err == nil:
					accepted++
				case !strings.Contains(err.Error(), "does not cover the fees"):
					t.Fatal(err)
				}
			}
			if accepted < 20 {
				t.Errorf("%s with spacing %d accepts %d ranges, want all with 11 ticks for each level", d.Name, spacing, accepted)
			}
		}
	}
}
