package account

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// saleTimeout is how long commands wait until coins are sold. Another node may have to take over first, and what the
// account lacks is known after two readings of the balance.
const saleTimeout = 2 * time.Minute

// storeTimeout is how long commands wait until a node has stored what a trader knows.
const storeTimeout = 5 * time.Second

// usualSale is the time after which commands ask why a sale takes so long.
const usualSale = time.Second

// Sale is what has become of coins that were to be sold, in the base asset.
type Sale struct {
	Symbol  string          `json:"symbol"`
	Asset   string          `json:"asset"`
	Sold    decimal.Decimal `json:"sold"`
	Missing decimal.Decimal `json:"missing"` // was not on the account
	Left    decimal.Decimal `json:"left"`    // is still to be sold
	Dust    decimal.Decimal `json:"dust"`    // is left too, but is too little for an order
	// Positions are those that hold a part of Left. Remainder is the part that belongs to no position.
	Positions []string        `json:"positions,omitempty"`
	Remainder decimal.Decimal `json:"remainder,omitzero"`
	Reason    string          `json:"reason,omitempty"` // why Left is not sold
}

func (s Sale) isEmpty() bool {
	return s.Sold.IsZero() && s.Missing.IsZero() && s.Left.IsZero() && s.Dust.IsZero()
}

func (s Sale) verb() string {
	if exchange.IsPerpetual(s.Symbol) {
		return "closed"
	}
	return "sold"
}

// String returns the sale as a sentence: "sold 916.5 XRP; 20 XRP were not on the account".
func (s Sale) String() string {
	texts := []string{fmt.Sprintf("%s %s %s", s.verb(), s.Sold, s.Asset)}
	if s.Sold.Sign() <= 0 {
		texts[0] = "nothing was " + s.verb()
	}
	if s.Missing.Sign() > 0 {
		texts = append(texts, fmt.Sprintf("%s %s were missing from the account", s.Missing, s.Asset))
	}
	if s.Left.Sign() > 0 {
		where := slices.Clone(s.Positions)
		if s.Remainder.Sign() > 0 {
			where = append(where, "the dust of closed positions")
		}
		texts = append(texts, fmt.Sprintf("%s %s are left in %s", s.Left, s.Asset, strings.Join(where, ", ")))
	}
	if s.Dust.Sign() > 0 {
		texts = append(texts, fmt.Sprintf("%s %s are below the minimum order", s.Dust, s.Asset))
	}
	return strings.Join(texts, "; ")
}

// errLeft returns an error if something is left of the sales.
func errLeft(all []Sale) error {
	var errs []error
	for _, s := range all {
		if s.Left.Sign() > 0 {
			errs = append(errs, fmt.Errorf("%s: %s %s are not %s: %s", s.Symbol, s.Left, s.Asset, s.verb(), s.Reason))
		}
	}
	return errors.Join(errs...)
}

// markets has the status of symbols by name. It only explains why something is not sold, so it can lack any.
type markets map[string]api.SymbolStatus

func readMarkets(ctx context.Context, node *api.Client) markets {
	status, _ := node.Status(ctx) // see markets
	m := make(markets)
	for _, s := range status.Symbols {
		m[s.Symbol] = s
	}
	return m
}

// isHalted reports whether the exchange accepts no orders of the symbol, so that it is no use to wait.
func (m markets) isHalted(symbol string) bool { return m[symbol].Halted != "" }

// explain sets the reasons that the sales lack.
func explain(ctx context.Context, node *api.Client, all []Sale) {
	if errLeft(all) == nil {
		return
	}
	m := readMarkets(ctx, node)
	for i, s := range all {
		if s.Left.Sign() <= 0 || s.Reason != "" {
			continue
		}
		status, active := m[s.Symbol]
		reason := cmp.Or(status.Halted, strings.TrimSuffix(status.TradingError(), "."), "no sale has succeeded in time")
		if active && status.Node == "" {
			reason = "no node runs the symbol"
		}
		if len(s.Positions) > 0 {
			reason += "; the cluster keeps trying"
		}
		all[i].Reason = reason + ": see hedgehog status"
	}
}

