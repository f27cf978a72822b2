package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hedgehog/node/api"
)

// FuzzDealReader checks that an earlier message does not change how the next one is read.
func FuzzDealReader(f *testing.F) {
	for _, first := range []string{
		`{"time": "2026-03-01T12:00:00Z", "symbol": "BTC", "action": "enter_long", "price": 100, "request_id": "a"}`,
		`{"timestamp": 1772366400, "ticker": "BTCUSDT", "position": "flat", "min_profit": "1%", "comment": "x", "id": 7}`,
		`{"time": "2026-03-01T12:00:00Z", "Time": "2026-03-01T12:00:00Z", "symbol": "BTC", "weight": 1, "volume": 3}`,
	} {
		for _, change := range [][2]string{
			{"", ""}, {"12:00", "13:00"}, {"03-01", "13-41"}, {"1772366400", "0"}, {"1772366400", `""`},
			{"1772366400", "null"}, {`"a"`, `"a b"`}, {`"a"`, `" b"`}, {`"a"`, `"\u0062"`}, {`"a"`, "true"},
			{"100", `{"stop": 1}`}, {"100", `""`}, {"BTC", "ETH"}, {"1%", "2%"}, {"}", "}}"},
			{`"x"`, "\"\xff\""}, {`"x"`, `"` + strings.Repeat("x", api.MaxSignal) + `"`}, {"3}", `""}`},
		} {
			f.Add(first, strings.Replace(first, change[0], change[1], 1))
		}
	}
	names := api.Names{Quote: "USDT", Exists: func(symbol string) bool { return symbol == "BTCUSDT" || symbol == "ETHUSDT" }}
	describe := func(past api.PastDeal, err error) string {
		if err != nil {
			return err.Error()
		}
		s := *past.Signal
		s.MinProfit = nil
		return fmt.Sprintf("%d %q %+v %v", int64(past.Time), past.RequestID, s, past.Signal.MinProfit)
	}
	f.Fuzz(func(t *testing.T, first, second string) {
		reader := api.NewDealReader(names, time.UTC)
		_, _ = reader.Read([]byte(first)) // it may be invalid
		got, want := describe(reader.Read([]byte(second))), describe(api.NewDealReader(names, time.UTC).Read([]byte(second)))
		if got != want {
			t.Errorf("after %s, %s is read as %s, want %s", first, second, got, want)
		}
	})
}
