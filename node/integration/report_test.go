package integration_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
)

func TestEveryNodeGivesTheSameReport(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		time.Sleep(50 * time.Second) // so that the nodes need not run long until a minute ends
		m := newExchange(t)
		c := startCluster(t, m, "n1", "n2")
		c.any().mustChange(t, "XRPUSDT", allPartsWith(`"params":{"chunks":"1"}`))
		c.buy()
		tradeAt := func(price string) (p api.Profit) {
			m.trade(t, nextTradeID(m), price)
			for _, n := range c.nodes {
				p = waitForProfit(t, n, "holdings at "+price, func(p api.Profit) bool {
					return p.Held.Sign() > 0 && p.BuyOrders == 0 && p.LastPrice != nil && p.LastPrice.String() == price
				})
			}
			return p
		}
		before := tradeAt("0.48")
		boundary := time.Now().Truncate(time.Minute).Add(time.Minute)
		time.Sleep(time.Until(boundary) + time.Second)
		now := tradeAt("0.47")

		for q, want := range map[api.ReportQuery]api.Profit{{ToUS: exchange.MicrosOf(boundary)}: before, {By: "week"}: now} {
			answers := make(map[string]bool)
			for name, n := range c.nodes {
				r, err := n.ProfitReport(t.Context(), q)
				if err != nil || len(r.Whole.Books) != 1 || len(r.Warnings) > 0 {
					t.Fatalf("%s, %+v: %+v, %v", name, q, r, err)
				}
				got := r.Whole.Books[0]
				if !got.Profit.Equal(want.Realized.Add(*want.Unrealized)) || !got.FeesPaid.Equal(*want.FeesPaid) || got.BuyAndHold.Sign() >= 0 {
					t.Errorf("%s, %+v: %+v, want the profit that was shown at the time: %+v", name, q, got, want)
				}
				text, _ := json.Marshal(got)
				answers[string(text)] = true
			}
			if len(answers) != 1 {
				t.Errorf("%+v: the nodes disagree: %v", q, answers)
			}
		}
		for name, n := range c.nodes {
			var file strings.Builder
			notes, err := n.Export(t.Context(), api.ExportQuery{Kind: "fills", Format: "cointracking"}, &file)
			if err != nil || len(notes.Warnings) != 1 || strings.Count(file.String(), ",simulated,naive,PLAY MONEY: ") != 1 {
				t.Errorf("%s: tax export %q, %+v, %v; want the purchase, with a warning", name, &file, notes, err)
			}
		}
		if _, err := c.any().ProfitReport(t.Context(), api.ReportQuery{By: "hour"}); statusOf(t, err) != http.StatusBadRequest {
			t.Errorf("by hour: %v", err)
		}
	})
}