// orInterrupted returns the error, or what to do after Ctrl-C has ended a command that may have changed something: the
// command to look with.
func orInterrupted(c *cli.Context, err error, look string) error {
	if c.Context.Err() == nil {
		return err
	}
	return errors.New("interrupted; the operation continues. Check with: " + look)
}

// followed is a position whose orders a command waits for.
type followed struct{ before, latest *api.Position }

// follow returns the positions of a book, with that of the owner's answer first. A node that did not know that one yet
// has not sold anything of it.
func follow(positions []*api.Position, answer *api.Position) []*followed {
	first := &followed{before: &api.Position{Position: strategy.Position{Symbol: answer.Symbol, Book: answer.Book, Number: answer.Number}}, latest: answer}
	list := []*followed{first}
	for _, p := range positions {
		switch {
		case p == nil || p.Symbol != answer.Symbol || p.Book != answer.Book:
		case p.Number == answer.Number:
			first.before = p
		default:
			list = append(list, &followed{p, p})
		}
	}
	return list
}

// await reads the positions until done reports true for each, or the timeout has passed. goal ends the line of progress.
func await(c *cli.Context, node *api.Client, positions []*followed, timeout time.Duration, goal string, done func(*followed) bool) error {
	var awaited atomic.Value
	awaited.Store("the exchange")
	stop := command.ShowProgress(c, func() string { return fmt.Sprint("waiting for ", awaited.Load()) })
	defer stop()
	errWaiting, ready := errors.New("waiting"), 0
	err := command.Poll(c.Context, timeout, func(ctx context.Context) error {
		for ; ready < len(positions); ready++ {
			if err := positions[ready].read(ctx, node); err != nil {
				return err
			}
			if !done(positions[ready]) {
				awaited.Store(fmt.Sprintf("%s %s (%d of %d)", requestOf(positions[ready].before), goal, ready+1, len(positions)))
				return errWaiting
			}
		}
		return nil
	})
	if !errors.Is(err, errWaiting) {
		return err
	}
	for _, p := range positions[ready:] {
		if err := p.read(c.Context, node); err != nil {
			return err
		}
	}
	return nil
}

// read reads the latest state of the position.
func (f *followed) read(ctx context.Context, node *api.Client) error {
	p, err := node.Position(ctx, requestOf(f.before))
	if p == nil && err == nil { // a position is deleted when it ends, if all its orders have lost their slot
		ended := *f.latest
		ended.End = cmp.Or(ended.End, exchange.MicrosOf(time.Now()))
		p = &ended
	}
	if err == nil {
		f.latest = p
	}
	return err
}

func requestOf(p *api.Position) api.PositionRequest {
	return api.PositionRequest{Symbol: p.Symbol, Book: p.Book, Number: p.Number}
}

// has reports whether the latest state has what follows from the owner's answer.
func (f *followed) has(answer *api.Position) bool {
	return (answer.Exit == "" || f.latest.Exit != "") && !slices.ContainsFunc(answer.Orders, func(o strategy.Order) bool {
		last := f.latest.Last(o.Intent(), o.Leg)
		return last == nil || last.Attempt < o.Attempt
	})
}

// held returns what the position holds unless it has ended.
func (f *followed) held() decimal.Decimal {
	if f.latest.End != 0 {
		return decimal.Zero
	}
	return f.latest.Held
}

// ordered returns what market orders since the beginning are still to sell.
func (f *followed) ordered() decimal.Decimal {
	if f.latest.Exit != "" {
		return f.held()
	}
	quantity := decimal.Zero
	for i := range f.latest.Orders {
		o := &f.latest.Orders[i]
		isOld := slices.ContainsFunc(f.before.Orders, func(b strategy.Order) bool { return b.ClientID == o.ClientID })
		if !o.Opens() && o.Type == exchange.Market && !isOld && !o.Done() && o == f.latest.Last(o.Intent(), o.Leg) {
			quantity = quantity.Add(o.OriginalQuantity.Sub(o.ExecutedQuantity))
		}
	}
	return quantity
}

