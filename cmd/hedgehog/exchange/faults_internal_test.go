package exchange

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/line"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/exchange/sim/protocol"
)

// signed sends a signed request to v. It returns the status and the body.
func (v venue) signed(method, path, query string) (int, []byte) {
	query += fmt.Sprintf("&timestamp=%d", time.Now().UnixMilli())
	mac := hmac.New(sha256.New, []byte(binanceserver.DefaultAPISecret))
	mac.Write([]byte(query))
	r := httptest.NewRequest(method, fmt.Sprintf("%s?%s&signature=%x", path, query, mac.Sum(nil)), nil)
	r.Header.Set("X-MBX-APIKEY", binanceserver.DefaultAPIKey)
	answer := httptest.NewRecorder()
	v.server.ServeHTTP(answer, r)
	return answer.Code, answer.Body.Bytes()
}

// probe places an order and returns the status and the error code of the answer, the status of the
// order, and the number of orders that a query of all orders finds then. Then it fills the order, and
// adds the asset of the commission if that is BNB.
func (v venue) probe(tb testing.TB) string {
	tb.Helper()
	status, body := v.signed("POST", "/api/v3/order", "symbol=XRPUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=20.1&price=0.5001")
	var placed struct {
		Code   int
		Status string
	}
	json.Unmarshal(body, &placed) // a blocked request has no JSON
	var all []any
	_, body = v.signed("GET", "/api/v3/allOrders", "symbol=XRPUSDT")
	json.Unmarshal(body, &all)
	result := fmt.Sprintf("%d %d %s, %d orders", status, placed.Code, placed.Status, len(all))
	for i, t := range []struct{ symbol, price string }{{"BNBUSDT", "0.5"}, {"XRPUSDT", "0.5"}, {"XRPUSDT", "0.5001"}} { // the next order rests
		trade := exchange.TradeEvent{Symbol: t.symbol, ID: time.Now().UnixMicro() + int64(i), Price: exchange.MustParseUnits(t.price), Quantity: exchange.MustParseUnits("1"), TradeTime: exchange.MicrosOf(time.Now())}
		if err := v.engine.Trade(trade); err != nil {
			tb.Fatal(err)
		}
	}
	if fills := v.engine.Fills("hedgehog", "XRPUSDT", sim.FillQuery{Limit: 1}); len(fills) > 0 && fills[0].CommissionAsset == "BNB" {
		result += ", paid in BNB"
	}
	return result
}

// openVenue returns an exchange without feeds.
func openVenue(t *testing.T) venue {
	t.Helper()
	var symbols []exchange.Symbol
	for _, name := range []string{"XRPUSDT", "BNBUSDT"} {
		symbol, err := sim.SymbolFor(name)
		if err != nil {
			t.Fatal(err)
		}
		symbols = append(symbols, symbol)
	}
	config := sim.DefaultConfig(sim.InfoFor(symbols))
	config.Balances["BNB"] = decimal.New(10, 0)
	engine, err := sim.New(config)
	if err != nil {
		t.Fatal(err)
	}
	v := venue{engine: engine, line: line.New(line.Config{Handshakes: 1})}
	t.Cleanup(v.line.Close)
	t.Cleanup(func() { v.engine.Close() })
	if v.server, err = protocol.NewServer(protocol.DefaultConfig(), v.engine, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(v.server.Close)
	return v
}

// signedOKX sends a signed request in OKX's protocol. It returns the code that counts, and the state of the first order.
func (v venue) signedOKX(method, path, body string) string {
	r, now := httptest.NewRequest(method, "/api/v5/trade/"+path, strings.NewReader(body)), time.Now().UTC().Format(wire.TimeFormat)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set(wire.HeaderKey, okxserver.DefaultAPIKey)
	r.Header.Set(wire.HeaderPassphrase, okxserver.DefaultPassphrase)
	r.Header.Set(wire.HeaderTimestamp, now)
	r.Header.Set(wire.HeaderSign, wire.Sign(okxserver.DefaultAPISecret, now, method, r.URL.RequestURI(), body))
	w := httptest.NewRecorder()
	v.server.ServeHTTP(w, r)
	var answer struct {
		Code string
		Data [1]struct{ SCode, State string }
	}
	json.Unmarshal(w.Body.Bytes(), &answer)
	return cmp.Or(answer.Data[0].State, answer.Data[0].SCode, answer.Code)
}

func TestFaultsInOKXProtocol(t *testing.T) {
	// The answers to an order and to its cancellation, and to queries at once and after one and a half durations.
	for name, want := range map[string]string{
		"late-orders": "50004 51400 51603 live", "hidden-orders": "0 0 51603 canceled", "firewall": "50011 50011 50011 51603",
		"rejected-keys": "50111 50111 50111 51603", "order-limit": "50061 51400 51603 51603", "price-range": "0 51400 canceled canceled",
		"halt": "51022 51400 51603 51603", "late-cancels": "0 0 live canceled", "vanishing-orders": "0 0 canceled 51603",
	} {
		synctest.Test(t, func(t *testing.T) {
			const duration, order = 10 * time.Second, `{"instId":"XRP-USDT","clOrdId":"a","tdMode":"cash","side":"buy","ordType":"limit","sz":"20","px":"0.5"}`
			v := openVenue(t)
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			go faults[slices.IndexFunc(faults, func(f fault) bool { return f.name == name })].run(ctx, v, duration) // the test waits for its end
			time.Sleep(duration + time.Second)
			got := []string{v.signedOKX("POST", "order", order), v.signedOKX("POST", "cancel-order", order)}
			for range 2 {
				got = append(got, v.signedOKX("GET", "order?instId=XRP-USDT&clOrdId=a", ""))
				time.Sleep(duration * 3 / 2)
			}
			if got := strings.Join(got, " "); got != want {
				t.Errorf("%s: %s, want %s", name, got, want)
			}
		})
	}
}

func TestFaultsOfTheLine(t *testing.T) {
	for name, want := range map[string]map[time.Duration]time.Duration{ // the round trip by its start, in seconds
		"stalls":    {99: 0, 101: 9, 111: 0, 205: 5},
		"slow-line": {9: 0, 11: 2, 21: 0, 31: 2},
	} {
		for at, roundTrip := range want {
			synctest.Test(t, func(t *testing.T) {
				v, f := openVenue(t), faults[slices.IndexFunc(faults, func(f fault) bool { return f.name == name })]
				go func() { _ = f.run(t.Context(), v, 10*time.Second) }()
				time.Sleep(at * time.Second)
				start := time.Now()
				_, _ = v.line.Dial(func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed })(t.Context(), "", "")
				if got := time.Since(start); got != roundTrip*time.Second {
					t.Errorf("%s: a round trip at second %d takes %s, want %d seconds", name, at, got, roundTrip)
				}
			})
		}
	}
}

