package copies_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"hedgehog/cluster"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/history/copies"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
)

const perpetual = "XRPUSDT.P"

// FundingRates has a rate of 0.02 % every four hours, which it publishes five minutes late.
func (x *testExchange) FundingRates(ctx context.Context, _ string, from exchange.Micros) (rates []exchange.FundingRate, _ error) {
	x.requests.Add(1)
	const interval = 4 * exchange.Hour
	for at := (from + interval - 1) / interval * interval; at+5*exchange.Minute <= exchange.MicrosOf(time.Now()); at += interval {
		rates = append(rates, exchange.FundingRate{Time: at, Rate: decimal.New(2, -4)})
	}
	return rates, nil
}

func (n *testNode) ownPerpetual() {
	n.cluster.commit(replicated.Command{Seed: []string{perpetual}})
	n.cluster.commit(replicated.Command{Settings: &replicated.SettingsChange{Symbols: []string{perpetual}, Streaming: new(true)}})
	n.cluster.state.Assignments = map[string]cluster.Assignment{perpetual: {Node: n.name, Epoch: 1}}
}

// wantRates checks the node's rates, each as its hour of the day and its percentage.
func (n *testNode) wantRates(want string) {
	n.cluster.t.Helper()
	rates, err := n.db.Market.FundingRates(n.cluster.t.Context(), perpetual, 0, 0)
	n.cluster.check(err)
	var got []string
	for _, r := range rates {
		got = append(got, fmt.Sprintf("%d:%s", r.Time.Time().Hour(), r.Rate.Mul(decimal.New(100, 0))))
	}
	if fmt.Sprint(got) != want {
		n.cluster.t.Errorf("%s has the rates %v, want %s", n.name, got, want)
	}
}

func TestFundingRatesAreRecordedByTheOwnerAndCopied(t *testing.T) {
	withCluster(t, func(t *testing.T, c *testCluster, n1, n2, n3 *testNode) {
		n2.ownPerpetual()
		midnight := exchange.MicrosOf(time.Now())
		_, err := n3.db.Market.PutFundingRates(t.Context(), perpetual, []exchange.FundingRate{{Time: midnight, Rate: decimal.New(-7, -4)}})
		c.check(err)
		n3.dead = true
		c.background()
		n1.wantRates("[20:0.02]") // the rate of midnight is late
		c.wantRequests(1)

		time.Sleep(6 * time.Minute)
		c.background()
		n3.dead = false
		c.background()
		n1.wantRates("[20:0.02 0:0.02]")
		n3.wantRates("[20:0.02 0:-0.07]") // the user's import stays
		c.wantRequests(1)

		_, err = n1.db.Market.Prune(t.Context(), perpetual, market.PruneOptions{Before: midnight, Candles: true})
		c.check(err)
		time.Sleep(4 * time.Hour)
		c.background()
		n1.wantRates("[0:0.02 4:0.02]")
		_, err = n1.Fetch(t.Context(), copies.Want{Kind: copies.Funding, Symbol: perpetual})
		c.check(err)
		n1.wantRates("[20:0.02 0:0.02 4:0.02]")
		c.wantRequests(1)
	})
}