// unsold is ordered for orders that sell everything: what no order sells is left, too, until the trader knows whether the
// account has it.
func (f *followed) unsold() decimal.Decimal {
	if slices.ContainsFunc(f.latest.Orders, func(o strategy.Order) bool { return o.Live() }) {
		return f.ordered()
	}
	return f.held()
}

// awaitSold waits until the positions hold nothing, but for those of symbols that the exchange has halted.
func awaitSold(c *cli.Context, node *api.Client, positions []*followed) error {
	return awaitLeft(c, node, positions, (*followed).held)
}

// awaitLeft is awaitSold for sales of which left returns the rest.
func awaitLeft(c *cli.Context, node *api.Client, positions []*followed, left func(*followed) decimal.Decimal) error {
	read := sync.OnceValue(func() markets { return readMarkets(c.Context, node) })
	began := time.Now()
	return await(c, node, positions, saleTimeout, "to be sold", func(f *followed) bool {
		return left(f).IsZero() || time.Since(began) > usualSale && read().isHalted(f.before.Symbol)
	})
}

// sales adds up what was sold of the positions, by symbol. left returns what is still to be sold of one. What they
// have passed on to the remainders of their books counts as dust: a trader does that only if it cannot sell it.
func sales(positions []*followed, left func(*followed) decimal.Decimal) []Sale {
	var all []Sale
	for _, f := range positions {
		s := saleOf(&all, f.before.Symbol, f.latest.BaseAsset)
		gone, missing := f.latest.Sold.Sub(f.before.Sold), f.latest.Withdrawn.Sub(f.before.Withdrawn)
		s.Sold, s.Missing = s.Sold.Add(gone).Sub(missing), s.Missing.Add(missing)
		s.Dust = s.Dust.Add(f.before.Held).Sub(gone).Sub(f.held())
		if quantity := left(f); quantity.Sign() > 0 {
			s.Left, s.Positions = s.Left.Add(quantity), append(s.Positions, requestOf(f.before).String())
			if f.latest.Exit == "" && quantity.Equal(f.latest.InLimitSales()) {
				s.Reason = "they are in limit orders: to sell them now, use hedgehog position close " + requestOf(f.before).String()
			} else if len(f.latest.Unanswered) > 0 {
				s.Reason = strings.Join(f.latest.Unanswered, " ") + " The cluster keeps trying"
			}
		}
	}
	for i := range all {
		all[i].Dust = decimal.Max(all[i].Dust, decimal.Zero) // the sale has included an earlier remainder
	}
	return all
}

// saleOf returns the sale of a symbol in a list, to which it adds one if necessary.
func saleOf(all *[]Sale, symbol, asset string) *Sale {
	i := slices.IndexFunc(*all, func(s Sale) bool { return s.Symbol == symbol })
	if i < 0 {
		i = len(*all)
		*all = append(*all, Sale{Symbol: symbol, Asset: cmp.Or(asset, "coins")})
	}
	return &(*all)[i]
}

// printSale prints the first position, and what was sold of all, which have the same symbol. It returns an error if
// something is left.
func printSale(c *cli.Context, node *api.Client, name string, positions []*followed, left func(*followed) decimal.Decimal) error {
	all := sales(positions, left)
	explain(c.Context, node, all)
	document := struct {
		*api.Position
		Sale Sale `json:"sale"`
	}{positions[0].latest, all[0]}
	return errors.Join(command.Print(c, document, func(w io.Writer) { fmt.Fprintf(w, "%s: %s\n", name, all[0]) }), errLeft(all))
}

// SellPositions sells positions at the market price, and waits. It returns the sales by symbol, and an error if more than
// dust is left.
func SellPositions(c *cli.Context, node *api.Client, positions []*api.Position) ([]Sale, error) {
	const look = "hedgehog trade positions --all"
	closing, failed := closeAll(c, node, positions)
	if err := awaitSold(c, node, closing); err != nil {
		return nil, orInterrupted(c, errors.Join(failed, fmt.Errorf("the sale was ordered, but its result is unknown: %w; check with: %s", err, look)), look)
	}
	all := sales(closing, (*followed).held)
	explain(c.Context, node, all)
	return all, orInterrupted(c, errors.Join(failed, errLeft(all)), look)
}