func TestFaults(t *testing.T) {
	wants := map[string][3]string{ // after half a duration, one and a half, and two and a half
		"late-orders":     {"504 -1007 , 0 orders", "504 -1007 , 1 orders", "504 -1007 , 2 orders"},
		"hidden-orders":   {"200 0 NEW, 0 orders", "200 0 NEW, 1 orders", "200 0 NEW, 2 orders"},
		"lagging-queries": {"200 0 NEW, 0 orders", "200 0 NEW, 1 orders", "200 0 NEW, 2 orders"},
		"firewall":        {"200 0 NEW, 1 orders", "403 0 , 0 orders", "200 0 NEW, 2 orders"},
		"rejected-keys":   {"200 0 NEW, 1 orders", "401 -2015 , 0 orders", "200 0 NEW, 2 orders"},
		"order-limit":     {"200 0 NEW, 1 orders", "429 -1015 , 1 orders", "200 0 NEW, 2 orders"},
		"price-range":     {"200 0 NEW, 1 orders", "200 0 EXPIRED, 2 orders", "200 0 NEW, 3 orders"},
		"self-trade":      {"200 0 NEW, 1 orders", "200 0 EXPIRED_IN_MATCH, 2 orders", "200 0 NEW, 3 orders"},
		"bnb-fees":        {"200 0 NEW, 1 orders", "200 0 NEW, 2 orders, paid in BNB", "200 0 NEW, 3 orders"},
		"reset":           {"200 0 NEW, 1 orders", "200 0 NEW, 1 orders", "200 0 NEW, 1 orders"},
		"halt":            {"200 0 NEW, 1 orders", "400 -2010 , 1 orders", "200 0 NEW, 2 orders"},
		"break":           {"200 0 NEW, 1 orders", "400 -2010 , 1 orders", "200 0 NEW, 2 orders"},
		"cancel-only":     {"200 0 NEW, 1 orders", "400 -2010 , 1 orders", "200 0 NEW, 2 orders"},
		"coarse-filters":  {"200 0 NEW, 1 orders", "400 -1013 , 1 orders", "200 0 NEW, 2 orders"},
	}
	for _, f := range faults {
		if strings.HasPrefix(f.usage, "OKX: ") || strings.Contains(f.usage, "all bytes") { // they leave Binance's answers alone
			wants[f.name] = [3]string{"200 0 NEW, 1 orders", "200 0 NEW, 2 orders", "200 0 NEW, 3 orders"}
		}
		t.Run(f.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v := openVenue(t)
				const duration = 10 * time.Second
				ctx, stop := context.WithCancel(t.Context())
				ended := make(chan error, 1)
				go func() { ended <- f.run(ctx, v, duration) }()
				for i, want := range wants[f.name] {
					time.Sleep(duration/2 + time.Duration(min(i, 1))*duration/2)
					synctest.Wait() // for what happens at the same instant
					if got := v.probe(t); got != want {
						t.Errorf("after %d and a half durations: %s, want %s", i, got, want)
					}
				}
				stop()
				if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
					t.Error(err)
				}
			})
		})
	}
}
