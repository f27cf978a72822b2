package exchange_test

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// anyUnits generates plain and wide Units.
var anyUnits = rapid.Custom(func(t *rapid.T) exchange.Units {
	if rapid.Bool().Draw(t, "plain") {
		return exchange.Units(rapid.Int64Range(0, math.MaxInt64).Draw(t, "units"))
	}
	u, ok := exchange.NewUnits(rapid.Uint64Range(0, 1e17-1).Draw(t, "digits"), rapid.Int32Range(-15, exchange.MaxPlaces).Draw(t, "places"))
	if !ok {
		t.Fatal("17 digits do not fit")
	}
	return u
})

func TestEachNumberHasOneForm(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := anyUnits.Draw(t, "u")
		d := want.Decimal()
		padded, _ := exchange.UnitsOf(decimal.RequireFromString(d.StringFixed(20)))
		parsed, err := exchange.ParseUnits(want.AppendFixed(nil))
		if padded != want || parsed != want || err != nil || want.String() != d.String() || exchange.CheckAmount("u", d) != nil {
			t.Fatalf("%s is written as %s, and read as %s and %s, %v", d, want, padded, parsed, err)
		}
		if got := want.Float(); math.Abs(got-d.InexactFloat64()) > got*1e-15 {
			t.Fatalf("%s is the float %g", d, got)
		}
	})
}

func TestUnitsAreOrderedLikeDecimals(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		u, v := anyUnits.Draw(t, "u"), anyUnits.Draw(t, "v")
		if rapid.Bool().Draw(t, "near") {
			v, _ = exchange.RoundUnits(u.Decimal().RoundFloor(rapid.Int32Range(-2, 12).Draw(t, "places")))
		}
		a, b := u.Decimal(), v.Decimal()
		if u.Less(v) != a.LessThan(b) || v.Less(u) != b.LessThan(a) || u.Within(v, u) != !a.LessThan(b) ||
			!u.Min(v).Decimal().Equal(decimal.Min(a, b)) || !u.Max(v).Decimal().Equal(decimal.Max(a, b)) {
			t.Fatalf("%s and %s: less %t, greater %t, min %s, max %s", u, v, u.Less(v), v.Less(u), u.Min(v), u.Max(v))
		}
	})
}

func TestRoundUnitsKeepsSeventeenDigits(t *testing.T) {
	for text, want := range map[string]string{
		"500000000000.12345678": "500000000000.12346", "92233720368.54775807": "92233720368.54775807", "0.00000000000000015": "0.0000000000000002",
	} {
		if got, ok := exchange.RoundUnits(decimal.RequireFromString(text)); !ok || got.String() != want {
			t.Errorf("RoundUnits(%s) = %s, %t; want %s", text, got, ok, want)
		}
	}
}

func TestScaleCountsTheLastPlaceOfTheTick(t *testing.T) {
	for _, c := range []struct {
		tick, price, floor, ceil string
	}{
		{"0.01", "1.000000015", "1.00000001", "1.00000002"},
		{"0.0000000100", "0.000000004321", "0", "0.00000001"},
		{"0.000000000005", "0.0000000043215", "0.000000004321", "0.000000004322"},
		{"0.000000001", "0.00001", "0.00001", "0.00001"},
		{"0.000000001", "-1", "0", "0"},
		{"0.0000000000000001", "11", "9.9999999999999999", "9.9999999999999999"},
	} {
		symbol := exchange.Symbol{Filters: exchange.Filters{TickSize: decimal.RequireFromString(c.tick)}}
		s, price := symbol.PriceScale(), decimal.RequireFromString(c.price)
		if floor, ceil := s.Units(s.Floor(price)), s.Units(s.Ceil(price)); floor.String() != c.floor || ceil.String() != c.ceil {
			t.Errorf("%+v: got %s and %s", c, floor, ceil)
		}
	}
}

func TestLowAveragePricesKeepEightDigits(t *testing.T) {
	for value, want := range map[string]string{
		"0": "0", "1": "0.33333333", "0.001": "0.00033333", "0.0001": "0.000033333333", "0.00000001": "0.0000000033333333",
	} {
		if got := exchange.AveragePrice(decimal.RequireFromString(value), decimal.New(3, 0)); got.String() != want {
			t.Errorf("%s / 3 = %s, want %s", value, got, want)
		}
	}
}
