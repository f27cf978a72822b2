package binance_test

import (
	"strings"
	"testing"
	"time"

	"github.com/buger/jsonparser"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
)

const tradeFrame = `{"e":"trade","E":1672515782136,"s":"BNBBTC","t":12345,"p":"0.00100000","q":"100.00000000","T":1672515782135,"m":true,"M":true}`

func TestDecodeTrade(t *testing.T) {
	want := exchange.TradeEvent{
		Symbol: "BNBBTC", ID: 12345, Price: 1e5, Quantity: 100e8,
		TradeTime: 1672515782135000, EventTime: 1672515782136000, BuyerIsMaker: true,
	}
	for _, c := range []struct {
		name, frame string
		change      func(*exchange.TradeEvent)
	}{
		{"a raw stream", tradeFrame, nil},
		{"a combined stream", `{"stream":"bnbbtc@trade","data":` + tradeFrame + `}`, nil},
		{"white space", strings.NewReplacer(":", " : ", ",", " ,\n\t").Replace(tradeFrame), nil},
		{"fields in another order", `{"M":true,"m":true,"T":1672515782135,"q":"100","p":"0.001","t":12345,"s":"BNBBTC","E":1672515782136,"e":"trade"}`, nil},
		{"id 0", strings.Replace(tradeFrame, "12345", "0", 1), func(t *exchange.TradeEvent) { t.ID = 0 }},
		{"the seller is the maker", strings.Replace(tradeFrame, `"m":true`, `"m":false`, 1),
			func(t *exchange.TradeEvent) { t.BuyerIsMaker = false }},
		{"microseconds", strings.NewReplacer("1672515782136", "1672515782136001", "1672515782135", "1672515782135002").Replace(tradeFrame),
			func(t *exchange.TradeEvent) { t.EventTime, t.TradeTime = 1672515782136001, 1672515782135002 }},
		{"unknown fields", strings.Replace(tradeFrame, `"T"`, `"new":{"p":"5","x":[1,{"t":3}]},"Z":null,"T"`, 1), nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := new(binance.TradeDecoder).Decode([]byte(c.frame))
			if err != nil {
				t.Fatal(err)
			}
			want := want
			if c.change != nil {
				c.change(&want)
			}
			if *got != want {
				t.Errorf("got %+v, want %+v", *got, want)
			}
		})
	}
}

func TestDecodeTradeNamesTheInvalidField(t *testing.T) {
	for _, c := range []struct{ name, old, new, field string }{
		{"another event", `"trade"`, `"aggTrade"`, `e "aggTrade"`},
		{"no event", `"e":"trade",`, ``, "e is missing"},
		{"no symbol", `"s":"BNBBTC",`, ``, "s is missing"},
		{"a symbol in lower case", "BNBBTC", "bnbbtc", `s "bnbbtc"`},
		{"a path as symbol", "BNBBTC", "../X", `s "../X"`},
		{"no id", `"t":12345,`, ``, "t is missing"},
		{"a negative id", `"t":12345`, `"t":-1`, `t "-1"`},
		{"an id that is too large", `"t":12345`, `"t":99999999999999999999`, `t "99999999999999999999"`},
		{"a fraction as id", `"t":12345`, `"t":1.5`, `t "1.5"`},
		{"no price", `"p":"0.00100000",`, ``, "p is missing"},
		{"price zero", "0.00100000", "0.00000000", `p "0.00000000"`},
		{"a negative price", "0.00100000", "-0.001", `p "-0.001"`},
		{"an exponent", "0.00100000", "1e999999999", `p "1e999999999"`},
		{"a price without digits", "0.00100000", ".", `p "."`},
		{"a price with two points", "0.00100000", "1.0.0", `p "1.0.0"`},
		{"a price of 17 decimal places", "0.00100000", "0.00100000000000001", `p "0.00100000000000001"`},
		{"a price of 18 digits", "0.00100000", "100000000000.000001", `p "100000000000.000001"`},
		{"a price of 100 digits", "0.00100000", strings.Repeat("9", 100), `p "` + strings.Repeat("9", 50) + `"`},
		{"no quantity", `"q":"100.00000000",`, ``, "q is missing"},
		{"quantity zero", "100.00000000", "0", `q "0"`},
		{"no time", `"T":1672515782135,`, ``, "T is missing"},
		{"a negative time", `"T":1672515782135`, `"T":-5`, `T "-5"`},
		{"a string as boolean", `"m":true`, `"m":"yes"`, `m "yes"`},
		{"a truncated frame", `,"M":true}`, ``, "trade frame"},
		{"a list", tradeFrame, `[]`, "trade frame"},
		{"an empty frame", tradeFrame, ``, "trade frame"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := new(binance.TradeDecoder).Decode([]byte(strings.Replace(tradeFrame, c.old, c.new, 1)))
			if err == nil || !strings.Contains(err.Error(), c.field) {
				t.Errorf("error %v, want %q in it", err, c.field)
			}
		})
	}
}

