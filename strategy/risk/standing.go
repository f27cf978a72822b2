package risk

import (
	"cmp"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// BookKey identifies a book.
type BookKey struct{ Symbol, Name string }

// Book is a book with buy orders.
type Book struct {
	Totals strategy.Totals
	// Basket is its basket, with what all of its books use. Nil: it is in none.
	Basket *Basket
	// Delisted says that it takes no place in its basket.
	Delisted bool
}

// Ledger is the money of all books at one moment.
type Ledger struct {
	Assets  map[string]*Asset
	Symbols map[string]*Symbol // at least those of Books
	Books   map[BookKey]*Book  // those with buy orders
}

// Restricts reports whether a standing rule, other than those of baskets, can refuse one of the open buy orders.
func (r *Rules) Restricts(assets map[string]*Asset) bool {
	for name, a := range assets {
		_, limited := r.Limits.Assets[name]
		if a.Buying.Sign() > 0 && (limited || r.Limits.Positions > 0 || a.Held.Sign() > 0 || len(a.Braked) > 0 || r.forbidsBuying() != nil) {
			return true
		}
	}
	return false
}

// AllowsAll reports whether the sums alone show that Revoked would return nothing: each book could be the last to apply.
func (r *Rules) AllowsAll(l *Ledger) bool {
	for key, b := range l.Books {
		at := l.input(key)
		at.positions--
		at.book = &strategy.Totals{Used: b.Totals.Used}
		if r.checkOpen(order{Order: new(strategy.Order), opens: true}, b, at) != nil {
			return false
		}
	}
	return true
}

// Revoked returns the reasons for the open buy orders that the standing rules refuse, by book and client order id. It takes
// all of them out of the ledger, and checks them again like new ones, oldest first. So all nodes choose the same orders,
// and the log refuses these when they are placed again. open has the open positions.
func (r *Rules) Revoked(l *Ledger, open []*strategy.Position) map[BookKey]map[string]*strategy.Refusal {
	buys, empty := l.takeOut(open)
	slices.SortFunc(buys, func(a, b openBuy) int { // of one step, those that are nearest to the price come first
		return cmp.Or(cmp.Compare(a.SendBy, b.SendBy), strings.Compare(a.Symbol, b.Symbol), b.Price.Cmp(a.Price), strings.Compare(a.ClientID, b.ClientID))
	})
	revoked := make(map[BookKey]map[string]*strategy.Refusal)
	for _, o := range buys {
		key := BookKey{o.of.Symbol, o.of.Book}
		o.opens = empty[o.of]
		switch reason := r.checkOpen(o.order, l.Books[key], l.input(key)); {
		case reason != nil:
			if revoked[key] == nil {
				revoked[key] = make(map[string]*strategy.Refusal)
			}
			revoked[key][o.ClientID] = reason.For(r.Version)
		case o.opens:
			delete(empty, o.of)
			l.add(key, o.value, 1)
		default:
			l.add(key, o.value, 0)
		}
	}
	return revoked
}

// openBuy is an open buy order with its position.
type openBuy struct {
	order
	of *strategy.Position
}

// takeOut takes the buy orders that can be cancelled out of the sums, and the positions that have nothing else.
func (l *Ledger) takeOut(open []*strategy.Position) (buys []openBuy, empty map[*strategy.Position]bool) {
	empty = make(map[*strategy.Position]bool)
	for _, p := range open {
		key := BookKey{p.Symbol, p.Book}
		if l.Books[key] == nil {
			continue
		}
		value, stays := decimal.Zero, p.Held.Sign() > 0
		for i := range p.Orders {
			switch o := &p.Orders[i]; {
			case !o.Opens() || !o.Live():
			case o.Type == exchange.Market || o.Status.Done():
				stays = true
			default:
				buy := openBuy{order{Order: o, value: o.Unspent()}, p}
				buys, value = append(buys, buy), value.Add(buy.value)
			}
		}
		switch {
		case value.IsZero():
		case stays:
			l.add(key, value.Neg(), 0)
		default:
			empty[p] = true
			l.add(key, value.Neg(), -1)
		}
	}
	return buys, empty
}

// add adds the value of buy orders and a number of positions to a book and to all sums.
func (l *Ledger) add(key BookKey, value decimal.Decimal, positions int) {
	b := l.Books[key]
	t := &b.Totals
	if b.Basket != nil {
		b.Basket.count(t, !b.Delisted, -1)
		defer b.Basket.count(t, !b.Delisted, 1)
	}
	s, a := l.Symbols[key.Symbol], l.Assets[t.Asset]
	t.Used = t.Used.Add(value)
	t.Buying, s.Buying, a.Buying = t.Buying.Add(value), s.Buying.Add(value), a.Buying.Add(value)
	t.Positions, s.Positions, a.Positions = t.Positions+positions, s.Positions+positions, a.Positions+positions
}

// input returns what the rules know about an order of a book.
func (l *Ledger) input(key BookKey) *checkInput {
	t := &l.Books[key].Totals
	at := &checkInput{open: true, key: key, asset: l.Assets[t.Asset], symbol: l.Symbols[key.Symbol], book: t}
	for _, a := range l.Assets {
		at.positions += a.Positions
	}
	return at
}

// checkOpen is check for an open order of a book.
func (r Rules) checkOpen(o order, b *Book, at *checkInput) *strategy.Refusal {
	if b.Basket != nil {
		others := *b.Basket
		others.count(&b.Totals, !b.Delisted, -1)
		others.slack = strategy.BudgetSlack
		r.Basket = &others
	}
	return r.check(o, at)
}
