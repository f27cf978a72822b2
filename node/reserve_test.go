package node_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
)

func TestReserveCountedMoneyThatTheUsersOrdersLock(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		bid := userSends("POST /orders", `{"symbol":"XRPUSDT","side":"BUY","quantity":"100","price":"0.4"}`)
		steps{bid, foreignOrder("own", exchange.Buy, "0.3")}.run(r)
		time.Sleep(30 * time.Second)
		for _, b := range r.exchange.engine.Account("hedgehog").Balances {
			if b.Asset == "USDT" { // 50 are left above the reserve
				userSends("PUT /limits", fmt.Sprintf(`{"assets":{"USDT":{"reserve":"%d"}}}`, b.Free.IntPart()-50))(r)
			}
		}
		answer := r.request("POST /orders", `{"symbol":"XRPUSDT","side":"BUY","spend":"55"}`, http.StatusConflict)
		if !strings.Contains(string(answer), "reserve: ") {
			t.Errorf("answer %s, want it to name the reserve", answer)
		}
		userSends("POST /orders", `{"symbol":"XRPUSDT","side":"BUY","spend":"45"}`)(r)
	})
}
