package api_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

const noon = `"time":"2026-03-01T12:00:00Z"`

// signalMessages has messages, and the signal that each is as JSON, or a part of its error.
var signalMessages = []struct{ name, message, want string }{
	{"weights", `{"request_id":"2026-03-01","weights":{"BTC":0.5,"SOL":"30%"}}`, `{"request_id":"2026-03-01","weights":{"BTC":"0.5","SOL":"0.3"}}`},
	{"all flat", `{"request_id":7,"weights":{}}`, `{"request_id":"7","weights":{}}`},
	{"floats", `{` + noon + `,"weights":{"A":0.30000000000000004,"B":-1.3e-17,"C":1e-05}}`, `{` + noon + `,"weights":{"A":"0.3","B":"0","C":"0.00001"}}`},
	{"one weight", `{"time":"2026-03-01 13:00+01:00","symbol":"BTC","weight":0.25}`, `{` + noon + `,"symbol":"BTC","weight":"0.25"}`},
	{"seconds", `{"time":1772366400.0,"symbol":"BTC","position":"LONG"}`, `{` + noon + `,"symbol":"BTC","position":"long"}`},
	{"milliseconds", `{"timestamp":"1772366400000","symbol":"BTC","position":"short"}`, `{` + noon + `,"symbol":"BTC","position":"short"}`},
	{"byte order mark", "\ufeff{" + noon + `,"symbol":"BTC","position":"flat","weights":null}`, `{` + noon + `,"symbol":"BTC","weight":"0"}`},
	{"position in an object", `{"secret":"x","timestamp":"2026-03-01T12:00:00Z","tv_instrument":"BTCUSDT","action":"buy",
		"strategy_info":{"market_position":"long","market_position_size":"2"},"order":{"amount":"2"}}`, `{` + noon + `,"symbol":"BTCUSDT","position":"long"}`},
	{"id and amount are ignored", `{"id":"Long","action":"sell","instrument":"BTCUSDT","marketPosition":"flat","amount":"1","timestamp":"2026-03-01T12:00:00Z"}`,
		`{` + noon + `,"symbol":"BTCUSDT","weight":"0"}`},
	{"part", `{` + noon + `,"symbol":"BTC","position":"long","action":"sell","close_part":"50%"}`, `{` + noon + `,"symbol":"BTC","close_part":"0.5"}`},
	{"prices", `{` + noon + `,"symbol":"BTC","position":"long","own_stop":95000.5,"own_target":"110000"}`, `{` + noon + `,"symbol":"BTC","position":"long","own_stop":"95000.5","own_target":"110000"}`},
	{"only a stop", `{` + noon + `,"symbol":"BTC","own_stop":1.5e-05,"own_target":null}`, `{` + noon + `,"symbol":"BTC","own_stop":"0.000015"}`},
	{"exit without a price", `{` + noon + `,"symbol":"BTC","position":"flat","own_stop":"NaN"}`, `{` + noon + `,"symbol":"BTC","weight":"0"}`},
	{"whole part", `{` + noon + `,"symbol":"BTC","close_part":1}`, "above 0 and below 1"},
	{"empty part", `{` + noon + `,"symbol":"BTC","position":"long","close_part":""}`, "above 0 and below 1"},
	{"stop in percent", `{` + noon + `,"symbol":"BTC","position":"long","own_stop":"2%"}`, "not a percentage"},
	{"target of 0", `{` + noon + `,"symbol":"BTC","position":"long","own_target":0}`, "a price above 0"},
	{"bare buy with a stop", `{` + noon + `,"symbol":"BTC","action":"buy","own_stop":9}`, "do not say what to hold"},
	{"weights with a stop", `{` + noon + `,"weights":{"BTC":1},"own_stop":9}`, "for one position"},
	{"microseconds", `{"time":1772366400000000,"weights":{}}`, `{` + noon + `,"weights":{}}`},
	{"enter_long", `{"action":"ENTER_LONG","instrument":"BTC-USDT",` + noon + `}`, `{` + noon + `,"symbol":"BTC-USDT","position":"long"}`},
	{"exit_long", `{"action":"exit_long","instrument":"BTC-USDT",` + noon + `}`, `{` + noon + `,"symbol":"BTC-USDT","weight":"0"}`},
	{"perpetual", `{"ticker":"SOLUSDT.P","position":"long",` + noon + `}`, `{` + noon + `,"symbol":"SOLUSDT","position":"long"}`},
	{"swap", `{"action":"EXIT_LONG","instrument":"BTC-USDT-SWAP",` + noon + `}`, `{` + noon + `,"symbol":"BTC-USDT","weight":"0"}`},
	{"sentiment", `{"ticker":"BTCUSD","action":"buy","sentiment":"bullish","quantity":3,` + noon + `}`, `{` + noon + `,"symbol":"BTCUSD","position":"long"}`},

	{"bare buy", `{"ticker":"BTC","action":"buy",` + noon + `}`, "buy and sell do not say what to hold"},
	{"no identity", `{"id":"Long","weights":{"BTC":1}}`, `needs a "request_id" or a "time"`},
	{"bad id", `{"request_id":"a b","weights":{}}`, `request_id "a b"`},
	{"placeholder in time", `{"time":"{{timenow}}","weights":{}}`, `time "{{timenow}}"`},
	{"placeholder in position", `{` + noon + `,"symbol":"BTC","position":"{{strategy.market_position}}"}`, "want long, flat or short"},
	{"year 1", `{"time":"0001-01-01T00:00:00Z","weights":{}}`, "want a time from 2000"},
	{"percent without its sign", `{` + noon + `,"weights":{"BTC":50}}`, `weight "50" of "BTC": want 0 to 1`},
	{"below -1", `{` + noon + `,"symbol":"BTC","weight":-1.5}`, "want 0 to 1"},
	{"huge exponent", `{` + noon + `,"weights":{"BTC":1e999999999}}`, "want 0 to 1"},
	{"not a number", `{` + noon + `,"weights":{"BTC":"NaN"}}`, "want 0 to 1"},
	{"null as a weight", `{` + noon + `,"weights":{"BTC":null}}`, "want 0 to 1"},
	{"weights and symbol", `{` + noon + `,"weights":{},"symbol":"BTC"}`, "not both"},
	{"weight and position", `{` + noon + `,"symbol":"BTC","weight":1,"position":"flat"}`, "not both"},
	{"misspelled weights", `{` + noon + `,"wieghts":{"BTC":1}}`, `want "weights"`},
	{"list", `{` + noon + `,"weights":[1]}`, "weights is not an object"},
	{"text", `SYMBOL=BTCUSDT;SIGNAL=BUY`, "want JSON"},
	{"two messages", `{"request_id":"a","weights":{}}{}`, "want JSON"},
	{"too long", `{"request_id":"a","weights":{}}` + strings.Repeat(" ", api.MaxSignal), "at most 16384 bytes"},
}

