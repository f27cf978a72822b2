package decimal_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"reflect"
	"strconv"
	"testing"

	library "github.com/shopspring/decimal"

	"hedgehog/exchange/decimal"
)

// number is the same number in both types.
type number struct {
	own  decimal.Decimal
	want library.Decimal
}

func numberOf(coefficient *big.Int, exp int32) number {
	return number{decimal.NewFromBigInt(coefficient, exp), library.NewFromBigInt(coefficient, exp)}
}

// randomNumber returns a number with any number of bits. It is often next to a power of two, where something overflows, or
// to a multiple of a power of ten, where something is rounded.
func randomNumber(r *rand.Rand) number {
	n := new(big.Int)
	switch r.IntN(4) {
	case 0:
		n.Lsh(big.NewInt(1), []uint{0, 53, 62, 63, 64, 125, 126, 127, 128}[r.IntN(9)])
	case 1:
		n.Exp(big.NewInt(10), big.NewInt(r.Int64N(40)), nil).Mul(n, big.NewInt(5*r.Int64N(4)))
	default:
		for range 3 {
			n.Lsh(n, 64).Or(n, new(big.Int).SetUint64(r.Uint64()))
		}
		n.Rsh(n, 192-r.UintN([]uint{66, 140}[r.IntN(2)]))
	}
	if n.Add(n, big.NewInt(r.Int64N(3)-1)); r.IntN(2) == 0 {
		n.Neg(n)
	}
	return numberOf(n, []int32{0, -8, -8, r.Int32N(20) - 18, r.Int32N(60) - 45}[r.IntN(5)])
}

// compare checks each operation on a and b against the library.
func compare(t *testing.T, a, b number, places int32) {
	t.Helper()
	equal := func(name string, got, want any) {
		if got != want {
			t.Fatalf("%s of %#v and %#v with %d places: got %#v, want %#v", name, a.want, b.want, places, got, want)
		}
	}
	same := func(name string, got decimal.Decimal, want library.Decimal) {
		// A number has one form, whichever way it was computed.
		if got.Exponent() != want.Exponent() || got.Coefficient().Cmp(want.Coefficient()) != 0 || !reflect.DeepEqual(got, decimal.NewFromBigInt(want.Coefficient(), want.Exponent())) {
			equal(name, got, want)
		}
	}
	same("NewFromBigInt", a.own, a.want)
	same("Add", a.own.Add(b.own), a.want.Add(b.want))
	same("Sub", a.own.Sub(b.own), a.want.Sub(b.want))
	same("Mul", a.own.Mul(b.own), a.want.Mul(b.want))
	same("Neg", a.own.Neg(), a.want.Neg())
	same("Abs", a.own.Abs(), a.want.Abs())
	same("Shift", a.own.Shift(places), a.want.Shift(places))
	same("Min", decimal.Min(a.own, b.own), library.Min(a.want, b.want))
	same("Max", decimal.Max(a.own, b.own), library.Max(a.want, b.want))
	same("Lowest", decimal.Lowest(b.own, a.own, b.own), library.Min(b.want, a.want, b.want))
	same("Highest", decimal.Highest(b.own, a.own, b.own), library.Max(b.want, a.want, b.want))
	same("Avg", decimal.Avg(a.own, b.own, b.own), library.Avg(a.want, b.want, b.want))
	same("Round", a.own.Round(places), a.want.Round(places))
	same("RoundFloor", a.own.RoundFloor(places), a.want.RoundFloor(places))
	same("RoundCeil", a.own.RoundCeil(places), a.want.RoundCeil(places))
	same("Truncate", a.own.Truncate(places), a.want.Truncate(places))
	same("Floor", a.own.Floor(), a.want.Floor())
	same("Ceil", a.own.Ceil(), a.want.Ceil())
	if !b.want.IsZero() {
		same("Div", a.own.Div(b.own), a.want.Div(b.want))
		same("DivRound", a.own.DivRound(b.own, places), a.want.DivRound(b.want, places))
		same("Mod", a.own.Mod(b.own), a.want.Mod(b.want))
		quotient, remainder := a.own.QuoRem(b.own, places)
		wantQuotient, wantRemainder := a.want.QuoRem(b.want, places)
		same("quotient", quotient, wantQuotient)
		same("remainder", remainder, wantRemainder)
	}

	equal("Cmp", a.own.Cmp(b.own), a.want.Cmp(b.want))
	equal("comparisons",
		[...]bool{a.own.Equal(b.own), a.own.LessThan(b.own), a.own.LessThanOrEqual(b.own), a.own.GreaterThan(b.own), a.own.GreaterThanOrEqual(b.own)},
		[...]bool{a.want.Equal(b.want), a.want.LessThan(b.want), a.want.LessThanOrEqual(b.want), a.want.GreaterThan(b.want), a.want.GreaterThanOrEqual(b.want)})
	equal("Sign", a.own.Sign(), a.want.Sign())
	equal("kind", [...]bool{a.own.IsZero(), a.own.IsPositive(), a.own.IsNegative(), a.own.IsInteger()},
		[...]bool{a.want.IsZero(), a.want.IsPositive(), a.want.IsNegative(), a.want.IsInteger()})
	equal("NumDigits", a.own.NumDigits(), a.want.NumDigits())
	equal("IntPart", a.own.IntPart(), a.want.IntPart())
	equal("InexactFloat64", a.own.InexactFloat64(), a.want.InexactFloat64())
	equal("BigInt", a.own.BigInt().String(), a.want.BigInt().String())
	if rough, near := a.own.RoughFloat64(), a.want.InexactFloat64(); math.Abs(rough-near) > 1e-15*math.Abs(near) {
		equal("RoughFloat64", rough, near)
	}
	equal("String", a.own.String(), a.want.String())

	shifted := a.want.Shift(places)
	n, ok := a.own.Scaled(places)
	if equal("ok of Scaled", ok, shifted.IsInteger() && shifted.BigInt().IsInt64()); ok {
		equal("Scaled", n, shifted.IntPart())
	}
}

