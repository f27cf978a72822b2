package account

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

// remainderTimeout is how long "hedgehog halt --sell" waits, after the positions, for remainders that a book can sell.
// Tests shorten it.
var remainderTimeout = 10 * time.Second

// awaitAllSold waits until the books hold nothing that can be sold, and returns the sales. open are the positions, and
// before the books when the halt began, if they are known. It leaves out the books in behind, whose amounts are those of a backup.
func awaitAllSold(c *cli.Context, node *api.Client, open []*followed, before []api.Profit, behind []string) ([]Sale, error) {
	isBehind := func(symbol, book string) bool { return slices.Contains(behind, symbol+"/"+book) }
	isOldBook := func(b api.Profit) bool { return isBehind(b.Symbol, b.Book) }
	isOldPosition := func(f *followed) bool { return isBehind(f.before.Symbol, f.before.Book) }
	open = slices.DeleteFunc(open, isOldPosition)
	before = slices.DeleteFunc(before, isOldBook)
	if err := awaitSold(c, node, open); err != nil {
		return nil, err
	}
	awaited := sales(open, (*followed).held)
	stop := command.ShowProgress(c, func() string { return "waiting for dust to be sold" })
	defer stop()
	var books []api.Profit
	errWaiting := errors.New("waiting")
	err := command.Poll(c.Context, remainderTimeout, func(ctx context.Context) error {
		latest, err := node.Profit(ctx, "")
		if err != nil {
			return err
		}
		positions, err := node.Positions(ctx, "", false) // a book sells its remainder as a new one
		if err != nil {
			return err
		}
		books = slices.DeleteFunc(latest, isOldBook)
		open = slices.DeleteFunc(add(open, positions), isOldPosition)
		if slices.ContainsFunc(books, func(b api.Profit) bool {
			given := slices.ContainsFunc(awaited, func(s Sale) bool { return s.Symbol == b.Symbol && s.Left.Sign() > 0 })
			return !given && canSell(&b)
		}) {
			return errWaiting
		}
		return nil
	})
	if err != nil && !errors.Is(err, errWaiting) {
		return nil, err
	}
	for _, f := range open {
		if f.latest.End == 0 {
			if err := f.read(c.Context, node); err != nil {
				return nil, err
			}
		}
	}
	all := withRemainders(sales(open, (*followed).held), before, books)
	explain(c.Context, node, all)
	return all, nil
}

// canSell reports whether a book is known to hold enough for an order.
func canSell(b *api.Profit) bool { return b.MinSale.Sign() > 0 && !size(b).LessThan(b.MinSale) }

// size returns the quantity that a book has to close.
func size(b *api.Profit) decimal.Decimal {
	if exchange.IsPerpetual(b.Symbol) {
		return b.Held.Abs()
	}
	return b.Held
}

// withRemainders returns the sales of positions with what the books have held and hold beside them. It leaves out the
// symbols that have had nothing but dust.
func withRemainders(all []Sale, before, after []api.Profit) []Sale {
	hadPositions := len(all)
	for _, b := range after {
		saleOf(&all, b.Symbol, b.BaseAsset)
	}
	var result []Sale
	for i, s := range all {
		had, _, _ := heldOf(before, s.Symbol)
		held, minSale, sellable := heldOf(after, s.Symbol)
		s.Sold = decimal.Max(s.Sold, had.Sub(held).Sub(s.Missing))
		s.Dust, s.Remainder = decimal.Zero, decimal.Max(decimal.Zero, held.Sub(s.Left))
		s.Left = s.Left.Add(s.Remainder)
		switch {
		case len(s.Positions) > 0 || s.Left.IsZero() || sellable:
		case minSale.IsZero():
			s.Reason = "the node does not know whether that is enough for an order: see hedgehog balance"
		case s.Left.LessThan(minSale):
			s.Dust, s.Left, s.Remainder = s.Left, decimal.Zero, decimal.Zero
		default:
			s.Reason = "each strategy has too little for an order: sell them together at the exchange"
		}
		if !s.isEmpty() && (i < hadPositions || s.Sold.Sign() > 0 || s.Left.Sign() > 0) {
			result = append(result, s)
		}
	}
	return result
}

// heldOf returns what the books of a symbol hold, the smallest sale, and whether one of them has enough for that.
func heldOf(books []api.Profit, symbol string) (held, minSale decimal.Decimal, sellable bool) {
	for i := range books {
		if b := &books[i]; b.Symbol == symbol {
			held, minSale, sellable = held.Add(size(b)), decimal.Max(minSale, b.MinSale), sellable || canSell(b)
		}
	}
	return held, minSale, sellable
}
