package integration_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
)

func TestStopSaysThatADueSaleGoesAhead(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{history: 3 * time.Minute})
		coins := func() string {
			for _, b := range r.exchange.engine.Account("hedgehog").Balances {
				if b.Asset == "XRP" {
					return b.Free.Add(b.Locked).Floor().String()
				}
			}
			return "0"
		}
		before := coins()
		steps{
			userSends("POST /strategies", `{"name":"own","source":"timeframe, warmup = '1m', 1\nentry, exit = close == 0.5, close == 0.51"}`),
			userSets("own", `"strategy":"own","status":"on","budget":"100"`), timePasses(70 * time.Second),
			priceMoves("0.51"), marketBecomes("BREAK"), timePasses(70 * time.Second),
		}.run(r)
		answer := r.request("PATCH /symbols/XRPUSDT", `{"book":"own","trading":{"status":"stopping"}}`, http.StatusOK)
		if want := "own has already decided to sell from position own/0"; !strings.Contains(string(answer), want) {
			t.Errorf("the answer is %s, want a warning that %s", answer, want)
		}
		if time.Sleep(10 * time.Second); coins() == before {
			t.Fatal("the account has no bought coins while the market is halted")
		}
		steps{priceMoves("0.505"), marketBecomes(exchange.StatusTrading), timePasses(2 * time.Minute)}.run(r)
		if got := coins(); got != before {
			t.Errorf("the account has %s XRP, want the %s from before the purchase", got, before)
		}
	})
}
