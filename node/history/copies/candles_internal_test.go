package copies

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/market"
)

// risingTrades returns the trades of the minutes [from, to) after firstDay: two in each, of one coin, whose price is their id.
func risingTrades(from, to int) (trades []*exchange.TradeEvent) {
	for i := int64(2 * from); i < int64(2*to); i++ {
		trades = append(trades, &exchange.TradeEvent{
			Symbol: "A", ID: 100 + i, Price: exchange.Units(100+i) * 1e8, Quantity: 1e8, TradeTime: firstDay + exchange.Micros(i)*30*exchange.Second,
		})
	}
	return trades
}

// rightCandles returns count candles of risingTrades, from the one with the index first.
func rightCandles(minutes, first, count int) (all []*exchange.Candle) {
	for i := first; i < first+count; i++ {
		trades := int64(2 * minutes)
		low, high := decimal.NewFromInt(100+int64(i)*trades), decimal.NewFromInt(99+int64(i+1)*trades)
		all = append(all, &exchange.Candle{
			Symbol: "A", Minutes: minutes, StartTime: firstDay + exchange.Minutes(i*minutes),
			Open: low, Low: low, High: high, Close: high, Volume: decimal.NewFromInt(trades), Trades: trades,
		})
	}
	return all
}

// falsify changes a candle's open, and adds trades to it.
func falsify(c *exchange.Candle, trades int64) {
	c.Open, c.Volume, c.Trades = c.Close, decimal.NewFromInt(c.Trades+trades), c.Trades+trades
}

func (n *rowsNode) wantCandles(want []*exchange.Candle) {
	n.t.Helper()
	got, err := n.db.Market.Candles(n.t.Context(), "A", want[0].Minutes, market.CandleRange{})
	if err != nil || len(got) != len(want) {
		n.t.Fatalf("%s has %d candles of %d minutes, %v; want %d", n.name, len(got), want[0].Minutes, err, len(want))
	}
	for i := range got {
		if fmt.Sprint(got[i]) != fmt.Sprint(*want[i]) {
			n.t.Fatalf("%s has the candle %v, want %v", n.name, got[i], *want[i])
		}
	}
}

func TestNodesCompleteEachOthersCandles(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *rowsNode) {
		early, late := rightCandles(15, 0, 3000), rightCandles(15, 2900, 1100)
		falsify(early[2999], -1)
		falsify(late[0], -1)
		a.write(market.Batch{Candles: early})
		b.write(market.Batch{Candles: late})
		for _, n := range []*rowsNode{a, b} {
			n.round(t.Context())
			n.wantCandles(rightCandles(15, 0, 4000))
		}
		b.wantNoReads()

		if _, err := b.db.Market.Prune(t.Context(), "A", market.PruneOptions{Before: early[1000].StartTime, Candles: true}); err != nil {
			t.Fatal(err)
		}
		b.round(t.Context())
		b.wantCandles(rightCandles(15, 1000, 3000))
		b.wantNoReads()
		b.wantGap(Want{Kind: Candles, Symbol: "A", Minutes: 15, From: early[500].StartTime}, "")
		b.wantCandles(rightCandles(15, 500, 3500))
	})
}

func TestWrongCandlesAreRebuiltAndNotCopiedBack(t *testing.T) {
	for _, trades := range []int64{-1, 1} {
		withTwoNodes(t, func(t *testing.T, a, b *rowsNode) {
			a.write(market.Batch{Trades: risingTrades(-1, 1441)})
			for _, minutes := range exchange.CandleMinutes {
				stored := rightCandles(minutes, 0, 1440/minutes)
				if falsify(stored[len(stored)/2], trades); minutes == 1 {
					stored = slices.Delete(stored, 5, 8)
				}
				a.write(market.Batch{Candles: stored})
				b.write(market.Batch{Candles: stored})
			}
			for range 2 { // the second round only copies
				a.round(t.Context())
				for _, minutes := range exchange.CandleMinutes {
					a.wantCandles(rightCandles(minutes, 0, 1440/minutes))
				}
				time.Sleep(6 * time.Minute)
			}
			a.wantNoReads()
		})
	}
}

func TestIncompleteOrImportedTradesChangeNoCandle(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, _ *rowsNode) {
		trades, stored := risingTrades(0, 61), rightCandles(5, 0, 12)
		trades[70].Quantity *= 2
		if err := a.db.Market.KeepTrades(t.Context(), "A", exchange.IDRun{First: 170, End: 171}); err != nil {
			t.Fatal(err)
		}
		falsify(stored[10], -1)
		// Candles lack their first trade, one in the middle, and their last one.
		a.write(market.Batch{Trades: slices.Concat(trades[1:25], trades[26:49], trades[50:]), Candles: stored})
		a.wantGap(Want{Kind: Candles}, "")
		a.wantCandles(rightCandles(5, 0, 12))
	})
}

func TestImportedCandlesStayOnTheirNode(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *rowsNode) {
		hours := rightCandles(60, 0, 50) // the last two were also collected
		falsify(hours[48], 5)
		a.write(market.Batch{Candles: append(hours, rightCandles(1, 48*60, 120)...)})
		file := market.ImportedDump{Name: "a.csv", Symbol: "A", Kind: market.KindCandles, Minutes: 60, FirstTime: firstDay}
		if err := a.db.Market.PutImported(t.Context(), file); err != nil {
			t.Fatal(err)
		}
		b.write(market.Batch{Candles: rightCandles(60, 48, 1)})
		b.round(t.Context())
		b.wantCandles(rightCandles(60, 48, 2))
	})
}

func TestCoverageOfALaggingCopyHasNoOverlap(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, b *rowsNode) {
		a.write(market.Batch{Candles: rightCandles(1, 0, 10)})
		b.write(market.Batch{Candles: rightCandles(1, 0, 7)})
		ranges, _, err := b.Coverage(t.Context(), "A")
		var got []string
		for _, r := range ranges {
			got = append(got, fmt.Sprint(r.FromUS.Time().UTC().Minute(), r.ToUS.Time().UTC().Minute(), r.Count, r.Nodes))
		}
		if want := []string{"0 6 7 [a b]", "7 9 3 [a]"}; err != nil || !slices.Equal(got, want) {
			t.Errorf("coverage %q, %v; want %q", got, err, want)
		}
	})
}

func TestCandlesAfterAPauseInCollectingAreBuiltForReaders(t *testing.T) {
	withTwoNodes(t, func(t *testing.T, a, _ *rowsNode) {
		a.write(market.Batch{Trades: risingTrades(0, 6), Candles: rightCandles(1, 0, 3)})
		k := newCandles(a.Copier)
		for i, want := range []int{3, 5} {
			if err := k.repair(t.Context(), periodOf(Want{Symbol: "A"}, 0), i == 1); err != nil {
				t.Fatal(err)
			}
			a.wantCandles(rightCandles(1, 0, want))
		}
	})
}
