package app

import (
	"context"
	"sync"

	"github.com/shopspring/decimal"

	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// maxCommissionReads is the number of positions that one request reads for their commissions. It is more than a book keeps,
// so that a sum which has to begin again is not missing in between.
const maxCommissionReads = 15_000

// positionSource is the part of replicated.DB that has the positions of a book.
type positionSource interface {
	PositionsFrom(ctx context.Context, symbol, book string, numbers []int64, from int64, limit int) ([]*strategy.Position, error)
}

// commissions adds up the commissions of the stored positions of each book. The cluster stores no such sum, so it keeps
// that of the positions which cannot change any more. Its zero value is ready for use.
type commissions struct {
	mu    sync.Mutex
	books map[bookKey]commissionSum // guarded by mu
}

type bookKey struct{ symbol, book string }

// commissionSum covers the positions of a book with numbers below next.
type commissionSum struct {
	next      int64
	settled   decimal.Decimal // commissions of those that cannot change any more
	unsettled []int64         // numbers of the others
	deleted   int             // replicated.Earnings.Deleted
}

// of returns the commissions of each book. It reads up to limit positions that it has not read before. An element is nil if
// these were too few; the next call continues there.
func (c *commissions) of(ctx context.Context, db positionSource, books []replicated.Statement, limit int) ([]*decimal.Decimal, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.books == nil {
		c.books = make(map[bookKey]commissionSum)
	}
	paid := make([]*decimal.Decimal, len(books))
	for i := 0; i < len(books) && limit > 0; i++ {
		key := bookKey{books[i].Symbol, books[i].Book}
		sum := c.books[key]
		if sum.deleted != books[i].Deleted { // a node that starts later could not count the deleted ones
			sum = commissionSum{deleted: books[i].Deleted}
		}
		most := limit + len(sum.unsettled)
		positions, err := db.PositionsFrom(ctx, key.symbol, key.book, sum.unsettled, sum.next, most)
		if err != nil {
			return nil, err
		}
		limit = most - len(positions)
		if total := sum.add(positions); limit > 0 {
			paid[i] = &total
		}
		c.books[key] = sum
	}
	return paid, nil
}

// add takes the positions that were unsettled, and new ones. It returns the commissions of all that the sum covers.
func (s *commissionSum) add(positions []*strategy.Position) decimal.Decimal {
	var open decimal.Decimal
	s.unsettled = nil
	for _, p := range positions {
		s.next = max(s.next, p.Number+1)
		if replicated.Settled(p) {
			s.settled = s.settled.Add(p.Commission())
		} else {
			open, s.unsettled = open.Add(p.Commission()), append(s.unsettled, p.Number)
		}
	}
	return s.settled.Add(open)
}
