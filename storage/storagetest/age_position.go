package storagetest

import (
	"fmt"
	"math/rand/v2"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// gridPosition returns the next position of a book, which lasts up to half of a period before end. It is like one that a grid with a
// stop-loss has closed: a purchase, an OCO, the dust that was left, and two decisions, in about 2.2 KB. Prices and times are random,
// so that backups compress no better than real ones.
func gridPosition(b strategy.BookState, end, period exchange.Micros, random *rand.Rand) *strategy.Position {
	before := func(at, most exchange.Micros) exchange.Micros {
		return at - 1 - exchange.Micros(random.Int64N(int64(most)))
	}
	sold := before(end, exchange.Second)
	bought := before(sold, period/4)
	start := before(bought, period/5)

	fee, lot, id := dec("0.001"), random.IntN(10), 30_000_000_000+int64(start/exchange.Second)*10
	buy, distance := decimal.New(200_000+random.Int64N(200_000), -2), dec("25.18")
	sell, stop, quantity := buy.Add(distance), buy.Mul(dec("0.95")).Round(2), dec("100").DivRound(buy, 4)
	held, offered := quantity.Sub(quantity.Mul(fee)), quantity.Sub(dec("0.0001"))
	cost, proceeds, dust := buy.Mul(quantity), sell.Mul(offered), held.Sub(offered)
	saleFee, dustCost := proceeds.Mul(fee).Round(8), cost.Mul(dust).DivRound(held, 8)

	order := func(leg int, name string, o exchange.Order) strategy.Order {
		o.Symbol, o.ClientID = b.Symbol, fmt.Sprintf("aged0-1-%.6s-%x-%d-%s-1", b.Book, b.NextNumber, lot, name)
		if o.Status == exchange.Filled {
			o.ExecutedQuantity, o.QuoteQuantity = o.OriginalQuantity, o.Price.Mul(o.OriginalQuantity)
		}
		return strategy.Order{Order: o, Leg: leg, Attempt: 1, State: strategy.Closed, SendBy: before(o.Time+exchange.Second, 50_000)}
	}
	purchase := order(0, "b0", exchange.Order{ID: id, ListID: exchange.NoList, Side: exchange.Buy, Type: exchange.Limit,
		Status: exchange.Filled, Price: buy, OriginalQuantity: quantity, Time: start, UpdateTime: bought})
	sale := order(0, "s0", exchange.Order{ID: id + 2, ListID: id / 9, Side: exchange.Sell, Type: exchange.LimitMaker,
		Status: exchange.Filled, Price: sell, OriginalQuantity: offered, Time: bought, UpdateTime: sold})
	stopLoss := order(103, "s2v", exchange.Order{ID: id + 1, ListID: id / 9, Side: exchange.Sell, Type: exchange.StopLoss,
		Status: exchange.Expired, StopPrice: stop, OriginalQuantity: offered, Time: bought, UpdateTime: sold})
	sale.Pair, stopLoss.Pair = stopLoss.ClientID, sale.ClientID

	level := strategy.Term{Text: "level distance", Value: distance.String()}
	return &strategy.Position{
		Symbol: b.Symbol, Book: b.Book, Number: b.NextNumber, Lot: lot, Start: start, Since: bought, End: end,
		Bought: quantity.Sub(dust), Cost: cost.Sub(dustCost), Sold: offered, Income: proceeds.Sub(saleFee),
		Orders: []strategy.Order{purchase, sale, stopLoss}, ExitState: strategy.ExitState{High: buy},
		Postings: []strategy.Posting{
			{Time: bought, OrderID: purchase.ID, Bought: quantity, Cost: cost, Held: held, Commission: cost.Mul(fee)},
			{Time: sold, OrderID: sale.ID, Sold: offered, Income: proceeds.Sub(saleFee), Held: offered.Neg(), Commission: saleFee},
			{Time: end, Moved: true, Bought: dust.Neg(), Cost: dustCost.Neg(), Held: dust.Neg()},
		},
		EntryDecision: &strategy.Decision{Time: start, Price: sell, Action: "buy at a limit of " + buy.String(),
			Terms: []strategy.Term{{Text: "lower", Value: "1931.91"}, {Text: "upper", Value: "4051.58"}, level}},
		ExitDecision: &strategy.Decision{Time: bought, Price: buy, Action: "sell at a limit of " + sell.String(), Terms: []strategy.Term{level}},
	}
}

// plainPosition returns the next position of the book with an index. It has only a purchase and a sale.
func plainPosition(b strategy.BookState, index int, start, end exchange.Micros) *strategy.Position {
	p := &strategy.Position{
		Symbol: b.Symbol, Book: b.Book, Number: b.NextNumber, Start: start, Since: start, End: end,
		Bought: dec("0.2"), Sold: dec("0.2"), Cost: dec("20.02"), Income: dec("20.17980"),
		ExitState: strategy.ExitState{High: dec("101.5")},
	}
	order := func(side exchange.Side, price string, at exchange.Micros) strategy.Order {
		return strategy.Order{Attempt: 1, State: strategy.Closed, SendBy: at, Order: exchange.Order{
			Symbol: b.Symbol, ID: p.Number, ClientID: fmt.Sprintf("hh-aged%02d-%d-%s", index, p.Number, side), ListID: exchange.NoList,
			Side: side, Type: exchange.Limit, Status: exchange.Filled, Price: dec(price), OriginalQuantity: p.Bought,
			ExecutedQuantity: p.Bought, QuoteQuantity: dec(price).Mul(p.Bought), Time: at, UpdateTime: at,
		}}
	}
	p.Orders = []strategy.Order{order(exchange.Buy, "100", start), order(exchange.Sell, "101", end)}
	return p
}
