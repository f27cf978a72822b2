package trading

import (
	"context"
	"path/filepath"
	"testing"

	"hedgehog/cluster"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// richExchange has an account with balances.
type richExchange struct {
	exchange.Client
	free map[string]int64
}

func (x richExchange) Account(context.Context) (a exchange.Account, err error) {
	for asset, free := range x.free {
		a.Balances = append(a.Balances, exchange.Balance{Asset: asset, Free: decimal.NewFromInt(free)})
	}
	return a, nil
}

func TestCoinsOfOneBookAreNoFreeMoneyForAnother(t *testing.T) {
	db, err := storage.Open(t.Context(), filepath.Join(t.TempDir(), "test.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.Market.PutRules(t.Context(), []exchange.Symbol{
		{Name: "BTCUSDT", BaseAsset: "BTC", QuoteAsset: "USDT"}, {Name: "ETHBTC", BaseAsset: "ETH", QuoteAsset: "BTC"},
		{Name: "XRPETH", BaseAsset: "XRP", QuoteAsset: "ETH"}, {Name: "XRPUSDT", BaseAsset: "XRP", QuoteAsset: "USDT"},
	}); err != nil {
		t.Fatal(err)
	}
	holds := func(symbol, asset string, quantity int64) replicated.Command {
		totals := strategy.Totals{Asset: asset, Held: decimal.NewFromInt(quantity)}
		return replicated.Command{Step: &replicated.StepChange{Node: "n1", Step: strategy.Step{
			BookState: strategy.BookState{Symbol: symbol, Book: "naive", Epoch: 1, Revision: 1, Totals: totals},
		}}}
	}
	for i, c := range []replicated.Command{
		{Assign: []replicated.Assignment{{Symbol: "BTCUSDT", Node: "n1", Incarnation: 1, Epoch: 1, Since: 1}, {Symbol: "ETHBTC", Node: "n1", Incarnation: 1, Epoch: 1, Since: 1}}},
		{Assign: []replicated.Assignment{{Symbol: "XRPUSDT", Node: "n1", Incarnation: 1, Epoch: 1, Since: 1}}},
		holds("XRPUSDT", "USDT", 7), holds("BTCUSDT", "USDT", 2), holds("ETHBTC", "BTC", 1),
	} {
		data, err := c.Encode()
		if err != nil {
			t.Fatal(err)
		}
		results, err := db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{{Index: uint64(i + 1), Term: 1, Data: data}})
		if err != nil || results[0].Err != nil {
			t.Fatal(err, results)
		}
	}
	r := &Risk{node: newNode()}
	r.node.DB = db
	for _, tt := range []struct{ owned, free int64 }{{5, 3}, {2, 0}, {1, 0}} { // 1: the account has less than the book holds
		r.node.Client = richExchange{free: map[string]int64{"BTC": tt.owned, "USDT": 100, "ETH": 4, "XRP": 7}}
		balances, held, err := r.balances(t.Context())
		if len(held) != 2 || !held["BTC"].Equal(decimal.NewFromInt(2)) || !held["ETH"].Equal(decimal.NewFromInt(1)) {
			t.Errorf("books hold %v of the quote assets, want 2 BTC and 1 ETH", held)
		}
		if len(balances) != 3 || !balances["ETH"].Equal(decimal.NewFromInt(3)) {
			t.Errorf("balances %v, want also the 3 ETH that nothing was bought with yet", balances)
		}
		if err != nil || !balances["BTC"].Equal(decimal.NewFromInt(tt.free)) || !balances["USDT"].Equal(decimal.NewFromInt(100)) {
			t.Errorf("%d BTC, of which a book holds 2: balances %v, %v; want %d BTC and 100 USDT", tt.owned, balances, err, tt.free)
		}
	}
}

// The leader may have no API key. Nobody reported the balances then.
func TestAccountIsReadByANodeThatTrades(t *testing.T) {
	for _, tt := range []struct {
		assignments map[string]cluster.Assignment
		want        string
	}{
		{map[string]cluster.Assignment{"B": {Node: "n2"}, "C": {Node: "n3"}, "A": {}}, "n2"},
		{map[string]cluster.Assignment{"A": {}}, "n1"},
		{nil, "n1"},
	} {
		if got := accountReader(&cluster.State{Assignments: tt.assignments}, "n1"); got != tt.want {
			t.Errorf("%s reads the account with the leader n1 and the owners %v, want %s", got, tt.assignments, tt.want)
		}
	}
}
