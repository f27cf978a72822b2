package reports

import (
	"fmt"
	"log/slog"
	"math"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/registry"
	"hedgehog/storage/market"
)

// orderIDs has the ranges of the order ids that each type of client returns. They must include those of the real exchange, with a
// wide margin. The ids of a simulated exchange prove nothing.
var orderIDs = map[string][][2]int64{
	// Each symbol counts from 1. BTCUSDT has reached 11 digits.
	"*binance.Client": {{1, 1e14}},
	// The same, but ETHUSDT has ids such as 8389765519993908929, and the client adds 1<<62 to those of stops.
	"*binance.Futures": {{1, 1e14}, {1 << 62, math.MaxInt64}},
	// Ids such as 312269865356374016 grow with time.
	"*okx.Client":  {{1e17, math.MaxInt64}},
	"*okx.Futures": {{1e17, math.MaxInt64}},
}

// A tax export would leave out a real fill that counts as paper.
func TestOrdersOfNoExchangeCountAsPaper(t *testing.T) {
	for _, name := range registry.Names() {
		t.Run(name, func(t *testing.T) {
			e, err := registry.Find(name)
			if err != nil {
				t.Fatal(err)
			}
			if e.Paper {
				return // nodes make its ids
			}
			client, err := e.NewClient(e.Config, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			ranges := orderIDs[fmt.Sprintf("%T", client)]
			if len(ranges) == 0 {
				t.Fatalf("add the ids of %T to orderIDs", client)
			}
			for _, ids := range ranges {
				wantNoPaper(t, ids[0], ids[1])
			}
		})
	}
}

// wantNoPaper checks the ends of a range of ids, and the one that is nearest to the time of a fill.
func wantNoPaper(t *testing.T, lowest, highest int64) {
	t.Helper()
	for year := 2017; year <= 2100; year++ {
		at := exchange.MicrosOf(time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC))
		for _, id := range []int64{lowest, highest, min(max(int64(at), lowest), highest)} {
			if (accountFill{OrderFill: &market.OrderFill{Fill: exchange.Fill{OrderID: id, Time: at}}}).isPaper() {
				t.Fatalf("a fill of order %d in %d counts as paper: store the account with each fill instead", id, year)
			}
		}
	}
}
