package trader

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// ErrSuperseded is returned by Reconcile if the exchange has orders of a later generation of the
// cluster. The cluster was recovered elsewhere, or its data is a copy from before that. It must not trade any more.
var ErrSuperseded = errors.New("the exchange has orders of a later generation of the cluster. If that runs elsewhere, stop this node, " +
	"delete its data directory and join the other. If not, stop all nodes and run 'hedgehog cluster recover' on one")

// RecoverAfter is how long a book has to wait after the cluster was recovered. Then no request that
// was sent before can be accepted any more.
const RecoverAfter = time.Duration(sendTimeout+giveUpAfter) * time.Microsecond

// Recovered reports whether the cluster was recovered from the state of one node since the latest
// step of a book, given the current generation. Orders may be missing in that state.
func Recovered(s strategy.BookState, generation int64) bool {
	return s.Generation > 0 && s.Generation < generation
}

// Recovered reports whether the cluster was recovered since the latest step. Then wait for
// RecoverAfter and call Recover before Start.
func (b *Book) Recovered() bool { return Recovered(b.state, generationOf(b.prefix)) }

// Recover adds the orders that the log does not have, found by their ids. recent are the latest
// orders of the symbol, oldest first, with their fills. Fills that are missing are requested later.
func (b *Book) Recover(now exchange.Micros, recent []exchange.OrderUpdate) {
	b.in.Time = now
	known := b.state.NextNumber // lower ones were in the log
	var found []*position
	for _, u := range recent {
		id, err := b.parse(u.ClientID)
		if err != nil {
			continue
		}
		if p, o := b.positions.find(u.ClientID); o != nil {
			if o.State == strategy.Missing {
				o.State, p.changed = strategy.Unknown, true
			}
			continue // Start queries it
		}
		p := b.positions.withNumber(id.Number)
		if p == nil && id.Number < known {
			continue // it has ended
		}
		if p == nil {
			if p = b.recoverRenewal(id, &u, recent); p == nil {
				p = &position{Position: strategy.Position{Symbol: u.Symbol, Book: b.settings.Book, Number: id.Number, Lot: id.Lot, Start: u.Time}}
				b.positions.insert(p)
			}
			b.state.NextNumber = max(b.state.NextNumber, id.Number+1)
		}
		o := strategy.Order{Order: u.Order, Leg: id.Leg, Attempt: id.Attempt, State: strategy.Open, SendBy: u.Time, Fills: slices.Clone(u.Fills)}
		for i := range u.Fills {
			b.apply(p, &u.Fills[i])
		}
		if u.Status.Done() && hasAllFills(&o) {
			o.State, o.Fills = strategy.Closed, nil
		}
		p.Orders = append(p.Orders, o)
		slices.SortStableFunc(p.Orders, func(a, b strategy.Order) int { return cmp.Compare(a.Time, b.Time) })
		p.changed, b.changed = true, true
		found = append(found, p)
	}
	own := len(found) > 0 && !b.conditions.Version.Before(strategy.V05Scripts) && b.definition.OwnExits != nil && b.definition.OwnExits()
	for _, p := range found {
		if own {
			b.recoverOwnExits(p)
		}
		if slices.Contains(b.positions.open, p) {
			if b.definition.Tasks { // its basket must not buy again after an exit
				p.Exit = cmp.Or(p.Exit, exitOf(p))
			}
			b.endIfDone(p)
		}
	}
}

// parse parses the id of an order of this book. It returns ErrForeignID for others.
func (b *Book) parse(clientID string) (OrderID, error) {
	if IsB596399(clientID, b.settings.Book) {
		return b.parseB596399(clientID), nil
	}
	id, err := ParseOrderID(clientID)
	if err == nil && !SameBook(id.Prefix, b.prefix) {
		err = ErrForeignID
	}
	return id, err
}

// SentBeforeRecovery reports whether an order was sent for this book before the cluster was recovered.
func (b *Book) SentBeforeRecovery(clientID string) bool {
	id, err := b.parse(clientID)
	return err == nil && generationOf(id.Prefix) < generationOf(b.prefix)
}

// SameBook reports whether two prefixes differ in the generation at most.
func SameBook(a, b string) bool {
	x, y := strings.Split(a, separator), strings.Split(b, separator)
	return x[0] == y[0] && x[2] == y[2]
}

// generationOf returns the generation in a prefix.
func generationOf(prefix string) int64 {
	n, _ := strconv.ParseInt(strings.Split(prefix, separator)[1], base, 64) // Prefix has written it
	return n
}