func TestResultsAreThoseOfTheLibrary(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		compare(t, randomNumber(r), randomNumber(r), r.Int32N(30)-5)
	}
}

func FuzzArithmetic(f *testing.F) {
	f.Add([]byte{1, 200}, int8(-2), []byte{3}, int8(0), int8(8), uint8(1))
	f.Add([]byte("0123456789abcdef"), int8(-16), []byte("01234567"), int8(-8), int8(16), uint8(2))
	f.Fuzz(func(t *testing.T, a []byte, aExp int8, b []byte, bExp, places int8, signs uint8) {
		of := func(bytes []byte, exp int8, negative uint8) number {
			n := new(big.Int).SetBytes(bytes[:min(len(bytes), 20)])
			if negative != 0 {
				n.Neg(n)
			}
			return numberOf(n, int32(exp))
		}
		compare(t, of(a, aExp, signs&1), of(b, bExp, signs&2), int32(places))
	})
}

func TestEncodingsAreThoseOfTheLibrary(t *testing.T) {
	encode := func(d any) string {
		text, err := json.Marshal([]any{d, fmt.Sprintf("%v %s %q %.2f %30v", d, d, d, d, d)})
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	r := rand.New(rand.NewPCG(3, 4))
	for range 200 {
		n := randomNumber(r)
		if got, want := encode(n.own), encode(n.want); got != want {
			t.Fatalf("got %s, want %s", got, want)
		}
		text, _ := n.own.MarshalText()
		quoted, _ := n.own.MarshalJSON()
		value, _ := n.own.Value()
		gob, _ := n.own.GobEncode()
		var got [5]decimal.Decimal
		for i, err := range []error{
			got[0].UnmarshalText(text), got[1].UnmarshalJSON(quoted), got[2].UnmarshalJSON(text), got[3].Scan(value), got[4].GobDecode(gob),
		} {
			if err != nil || !got[i].Equal(n.own) {
				t.Fatalf("decoding %d of %s: got %s, %v", i, n.want, got[i], err)
			}
		}
	}
	d := decimal.New(15, -1)
	if err := d.UnmarshalJSON([]byte("null")); err != nil || d.String() != "1.5" {
		t.Errorf("null: got %s, %v, want 1.5 as before", d, err)
	}
	if err := d.UnmarshalJSON([]byte(`"1,5"`)); err == nil {
		t.Errorf("1,5: got %s, want an error", d)
	}
}

func TestWhatHasNoResultPanics(t *testing.T) {
	one, huge := decimal.NewFromInt(1), decimal.New(1, math.MaxInt32)
	for name, operation := range map[string]func(){
		"Div by 0":           func() { one.Div(decimal.Zero) },
		"Mod by 0":           func() { one.Mod(decimal.New(0, -8)) },
		"exponent of Mul":    func() { huge.Mul(huge) },
		"exponent of Shift":  func() { huge.Shift(1) },
		"exponent of QuoRem": func() { huge.QuoRem(one, 1) },
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("no panic")
				}
			}()
			operation()
		})
	}
}

