package app

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// storedBook has the positions of one book, and counts those that are read.
type storedBook struct {
	positions []*strategy.Position
	read      int
}

func (b *storedBook) PositionsFrom(_ context.Context, _, _ string, numbers []int64, from int64, limit int) (found []*strategy.Position, _ error) {
	for _, p := range b.positions {
		if len(found) < limit && (p.Number >= from || slices.Contains(numbers, p.Number)) {
			found = append(found, p)
		}
	}
	b.read += len(found)
	return found, nil
}

// paying returns a position that has paid a commission for its purchase.
func paying(number, commission int64, end exchange.Micros) *strategy.Position {
	ten := decimal.New(10, 0)
	return &strategy.Position{Number: number, End: end, Bought: ten, Held: ten, Cost: decimal.New(10+commission, 0), Orders: []strategy.Order{
		{State: strategy.Closed, Order: exchange.Order{Side: exchange.Buy, ExecutedQuantity: ten, QuoteQuantity: ten}},
	}}
}

func TestCommissionsAreReadInPortionsAndOnlyOnce(t *testing.T) {
	book := &storedBook{positions: []*strategy.Position{paying(0, 1, 0)}}
	for number := range int64(6) {
		book.positions = append(book.positions, paying(1+number, 1, 1))
	}
	var c commissions
	want := func(when string, deleted int, paid string, read int) {
		t.Helper()
		book.read = 0
		got, err := c.of(t.Context(), book, []replicated.Statement{{Earnings: replicated.Earnings{Deleted: deleted}}}, 4)
		if err != nil || fmt.Sprint(got[0]) != paid || book.read != read {
			t.Fatalf("%s: %v after %d positions, %v; want %s after %d", when, got, book.read, err, paid, read)
		}
	}
	want("first", 0, "<nil>", 4)
	want("second", 0, "7", 4)
	want("without a change", 0, "7", 1)
	book.positions[0] = paying(0, 3, 1)
	want("after the open one has ended", 0, "9", 1)
	want("later", 0, "9", 0)
	book.positions = book.positions[5:]
	want("after a deletion", 5, "2", 2)
}