// closeAll orders the sale of positions. It returns those that are being sold or have ended, and an error for the others.
func closeAll(c *cli.Context, node *api.Client, positions []*api.Position) (closing []*followed, failed error) {
	var refused []*followed
	var refusals []error
	errs := make(map[*api.Position]error)
	for _, p := range stopOrdersLast(positions) {
		_, errs[p] = node.ClosePosition(c.Context, requestOf(p))
	}
	for _, p := range positions {
		if err := errs[p]; err != nil {
			refused = append(refused, &followed{p, p})
			refusals = append(refusals, fmt.Errorf("sell %s: %w", requestOf(p), err))
		} else {
			closing = append(closing, &followed{p, p})
		}
	}
	// A position's own order may have sold it meanwhile. The trader knows of the sale before the node has stored it.
	sold := func(f *followed) bool { return f.held().IsZero() }
	unread := await(c, node, refused, storeTimeout, "to end", sold)
	for i, f := range refused {
		if unread == nil && sold(f) {
			closing = append(closing, f)
		} else {
			failed = errors.Join(failed, refusals[i])
		}
	}
	return closing, failed
}

// stopOrdersLast returns the positions in the order in which they are closed. An exchange can have few slots for stop orders, and
// one that is freed early would pass from each lot to the next.
func stopOrdersLast(positions []*api.Position) []*api.Position {
	var watched, protected []*api.Position
	for _, p := range positions {
		if slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.Live() && o.Type.HasStopPrice() }) {
			protected = append(protected, p)
		} else {
			watched = append(watched, p)
		}
	}
	return append(watched, protected...)
}

// AwaitBasketSale is SellPositions for a basket whose sale has been ordered. before are the open positions from before that.
func AwaitBasketSale(c *cli.Context, node *api.Client, name string, before []*api.Position) ([]Sale, error) {
	look := "hedgehog basket " + name
	var closing []*followed
	// note returns the basket's positions, and follows those that hold something. A buy order can still fill before it is cancelled.
	note := func(all []*api.Position) []*api.Position {
		own := slices.DeleteFunc(slices.Clone(all), func(p *api.Position) bool { return p.Book != name })
		for _, p := range own {
			if p.Held.Sign() > 0 && !slices.ContainsFunc(closing, func(f *followed) bool { return requestOf(f.before) == requestOf(p) }) {
				closing = append(closing, &followed{p, p})
			}
		}
		return own
	}
	note(before)
	read, began := sync.OnceValue(func() markets { return readMarkets(c.Context, node) }), time.Now()
	mayEnd := func(p *api.Position) bool { return time.Since(began) <= usualSale || !read().isHalted(p.Symbol) }
	errWaiting := errors.New("waiting")
	stop := command.ShowProgress(c, func() string { return "waiting for the positions of " + name + " to be sold" })
	err := command.Poll(c.Context, saleTimeout, func(ctx context.Context) error {
		open, err := node.Positions(ctx, "", false)
		if slices.ContainsFunc(note(open), mayEnd) {
			return errWaiting
		}
		return err
	})
	stop()
	if errors.Is(err, errWaiting) {
		err = nil
	}
	for i := 0; err == nil && i < len(closing); i++ {
		err = closing[i].read(c.Context, node)
	}
	if err != nil {
		return nil, orInterrupted(c, fmt.Errorf("the sale was ordered, but its result is unknown: %w; check with: %s", err, look), look)
	}
	all := append([]Sale{}, sales(closing, (*followed).held)...)
	slices.SortFunc(all, func(a, b Sale) int { return strings.Compare(a.Symbol, b.Symbol) })
	explain(c.Context, node, all)
	return all, orInterrupted(c, errLeft(all), look)
}
