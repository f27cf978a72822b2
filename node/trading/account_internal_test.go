package trading

import (
	"context"
	"testing"

	"hedgehog/exchange"
)

// delisting is an exchange that has delisted the symbol A, and has an open order of all others.
type delisting struct{ exchange.Client }

func (delisting) OpenOrders(_ context.Context, symbol string) ([]exchange.Order, error) {
	if symbol == "A" {
		return nil, exchange.ErrUnknownSymbol
	}
	return []exchange.Order{{Symbol: symbol, ClientID: "x"}}, nil
}

func TestADelistedSymbolStoppedTheComparisonOfAllOrders(t *testing.T) {
	a := newAccountCache(newNode(), new(Fees))
	a.node.Client = delisting{}
	orders, err := a.fetchOpenOrders(t.Context(), []string{"B", "A", "C"})
	if err != nil || len(orders["B"]) != 1 || len(orders["C"]) != 1 {
		t.Errorf("open orders %+v, %v; want those of B and C", orders, err)
	}
}
