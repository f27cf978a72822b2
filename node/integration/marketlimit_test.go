package integration_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/api"
)

func TestStartWarnsIfAPositionCanExceedTheLimitOfMarketOrders(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ protocol, symbol, limit string }{{"binance", "XRPUSDT", "about 1000 USDT"}, {"okx", "XRP-USDT", "about 980 USDT"}} {
		t.Run(tt.protocol, func(t *testing.T) {
			m := newExchange(t)
			m.changeRules(t, func(s *exchange.Symbol) {
				exchangetest.WidenBand(s)
				s.Filters.MarketMaxQuantity, s.Filters.MarketMaxNotional = decimal.New(2000, 0), decimal.New(1000, 0)
			})
			m.trade(t, 1, "0.5")
			address := m.url
			if tt.protocol == "okx" {
				okx, err := okxserver.New(okxserver.DefaultConfig(), m.engine, discardLog())
				if err != nil {
					t.Fatal(err)
				}
				web := httptest.NewServer(okx.Handler(http.NotFoundHandler()))
				t.Cleanup(func() {
					okx.Close()
					web.Close()
				})
				address = "okx+" + web.URL
			}
			n := startNode(t, func(c *node.Config) { c.Exchange = address })
			for _, step := range []struct{ change, want string }{
				{`{"status":"on","budget":"900"}`, ""},
				{`{"budget":"1500"}`, "sells a larger position in parts"},
				{`{"stop_loss":"0.05"}`, "the node watches its stop and sells in parts"},
			} {
				s, err := n.Change(t.Context(), tt.symbol, api.Change{Book: "naive", Trading: json.RawMessage(step.change)})
				if err != nil {
					t.Fatal(err)
				}
				got := strings.Join(s.Warnings, "\n")
				if step.want == "" && got != "" || step.want != "" && (!strings.Contains(got, step.want) || !strings.Contains(got, tt.limit)) {
					t.Errorf("%s: warnings %q, want %q", step.change, got, step.want)
				}
			}
			n.mustAddScript(t, scriptOf("own", "return sell(stop = 0.1)"))
			s, err := n.Change(t.Context(), tt.symbol, api.Change{Book: "own", Trading: json.RawMessage(`{"status":"on","budget":"1500"}`)})
			if err != nil || len(s.Warnings) != 2 || !strings.Contains(s.Warnings[1], "the node watches its stop") {
				t.Errorf("a script with a stop of its own: warnings %q, %v", s.Warnings, err)
			}
		})
	}
}
