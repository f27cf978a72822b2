package parts

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/data/streamer"
	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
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

// withOrderOfA returns a database with an order of the symbol A.
func withOrderOfA(t *testing.T) *storage.DB {
	db := storagetest.New(t)
	o := exchange.Order{Symbol: "A", ID: 1, ClientID: "a", ListID: exchange.NoList,
		Side: exchange.Buy, Type: exchange.Limit, Status: exchange.New, Time: 1}
	storagetest.Write(t, db, market.Batch{Orders: []*exchange.OrderUpdate{{Order: o}}})
	return db
}

func TestPastOrdersOfNewSymbolsUsedTheReserveForOrders(t *testing.T) {
	r := newRunner()
	r.db = withOrderOfA(t)
	r.orders = streamer.NewOrders(priorities{}, store{db: r.db}, nil, nil, nil)
	if err := r.ordersPart("A", 1).run(t.Context()); !errors.Is(err, errLowPriority) {
		t.Errorf("the part ends with %v, want %v", err, errLowPriority)
	}
}

// listings is an exchange without orders. It notes when they are listed.
type listings struct {
	exchange.Client
	times chan time.Time
}

func (l listings) AllOrders(context.Context, string, int64, int) ([]exchange.Order, error) {
	l.times <- time.Now()
	return nil, nil
}

func (listings) OpenOrders(context.Context, string) ([]exchange.Order, error) { return nil, nil }

func TestPastOrdersAreReadAgainAfterTheLagOfTheExchange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, l := newRunner(), listings{times: make(chan time.Time)}
		r.db = withOrderOfA(t)
		r.orders = streamer.NewOrders(l, store{db: r.db}, nil, nil, nil)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- r.ordersPart("A", 1).run(ctx) }()
		first := <-l.times
		synctest.Wait()
		if r.view("A").completeIn.Load() != 0 {
			t.Error("the orders count as complete after the first answer")
		}
		if after := (<-l.times).Sub(first); after < databaseLag {
			t.Errorf("they are read again after %v, want %v", after, databaseLag)
		}
		synctest.Wait()
		if r.view("A").completeIn.Load() != 1 {
			t.Error("the orders do not count as complete after the second answer")
		}
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}

func TestPastOrdersOfANewSymbolAreReadOnceAfterTheLag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, l := newRunner(), listings{times: make(chan time.Time, 2)}
		r.db = storagetest.New(t)
		r.orders = streamer.NewOrders(l, store{db: r.db}, nil, nil, nil)
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		began := time.Now()
		if err := r.ordersPart("A", 1).run(ctx); !errors.Is(err, context.DeadlineExceeded) || len(l.times) != 1 {
			t.Fatalf("%d reads, %v; want one", len(l.times), err)
		}
		if after := (<-l.times).Sub(began); after != databaseLag {
			t.Errorf("they are read after %v, want %v", after, databaseLag)
		}
	})
}
