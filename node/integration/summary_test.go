package integration_test

import (
	"regexp"
	"testing"
	"time"

	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/alerts"
	"hedgehog/node/alerts/telegramtest"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

func TestDailySummaryAfterTheLeaderHasFailed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const token = "1:token"
		telegram, due := telegramtest.New(token), time.Now().UTC().Add(2*time.Minute)
		s := startSite(t, 3, "lan", func(_ *site, c *node.Config) {
			c.Alerts.Node, c.Alerts.TelegramToken, c.Alerts.TelegramChats, c.Alerts.Kinds = c.Name, token, []int64{1}, []string{"stop-loss"}
			c.Alerts.TelegramURL, c.Alerts.Transport = "https://telegram.invalid", handlerTransport{telegram}
			c.Alerts.Summary, c.Alerts.Location = new(alerts.Clock(due.Hour()*60+due.Minute())), time.UTC
		})
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		s.exchange.walkWith(t, sim.DefaultWalk(threeSymbols))
		ctx, leader := t.Context(), s.leader()
		n, trading := s.nodes[leader], []byte(`{"strategy":"dca","budget":"1000","params":{"profit_target":"0.2","safety_orders":"1","deviation":"0.15"}}`)
		must(n.Start(ctx, api.StartRequest{Symbols: threeSymbols[:1], Trading: trading}))
		must(n.StartBasket(ctx, "pairs", api.BasketChange{Symbols: threeSymbols[1:], Trading: trading}))
		must(n.StartBasket(ctx, "gone", api.BasketChange{Symbols: threeSymbols[1:], Trading: trading}))
		for _, level := range []strategy.HaltLevel{strategy.HaltBuying, strategy.NotHalted} {
			time.Sleep(25 * time.Second)
			must(n.Halt(ctx, api.Halt{Level: level}))
		}
		must(n.StopBasketNow(ctx, "gone", api.BasketStop{Sell: true}))
		time.Sleep(10 * time.Second)
		must(nil, n.RemoveBasket(ctx, "gone"))
		s.inject(fault{kind: powerLost, node: leader})
		defer s.heal()
		time.Sleep(time.Until(due) + 20*time.Second)
		if len(telegram.Sent) != 1 {
			t.Fatalf("%d messages, want the summary", len(telegram.Sent))
		}
		text := (<-telegram.Sent).Text
		t.Log(text)
		for _, want := range []string{`Problem: halted \(from`, "Problem: node down .*" + leader, "Best position: ", "Worst position: ",
			"basket pairs: .* USDT", "basket gone: .* USDT, 2 closed", threeSymbols[0] + "/dca: .* USDT"} {
			if found := regexp.MustCompile("\n"+want).FindAllString(text, -1); len(found) != 1 {
				t.Errorf("%d lines match %s, want one", len(found), want)
			}
		}
	})
}
