package unclaimed

import (
	"context"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// restoredCluster is in its second generation, and accepts every change.
type restoredCluster struct{}

func (restoredCluster) Cluster() (string, int64) { return "cluster", 2 }
func (restoredCluster) Changed() <-chan struct{} { return nil }
func (restoredCluster) Change(context.Context, replicated.Command) (replicated.Result, error) {
	return replicated.Result{}, nil
}

// tenCoins is an account with 10 XRP and no orders. It records whose order history is read.
type tenCoins struct {
	exchange.Client
	searched []string
}

func (*tenCoins) Account(context.Context) (exchange.Account, error) {
	return exchange.Account{Balances: []exchange.Balance{{Asset: "XRP", Free: decimal.New(10, 0)}}}, nil
}
func (*tenCoins) OpenOrders(context.Context, string) ([]exchange.Order, error) { return nil, nil }
func (a *tenCoins) AllOrders(_ context.Context, symbol string, _ int64, _ int) ([]exchange.Order, error) {
	a.searched = append(a.searched, symbol)
	return nil, nil
}

func TestContractsDoNotExplainCoins(t *testing.T) {
	const perpetual = "XRPUSDT.P"
	symbols := []exchange.Symbol{{Name: "XRPUSDT", BaseAsset: "XRP", QuoteAsset: "USDT"}, {Name: perpetual, BaseAsset: "XRP", QuoteAsset: "USDT"}}
	db, assign := storagetest.New(t), storagetest.Assign("n1", 1, 1, "")
	assign.Assign[0].Symbol = perpetual
	var step replicated.StepChange
	step.Node, step.Symbol, step.Book, step.Epoch, step.Revision = "n1", perpetual, "trend", 1, 1
	step.Totals = strategy.Totals{Asset: "USDT", Held: decimal.New(10, 0)}
	book := replicated.SettingsChange{Symbols: []string{perpetual}, Book: "trend", Trading: []byte(`{}`)}
	for _, c := range []replicated.Command{{Seed: []string{perpetual}}, assign, {Settings: &book}, {Step: &step}} {
		if err := storagetest.Apply(t, db, c).Err; err != nil {
			t.Fatal(err)
		}
	}
	if err := db.Market.PutRules(t.Context(), symbols); err != nil {
		t.Fatal(err)
	}

	client := new(tenCoins)
	s := New(Config{Symbols: func() ([]exchange.Symbol, error) { return symbols, nil }}, db, client, restoredCluster{}, nil)
	if a, err := s.readAccount(t.Context()); err != nil || len(a.held)+len(a.confirmed) > 0 {
		t.Errorf("account %+v, %v; want no coins in the books", a, err)
	}
	if err := s.round(t.Context(), replicated.Unclaimed{}, false); err != nil || !slices.Equal(client.searched, []string{"XRPUSDT"}) {
		t.Errorf("searched %q, %v; want only the spot market", client.searched, err)
	}
}
