package binanceserver

import (
	"iter"
	"slices"

	"hedgehog/exchange"
)

// historyPage is the number of trades read from the Engine at once. It is small so that the Engine is
// not locked for long.
const historyPage = 1000

// allTrades is the parameter after of history that yields all trades.
const allTrades = -1

// history yields the trades of symbol with ids above after that the Engine keeps, oldest first. On an
// error it stops and sets *failed.
func (s *Server) history(symbol string, after int64, failed *error) iter.Seq[exchange.TradeEvent] {
	return func(yield func(exchange.TradeEvent) bool) {
		from := after + 1
		if from <= 0 {
			from = -1 // 0 would return the newest trades
		}
		for {
			trades, err := s.engine.Trades(symbol, from, historyPage)
			if err != nil {
				*failed = err
				return
			}
			for _, t := range trades {
				if !yield(t) {
					return
				}
			}
			if len(trades) < historyPage {
				return
			}
			from = trades[len(trades)-1].ID + 1
		}
	}
}

// groupTrades groups consecutive trades. begin starts a group with a trade. join adds a trade to the
// current group, or returns false if the trade starts a new one.
func groupTrades[T any](trades iter.Seq[exchange.TradeEvent], begin func(exchange.TradeEvent) T, join func(*T, exchange.TradeEvent) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		var group T
		open := false
		for t := range trades {
			if open && join(&group, t) {
				continue
			}
			if open && !yield(group) {
				return
			}
			group, open = begin(t), true
		}
		if open {
			yield(group)
		}
	}
}

// selectItems returns up to limit of the items for which fits returns true: the first, or the last if
// newest is true.
func selectItems[T any](items iter.Seq[T], fits func(T) bool, limit int, newest bool) []T {
	found := []T{}
	for item := range items {
		if !fits(item) {
			continue
		}
		if len(found) == limit && !newest {
			break
		}
		found = append(found, item)
		if newest && len(found) >= 2*limit {
			found = slices.Delete(found, 0, len(found)-limit)
		}
	}
	return found[max(0, len(found)-limit):]
}

// aggregate is a group of consecutive trades with the same price, time and maker side.
type aggregate struct {
	exchange.TradeEvent // the first trade
	total               exchange.Volume
	last                int64 // id of the last trade
}

func beginAggregate(t exchange.TradeEvent) aggregate {
	a := aggregate{TradeEvent: t, last: t.ID}
	a.total.Add(t.Quantity)
	return a
}

func joinAggregate(a *aggregate, t exchange.TradeEvent) bool {
	if t.TradeTime != a.TradeTime || t.BuyerIsMaker != a.BuyerIsMaker || t.Price != a.Price {
		return false
	}
	a.total.Add(t.Quantity)
	a.last = t.ID
	return true
}

type aggregateJSON struct {
	ID           int64 `json:"a"`
	Price        fixed `json:"p"`
	Quantity     fixed `json:"q"`
	First        int64 `json:"f"`
	Last         int64 `json:"l"`
	Time         int64 `json:"T"`
	IsBuyerMaker bool  `json:"m"`
	IsBestMatch  bool  `json:"M"`
}

func (a aggregate) json(unit timeUnit) aggregateJSON {
	return aggregateJSON{
		ID: a.ID, Price: fixed{a.Price.Decimal()}, Quantity: fixed{a.total.Decimal()}, First: a.ID, Last: a.last,
		Time: unit.of(a.TradeTime), IsBuyerMaker: a.BuyerIsMaker, IsBestMatch: true,
	}
}

func (s *Server) aggTrades(r *request) (any, error) {
	symbol, fromID, limit := r.symbol(s), r.integer("fromId"), r.limit()
	start, end := r.timeRange(false)
	if r.err != nil {
		return nil, r.err
	}
	fits := func(a aggregate) bool {
		return a.ID >= fromID && a.TradeTime >= start && (end == 0 || a.TradeTime <= end)
	}
	var failed error
	found := selectItems(groupTrades(s.history(symbol.Name, allTrades, &failed), beginAggregate, joinAggregate), fits, limit, !r.has("fromId") && start == 0)
	answer := make([]aggregateJSON, 0, len(found))
	for _, a := range found {
		answer = append(answer, a.json(r.unit))
	}
	return answer, failed
}
