package integration_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
)

// bidsAfterALoss runs dca with a budget of 1000 until its stop has lost about 240. It returns the buy orders of the next position.
func bidsAfterALoss(t *testing.T, money int64, paper bool) (bids []string, sum decimal.Decimal) {
	aloneInVirtualTime(t, func(t *testing.T) {
		wallet := map[string]decimal.Decimal{"USDT": decimal.New(money, 0)}
		config := sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT", "SOLUSDT"))
		config.Balances = wallet
		b := &balancesTest{testExchange: serveExchange(t, config), t: t, symbols: []string{"XRPUSDT"}}
		b.trade(1, 1e8)
		n := startNodeIn(t, environment(t), func(c *node.Config) {
			c.Exchange = b.url
			if paper {
				at := binance.At(b.url)
				c.Exchange, c.Wallet = "paper", wallet
				c.RESTURL, c.StreamURL = at.RESTURL, at.StreamURL
			}
		})
		n.mustChange(t, "XRPUSDT", allPartsWith(`"strategy":"dca","budget":"1000","stop_loss":"0.2","pause":"3s"`))
		b.trade(20, 1e8)
		b.trade(90, 0.7e8)
		time.Sleep(10 * time.Second) // until the orders are stored
		for _, o := range orFail(n.Orders(t.Context(), "XRPUSDT", true, 100))(t) {
			if o.Side == exchange.Buy {
				bids, sum = append(bids, fmt.Sprint(o.Price, " × ", o.OriginalQuantity)), sum.Add(o.Price.Mul(o.OriginalQuantity))
			}
		}
	})
	slices.Sort(bids)
	return bids, sum
}

func TestPaperTradingAndAnAccountBuyForWhatALossHasLeft(t *testing.T) {
	for _, money := range []int64{1000, 1100} {
		played, _ := bidsAfterALoss(t, money, true)
		traded, sum := bidsAfterALoss(t, money, false)
		// The loss leaves 750 of the budget in any account, and the first purchase of the next position has cost 53.
		if left := int64(750 - 53); !slices.Equal(played, traded) || sum.IntPart() > left || sum.IntPart() < left-2 {
			t.Errorf("with %d USDT, paper trading bids %q, and an account %q for %s; want the same for about %d", money, played, traded, sum, left)
		}
	}
}
