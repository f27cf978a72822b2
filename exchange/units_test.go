package exchange_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func TestParseUnits(t *testing.T) {
	for text, want := range map[string]exchange.Units{
		"0": 0, "1": 1e8, "0.00141342": 141342, "23.00000000": 23e8, "0.1000000000": 1e7, "92000000000": 92e17,
	} {
		if u, err := exchange.ParseUnits([]byte(text)); err != nil || u != want {
			t.Errorf("ParseUnits(%s) = %d, %v; want %d", text, u, err, want)
		}
	}
}

func TestParseUnitsRejectsInvalidNumbers(t *testing.T) {
	for _, text := range []string{"", ".", "1.", ".1", "-1", "+1", "1e3", "1.0.0", "0.00000000000000001", "930000000000.000001", "1234567890123456789", " 1", "1,0"} {
		if u, err := exchange.ParseUnits([]byte(text)); err == nil {
			t.Errorf("ParseUnits(%q) = %d, want an error", text, u)
		}
	}
}

func TestUnitsConvertToDecimalsAndBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := exchange.Units(rapid.Int64Range(0, 1<<62).Draw(t, "units"))
		d := want.Decimal()
		if u, ok := exchange.UnitsOf(d); !ok || u != want {
			t.Fatalf("UnitsOf(%s) = %d, %t; want %d", d, u, ok, want)
		}
		if d.NumDigits() > 18 {
			return
		}
		if u, err := exchange.ParseUnits([]byte(d.String())); err != nil || u != want {
			t.Fatalf("ParseUnits(%s) = %d, %v; want %d", d, u, err, want)
		}
	})
}

func TestUnitsOfAcceptsExactlyTheNumbersThatFit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := decimal.New(rapid.Int64().Draw(t, "value"), rapid.Int32Range(-30, 12).Draw(t, "exponent"))
		shifted := d.Shift(exchange.UnitPlaces)
		digits := strings.Trim(strings.Replace(d.String(), ".", "", 1), "0")
		plain, wide := shifted.IsInteger() && shifted.BigInt().IsInt64(), len(digits) <= 17 && d.Shift(exchange.MaxPlaces).IsInteger()
		fits := d.Sign() >= 0 && (plain || wide)
		u, ok := exchange.UnitsOf(d)
		if ok != fits || ok && (!u.Decimal().Equal(d) || u.Plain() != plain) {
			t.Fatalf("UnitsOf(%s) = %d, %t; want %t", d, u, ok, fits)
		}
	})
}

func TestUnitsOfRejectsNumbersThatDoNotFit(t *testing.T) {
	for _, text := range []string{"-1", "0.00000000000000001", "92233720369.0000001", "1e32"} {
		if u, ok := exchange.UnitsOf(decimal.RequireFromString(text)); ok {
			t.Errorf("UnitsOf(%s) = %d, want none", text, u)
		}
	}
}

func TestUnitsAreFormattedLikeDecimals(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		u := exchange.Units(rapid.Int64Min(0).Draw(t, "units") / rapid.SampledFrom([]int64{1, 1e6, 1e12}).Draw(t, "divisor"))
		if rapid.Bool().Draw(t, "whole") {
			u -= u % 1e8
		}
		if got, want := u.String(), u.Decimal().String(); got != want {
			t.Fatalf("String() = %s, want %s", got, want)
		}
		if got, want := string(u.AppendFixed(nil)), u.Decimal().StringFixed(exchange.UnitPlaces); got != want {
			t.Fatalf("AppendFixed() = %s, want %s", got, want)
		}
	})
}

func FuzzParseUnits(f *testing.F) {
	for _, text := range []string{"0.00141342", "23", "1.", "99999999999.99999999", "0.0000000000000000001"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		u, err := exchange.ParseUnits(text)
		if err != nil {
			return
		}
		if d, err := decimal.NewFromString(string(text)); err != nil || !d.Equal(u.Decimal()) {
			t.Errorf("ParseUnits(%q) = %s, want %s (%v)", text, u, d, err)
		}
	})
}

func TestVolumeIsTheExactSum(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var v exchange.Volume
		want := decimal.Zero
		for _, n := range rapid.SliceOf(anyUnits).Draw(t, "quantities") {
			v.Add(n)
			want = want.Add(n.Decimal())
		}
		if !v.Decimal().Equal(want) {
			t.Errorf("sum %s, want %s", v.Decimal(), want)
		}
	})
}