// checkRead compares what was read, as JSON, with want. If want is no JSON, it is a part of the error.
func checkRead(t *testing.T, read any, err error, want string) {
	t.Helper()
	got, _ := json.Marshal(read)
	if json.Valid([]byte(want)) && (err != nil || string(got) != want) || !json.Valid([]byte(want)) && (err == nil || !strings.Contains(err.Error(), want)) {
		t.Errorf("got %s, %v\nwant %s", got, err, want)
	}
}

func TestReadSignal(t *testing.T) {
	for _, tt := range signalMessages {
		t.Run(tt.name, func(t *testing.T) {
			s, err := api.ReadSignal([]byte(tt.message))
			checkRead(t, s, err, tt.want)
		})
	}
}

// Senders rarely show the response, so most users see only the alert, which has a short line.
func TestAlertHasTheWholeRefusalOfABareBuy(t *testing.T) {
	_, err := api.ReadSignal([]byte(`{"ticker":"BTC","action":"buy",` + noon + `}`))
	if err == nil {
		t.Fatal("the signal is accepted")
	}
	if line := strategy.ShortLine(err.Error()); line != err.Error() {
		t.Errorf("the alert says only: %s", line)
	}
}

// names returns the names for a portfolio with these perpetuals, at an exchange with both kinds of markets.
func names(perpetuals ...string) api.Names {
	listed := strings.Fields("BTCUSDT BTCUSDT.P ETH-USDT ETH-USDT.P SOLUSDT SOLUSDT.P")
	return api.Names{Quote: "USDT", Perpetuals: perpetuals, Exists: func(symbol string) bool { return slices.Contains(listed, symbol) }}
}

