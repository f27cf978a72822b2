package binanceserver_test

import (
	"net/http"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim/binanceserver"
)

func TestKeyRightsAreReported(t *testing.T) {
	f := open(t, options{config: func(c *binanceserver.Config) {
		c.KeyRights = exchange.KeyRights{Read: true, Withdraw: true, Created: exchange.MicrosOf(noon), TradeUntil: exchange.MicrosOf(noon.Add(time.Hour))}
	}})
	got := f.signed(t, "GET", "/sapi/v1/account/apiRestrictions", "")
	sameJSON(t, got.body, `{"ipRestrict":false,"enableInternalTransfer":false,"permitsUniversalTransfer":false,
		"enableVanillaOptions":false,"enableFutures":false,"enableMargin":false,"createTime":1748779200000,"enableReading":true,"enableWithdrawals":true,
		"enableSpotAndMarginTrading":false,"tradingAuthorityExpirationTime":1748782800000}`)
}

func TestKeysNeedRights(t *testing.T) {
	for _, c := range []struct {
		name           string
		rights         exchange.KeyRights
		rejected       bool
		account, order int // HTTP status
	}{
		{"all rights", exchange.KeyRights{Read: true, Trade: true}, false, 200, 200},
		{"without trading", exchange.KeyRights{Read: true}, false, 200, 401},
		{"without any", exchange.KeyRights{}, false, 401, 401},
		{"rejected", exchange.KeyRights{Read: true, Trade: true}, true, 401, 401},
	} {
		f := open(t, options{config: func(cfg *binanceserver.Config) { cfg.KeyRights = c.rights }})
		f.server.ChangeFaults(func(faults *binanceserver.Faults) { faults.KeysRejected = c.rejected })
		for _, request := range []struct {
			method, path, query string
			want                int
		}{
			{"GET", "/api/v3/account", "", c.account},
			{"POST", "/api/v3/order", goodOrder, c.order},
			{"POST", "/api/v3/order/test", goodOrder, c.order},
		} {
			got := f.signed(t, request.method, request.path, request.query)
			if got.status != request.want {
				t.Errorf("%s: %s %s: status %d: %s", c.name, request.method, request.path, got.status, got.body)
			}
			if got.status != http.StatusOK {
				sameJSON(t, got.body, `{"code":-2015,"msg":"Invalid API-key, IP, or permissions for action."}`)
			}
		}
	}
}