func FuzzDecodeTrade(f *testing.F) {
	f.Add([]byte(tradeFrame))
	f.Add([]byte(`{"stream":"bnbbtc@trade","data":` + tradeFrame + `}`))
	f.Add([]byte(`{"result":null,"id":1}`))
	f.Add([]byte(`{"e":"serverShutdown","E":1770123456789}`))
	f.Add([]byte(`{"data":{"data":{"data":{}}}}`))
	f.Fuzz(func(t *testing.T, frame []byte) {
		trade, err := new(binance.TradeDecoder).Decode(frame)
		// With white space, jsonparser visits the fields.
		spaced, spacedErr := new(binance.TradeDecoder).Decode(append([]byte{' '}, frame...))
		if (err == nil) != (spacedErr == nil) || err == nil && *trade != *spaced {
			t.Errorf("Decode(%q) = %+v, %v; with a space before it %+v, %v", frame, trade, err, spaced, spacedErr)
		}
		if err != nil {
			return
		}
		if !exchange.ValidSymbolName(trade.Symbol) || trade.ID < 0 || trade.Price <= 0 || trade.Quantity <= 0 ||
			trade.TradeTime <= 0 || trade.EventTime < 0 {
			t.Errorf("Decode(%q) = %+v", frame, trade)
		}
	})
}

func TestDecodeAllocatesOnlyTheEvent(t *testing.T) {
	var decoder binance.TradeDecoder
	frame := []byte(tradeFrame)
	if n := testing.AllocsPerRun(1000, func() {
		if _, err := decoder.Decode(frame); err != nil {
			t.Fatal(err)
		}
	}); n != 1 {
		t.Errorf("%v allocations for a trade, want 1", n)
	}
}

// BenchmarkDecodeTrade decodes trades. For comparison it also reports how many times as long
// that takes as jsonparser alone takes to visit the fields of the same frames.
func BenchmarkDecodeTrade(b *testing.B) {
	const trades = 1000
	frame := []byte(tradeFrame)
	var decoder binance.TradeDecoder
	var decoding, visiting time.Duration
	for b.Loop() {
		began := time.Now()
		for range trades {
			if _, err := decoder.Decode(frame); err != nil {
				b.Fatal(err)
			}
		}
		decoded := time.Now()
		for range trades {
			if err := jsonparser.ObjectEach(frame, func([]byte, []byte, jsonparser.ValueType, int) error { return nil }); err != nil {
				b.Fatal(err)
			}
		}
		decoding, visiting = decoding+decoded.Sub(began), visiting+time.Since(decoded)
	}
	b.ReportMetric(float64(decoding.Nanoseconds())/float64(b.N*trades), "ns/trade")
	b.ReportMetric(decoding.Seconds()/visiting.Seconds(), "of-jsonparser")
}