func TestPortfolioDecidesWhatASignalMeans(t *testing.T) {
	const refused = "portfolio of perpetuals"
	for _, tt := range []struct{ fields, spot, perpetual, closes string }{
		{`"symbol":"BTC","position":"short"`, `{"BTCUSDT":"0"}`, `{"BTCUSDT.P":"-0.5"}`, ""},
		{`"ticker":"BINANCE:BTCUSDT.P","sentiment":"bearish"`, `{"BTCUSDT":"0"}`, `{"BTCUSDT.P":"-0.5"}`, ""},
		{`"tv_instrument":"BTCUSDT","action":"buy","strategy_info":{"market_position":"long"}`, `{"BTCUSDT":"0.5"}`, `{"BTCUSDT.P":"0.5"}`, ""},
		{`"instrument":"ETH-USDT-SWAP","action":"ENTER_SHORT"`, refused, `{"ETH-USDT.P":"-0.5"}`, ""},
		{`"instrument":"ETHUSDT.P","action":"exit_short"`, refused, `{"ETH-USDT.P":"0"}`, "short"},
		{`"symbol":"eth/usdt","action":"exit_long"`, `{"ETH-USDT":"0"}`, `{"ETH-USDT.P":"0"}`, "long"},
		{`"symbol":"BTC","action":"exit_short","position":"flat"`, refused, `{"BTCUSDT.P":"0"}`, "short"},
		{`"symbol":"BTC","ticker":"BINANCE:BTCUSDT.P","instrument":"crypto","weight":0`, `{"BTCUSDT":"0"}`, `{"BTCUSDT.P":"0"}`, ""},
		{`"symbol":"BTC","ticker":"ETHUSDT","weight":0`, `"BTC" contradicts the symbol "ETHUSDT"`, "contradicts", ""},
		{`"symbol":"BTC","weight":-0.5`, "want 0 to 1", `{"BTCUSDT.P":"-0.5"}`, ""},
		{`"weights":{"btcusdt.p":0.5,"ETH":"-30%"}`, refused, `{"BTCUSDT.P":"0.5","ETH-USDT.P":"-0.3"}`, ""},
		{`"weights":{"USDT":-0.1}`, "cannot borrow", "cannot borrow", ""},
		{`"weights":{"BTC":1,"usdt":-0.00000001}`, `{"BTCUSDT":"1"}`, `{"BTCUSDT.P":"1"}`, ""},
		{`"weights":{"BTC":-0.1,"BTCUSDT.P":0.1}`, refused, "BTCUSDT.P has two weights", ""},
	} {
		t.Run(tt.fields, func(t *testing.T) {
			s, err := api.ReadSignal([]byte("{" + noon + "," + tt.fields + "}"))
			if err != nil {
				t.Fatal(err)
			}
			spot, err := s.Resolve(names(), decimal.New(5, -1))
			checkRead(t, spot.Weights, err, tt.spot)
			perpetual, err := s.Resolve(names("BTCUSDT.P", "ETH-USDT.P"), decimal.New(5, -1))
			checkRead(t, perpetual.Weights, err, tt.perpetual)
			if spot.Closes != "" || perpetual.Closes != tt.closes {
				t.Errorf("it closes %q in a spot market and %q in a perpetual, want nothing and %q", spot.Closes, perpetual.Closes, tt.closes)
			}
		})
	}
}

// Nodes of both releases must derive the same id, or an alert that reaches both is not a duplicate.
func TestSpotShortEncodesAsInRelease06(t *testing.T) {
	s, err := api.ReadSignal([]byte(`{` + noon + `,"symbol":"BTCUSDT.P","position":"short"}`))
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Resolve(names(), decimal.New(5, -1))
	checkRead(t, r, err, `{"request_id":"a161db42ea5aab8b","source":"","time_us":1772366400000000,"weights":{"BTCUSDT":"0"}}`)
}

func TestNewMemberIsAPerpetualOnlyByItsSuffix(t *testing.T) {
	half := decimal.New(5, -1)
	c := api.BasketChange{Symbols: []string{"BTC", "eth.p"}, Weights: map[string]decimal.Decimal{"ETH": half, "SOL": half}}
	r, err := c.Resolve(names("BTCUSDT.P"))
	if got, want := fmt.Sprint(r.Symbols, r.Weights), "[BTCUSDT.P ETH-USDT.P] map[ETH-USDT.P:0.5 SOLUSDT:0.5]"; err != nil || got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

// What is read is complete and within the limits, and is read again as the same.
func FuzzReadSignal(f *testing.F) {
	for _, tt := range signalMessages {
		f.Add([]byte(tt.message))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := api.ReadSignal(data)
		if err != nil {
			if len(err.Error()) > 1000 {
				t.Errorf("an error of %d bytes", len(err.Error()))
			}
			return
		}
		forms := 0
		for _, is := range []bool{s.Weights != nil, s.Weight != nil, s.Position == api.Long, s.Position == api.Short, s.Part.Sign() > 0} {
			if is {
				forms++
			}
		}
		onlyPrices := forms == 0 && s.Stop.Add(s.Target).Sign() > 0
		if forms != 1 && !onlyPrices || (s.Symbol == "") != (s.Weights != nil) || s.RequestID == "" && s.Time.IsZero() {
			t.Fatalf("incomplete signal %+v", s)
		}
		for _, w := range s.Weights {
			if w.Abs().GreaterThan(decimal.New(1, 0)) || w.Exponent() < -8 {
				t.Fatalf("weight %s", w)
			}
		}
		if text, _ := json.Marshal(s); len(text) <= api.MaxSignal && !strings.Contains(string(text), `\ufffd`) {
			again, err := api.ReadSignal(text)
			checkRead(t, again, err, string(text))
		}
	})
}
