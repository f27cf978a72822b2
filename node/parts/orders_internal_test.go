package parts

import (
	"context"
	"errors"
	"testing"

	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/storage/storagetest"
)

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
	r := newRunner()
	r.db = storagetest.New(t)
	r.orders = streamer.NewOrders(priorities{}, store{db: r.db}, nil, nil, nil)
	if err := r.ordersPart("A", 1).run(t.Context()); !errors.Is(err, errLowPriority) {
		t.Errorf("the part ends with %v, want %v", err, errLowPriority)
	}
}
