package history_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"hedgehog/data/history"
	"hedgehog/exchange"
)

// market is an exchange that has the trades with ids from first to last, one per second after
// start, except for those for which missing returns true.
type market struct {
	start       exchange.Micros
	first, last int64
	missing     func(id int64) bool

	mu    sync.Mutex
	pages []page // requested pages
	err   error  // returned instead of the next page
}

type page struct {
	from  int64
	limit int
	at    time.Time
}

func (m *market) trade(id int64) exchange.TradeEvent {
	return exchange.TradeEvent{
		Symbol: "XRPETH", ID: id, TradeTime: m.start + exchange.Micros(id)*1_000_000,
		Price: exchange.Units(100+id%7) * 1e5, Quantity: exchange.Units(1+id%3) * 1e8, BuyerIsMaker: id%2 == 0,
	}
}

func (m *market) TradesFrom(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pages = append(m.pages, page{fromID, limit, time.Now()})
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if m.err != nil {
		return nil, m.err
	}
	if symbol != "XRPETH" || limit < 1 || limit > exchange.TradePageSize {
		return nil, fmt.Errorf("requested %d of %s", limit, symbol)
	}
	if fromID == 0 {
		fromID = m.last - int64(limit) + 1
	}
	var trades []exchange.TradeEvent
	for id := max(m.first, fromID, 1); id <= m.last && len(trades) < limit; id++ {
		if m.missing == nil || !m.missing(id) {
			trades = append(trades, m.trade(id))
		}
	}
	return trades, nil
}

// pageCount returns the number of requested pages.
func (m *market) pageCount() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.pages)
}

// memoryStore is a TradeStore in memory.
type memoryStore struct {
	mu     sync.Mutex
	trades map[int64]exchange.Trade
	kept   []exchange.IDRun
	puts   int
	put    func(puts int) // called after each PutTrades
}

func newMemoryStore() *memoryStore { return &memoryStore{trades: make(map[int64]exchange.Trade)} }

func (s *memoryStore) KeepTrades(_ context.Context, _ string, ids exchange.IDRun) error {
	s.kept = append(s.kept, ids)
	return nil
}

// keep stores the trades of m with the given ids.
func (s *memoryStore) keep(t testing.TB, m *market, ids ...history.Gap) {
	t.Helper()
	for _, run := range ids {
		for id := run.First; id <= run.Last; id++ {
			e := m.trade(id)
			s.trades[id] = e.Trade()
		}
	}
}

func (s *memoryStore) sorted() []exchange.Trade {
	trades := make([]exchange.Trade, 0, len(s.trades))
	for _, trade := range s.trades {
		trades = append(trades, trade)
	}
	slices.SortFunc(trades, func(a, b exchange.Trade) int { return int(a.ID - b.ID) })
	return trades
}

func (s *memoryStore) Around(_ context.Context, _ string, at exchange.Micros) (before, after int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, trade := range s.sorted() {
		if trade.Time >= at {
			return before, trade.ID, nil
		}
		before = trade.ID
	}
	return before, 0, nil
}

func (s *memoryStore) Gaps(_ context.Context, _ string, first, last int64, limit int) ([]history.Gap, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.gaps(first, last, limit), nil
}

func (s *memoryStore) gaps(first, last int64, limit int) []history.Gap {
	var gaps []history.Gap
	for id := first; id <= last; id++ {
		if _, there := s.trades[id]; there {
			continue
		}
		if n := len(gaps); n > 0 && gaps[n-1].Last == id-1 {
			gaps[n-1].Last = id
		} else if n == limit {
			break
		} else {
			gaps = append(gaps, history.Gap{First: id, Last: id})
		}
	}
	return gaps
}

func (s *memoryStore) PutTrades(ctx context.Context, _ string, trades []exchange.Trade) (written int64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if ctx.Err() != nil {
		return 0, context.Cause(ctx)
	}
	for _, trade := range trades {
		stored, there := s.trades[trade.ID]
		if there && stored != trade {
			return 0, errContradiction
		}
		if !there {
			s.trades[trade.ID] = trade
			written++
		}
	}
	s.puts++
	if s.put != nil {
		s.put(s.puts)
	}
	return written, nil
}