// The price of a safety order is a product of several factors.
func TestRoundingOfManyPlacesDoesNotAllocate(t *testing.T) {
	price := decimal.RequireFromString("40000.12500000000000000000000001")
	var down, nearest decimal.Decimal
	allocations := testing.AllocsPerRun(10, func() { down, nearest = price.RoundFloor(2), price.Round(2) })
	if allocations != 0 || down.String() != "40000.12" || nearest.String() != "40000.13" {
		t.Errorf("got %s and %s with %v allocations, want 40000.12 and 40000.13 with none", down, nearest, allocations)
	}
}

func TestAmountsOfAnOrderDoNotAllocate(t *testing.T) {
	price, quantity, fee := decimal.New(40_000_12345678, -8), decimal.New(25_12345678, -8), decimal.New(1, -3)
	var stop decimal.Decimal
	allocations := testing.AllocsPerRun(10, func() {
		cost := price.Mul(quantity)
		cost = cost.Add(cost.Mul(fee).Truncate(8))
		stop = cost.DivRound(quantity, 16).Mul(decimal.New(95, -2)).RoundFloor(2)
		stop = decimal.Min(stop.Sub(stop.Mod(decimal.New(1, -1))), price)
	})
	if allocations != 0 || stop.String() != "38038.1" {
		t.Errorf("got %s with %v allocations, want 38038.1 with none", stop, allocations)
	}
}

func TestFloatsAreNearestAlsoNextToATie(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 2000 {
		places := r.Int32N(20)
		tie := decimal.New(1<<53|r.Int64N(1<<53)|1, 0) // odd numbers of 54 bits lie halfway between two floats
		d := tie.Add(decimal.New(r.Int64N(3)-1, -places))
		if want, _ := strconv.ParseFloat(d.String(), 64); d.InexactFloat64() != want || d.Neg().InexactFloat64() != -want {
			t.Fatalf("%s: got %f, want %f", d, d.InexactFloat64(), want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"0", "-0.0", "1.50", "-12.345", ".5", "5.", "-", "-.5", "1.2.3", "1..2", "1-", "+1", "1e3", "", "999999999999999999", "9999999999999999999"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		want, wantErr := library.NewFromString(text)
		got, err := decimal.NewFromString(text)
		if (err == nil) != (wantErr == nil) || err == nil && (got.Exponent() != want.Exponent() || got.Coefficient().Cmp(want.Coefficient()) != 0) {
			t.Errorf("%q: got %de%d, %v; want %de%d, %v", text, got.Coefficient(), got.Exponent(), err, want.Coefficient(), want.Exponent(), wantErr)
		}
	})
}
