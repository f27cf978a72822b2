package parts

import (
	"context"
	"errors"
	"testing"

	"hedgehog/data/streamer"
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

// priorities is an exchange that fails to list orders. The error reports whether the request had low priority.
type priorities struct{ exchange.Client }

var errLowPriority = errors.New("low priority")

func (priorities) AllOrders(ctx context.Context, _ string, _ int64, _ int) ([]exchange.Order, error) {
	if exchange.LowPriority(ctx) {
		return nil, errLowPriority
	}
	return nil, errors.New("high priority")
}

func TestPastOrdersOfNewSymbolsUsedTheReserveForOrders(t *testing.T) {
	r, _ := newStoringRunner(t)
	r.orders = streamer.NewOrders(priorities{}, store{db: r.db}, nil, nil, nil)
	if err := r.ordersPart("A", 1).run(t.Context()); !errors.Is(err, errLowPriority) {
		t.Errorf("the part ends with %v, want %v", err, errLowPriority)
	}
}

func TestADelistedSymbolStoppedTheComparisonOfAllOrders(t *testing.T) {
	r := newRunner()
	r.client = delisting{}
	orders, err := r.fetchOpenOrders(t.Context(), []string{"B", "A", "C"})
	if err != nil || len(orders["B"]) != 1 || len(orders["C"]) != 1 {
		t.Errorf("open orders %+v, %v; want those of B and C", orders, err)
	}
}
