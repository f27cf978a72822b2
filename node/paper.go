package node

import (
	"context"
	"errors"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/paper"
	"hedgehog/exchange/sim"
	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// openPaper returns a client that trades with play money. All nodes see the same prices, and the new
// owner of a symbol finds its orders in the replicated log.
func (n *Node) openPaper(market paper.Market, config exchange.Config, db *storage.DB, m *member.Member) (exchange.Client, error) {
	c := paper.DefaultConfig()
	c.Now, c.Wallet, c.Slippage, c.Commission = config.Now, n.config.Wallet, n.config.Slippage, n.config.Commission
	c.Lease = func(symbol string) (epoch uint64, ok bool) {
		_, epoch, ok = m.Guard().Until(symbol)
		// Once the node has applied the assignment, it has all steps of earlier epochs.
		return epoch, ok && m.State().Assignments[symbol].Epoch == epoch
	}
	c.Balances = func(ctx context.Context) ([]exchange.Balance, error) { return playMoney(ctx, db, n.config.Wallet) }
	c.Orders = func(ctx context.Context, symbol string) ([]exchange.OrderUpdate, error) {
		unsettled, err := unsettledOrders(ctx, db, symbol)
		if err != nil {
			return nil, err
		}
		ended, err := endedOrders(ctx, db, symbol, unsettled)
		if err != nil {
			return nil, err
		}
		lost, err := unstoredOrders(ctx, db, symbol, exchange.MicrosOf(n.env.Now())-unstoredFor)
		lost = slices.DeleteFunc(lost, func(u exchange.OrderUpdate) bool { // the log may have advanced meanwhile
			return slices.ContainsFunc(unsettled, func(o exchange.OrderUpdate) bool { return o.ClientID == u.ClientID })
		})
		return slices.Concat(unsettled, ended, lost), err
	}
	c.Position = func(ctx context.Context, symbol string) (sim.Position, error) { return loggedPosition(ctx, db, symbol) }
	return paper.New(c, market, n.log)
}

// loggedPosition returns a perpetual's position according to the replicated log.
func loggedPosition(ctx context.Context, db *storage.DB, symbol string) (sim.Position, error) {
	settings, err := db.Replicated.Settings(ctx, symbol)
	if err != nil || len(settings.Books) == 0 {
		return sim.Position{}, err
	}
	state, positions, err := db.Replicated.Book(ctx, symbol, settings.Books[0].Book) // a perpetual has one book
	restored := netPosition(positions)
	restored.Billed = exchange.BillCursor{Funding: state.LastFunding, Forced: state.LastForced}
	return restored, err
}

// netPosition returns the exchange's view of a book's unsettled positions, which are sorted by number. It modifies them.
func netPosition(positions []*strategy.Position) (net sim.Position) {
	for _, p := range positions {
		var reduced exchange.Micros // by the exchange's clock, unlike p.End
		for _, o := range p.Orders {
			if f, missing := sim.MissingFill(exchange.OrderUpdate{Order: o.Order, Fills: o.Fills}); missing && o.Live() {
				p.Apply(&f, &exchange.Symbol{}) // the trader will get this fill from the restored order
			}
			if !o.Opens() && o.ExecutedQuantity.IsPositive() {
				reduced = max(reduced, o.UpdateTime)
			}
		}
		if p.Bought.IsZero() {
			continue
		}
		net.Size, net.Notional, net.Leverage, net.Since, net.Funding = p.Signed(p.Held), p.Notional, p.Leverage, p.Since, p.OpenFunding()
		if p.Held.IsZero() {
			net.Funding = decimal.Zero
		}
		net.History = append(net.History, sim.SizeChange{Time: p.Since, Size: p.Signed(p.Bought)}, sim.SizeChange{Time: max(p.Since, reduced), Size: net.Size})
	}
	return net
}

// unsettledOrders returns the orders of a symbol that are not settled in the replicated log. Those with
// an unknown outcome have expired, except a perpetual's stop: it must cover the outage.
func unsettledOrders(ctx context.Context, db *storage.DB, symbol string) ([]exchange.OrderUpdate, error) {
	settings, err := db.Replicated.Settings(ctx, symbol)
	if errors.Is(err, replicated.ErrUnknownSymbol) {
		return nil, nil // it waits for the cluster's upgrade
	}
	if err != nil {
		return nil, err
	}
	var orders []exchange.OrderUpdate
	for _, book := range settings.Books {
		_, positions, err := db.Replicated.Book(ctx, symbol, book.Book)
		if err != nil {
			return nil, err
		}
		for _, p := range positions {
			for _, o := range p.Orders {
				switch o.State {
				case strategy.Pending, strategy.Unknown:
					o.Status = exchange.Expired
					if o.Perpetual() && o.Type == exchange.StopLoss && o.Refused == nil && o.ExecutedQuantity.IsZero() {
						o.Status, o.UpdateTime = exchange.New, o.Time
					}
				case strategy.Open:
				default:
					continue
				}
				orders = append(orders, exchange.OrderUpdate{Order: o.Order, Fills: o.Fills})
			}
		}
	}
	return orders, nil
}

// endedOrders returns the orders that are open in this node's table of orders, but not among the
// unsettled ones, in their final state: they have ended on another node. It also sets the ids of
// unsettled orders that the log does not know.
func endedOrders(ctx context.Context, db *storage.DB, symbol string, unsettled []exchange.OrderUpdate) ([]exchange.OrderUpdate, error) {
	stored, err := db.Market.Orders(ctx, market.OrderFilter{Symbol: symbol, OpenOnly: true})
	if err != nil {
		return nil, err
	}
	var ended []exchange.OrderUpdate
	for _, o := range stored {
		i := slices.IndexFunc(unsettled, func(u exchange.OrderUpdate) bool { return u.ClientID == o.ClientID })
		switch {
		case i < 0:
			o.Status = exchange.Expired // unless the log says more
			ended = append(ended, exchange.OrderUpdate{Order: o})
		case unsettled[i].ID == 0:
			unsettled[i].ID = o.ID
		}
	}
	if len(ended) == 0 {
		return nil, nil
	}
	// The last one is the oldest. The hour is for the clocks of nodes.
	for p, err := range db.Replicated.SelectPositions(ctx, symbol, "", ended[len(ended)-1].Time-exchange.Hour) {
		if err != nil {
			return nil, err
		}
		for _, o := range p.Orders {
			// If the log lacked an order's id, another owner has given it a new one. The row with the first id expires.
			i := slices.IndexFunc(ended, func(e exchange.OrderUpdate) bool { return e.ClientID == o.ClientID && e.ID == o.ID })
			if i >= 0 && o.Status.Done() {
				ended[i].Order = o.Order
			}
		}
	}
	return ended, nil
}

// unstoredFor is how far back a new owner looks for orders that were not copied. Nodes copy them once a minute.
const unstoredFor = 10 * exchange.Minute

// unstoredOrders returns the orders that have been filled since a time, according to the log, and that this node has not
// stored. If the former owner's disk is lost, there is no exchange to ask for them.
func unstoredOrders(ctx context.Context, db *storage.DB, symbol string, since exchange.Micros) (unstored []exchange.OrderUpdate, err error) {
	var filled []exchange.Order
	for p, err := range db.Replicated.SelectPositions(ctx, symbol, "", since) {
		if err != nil {
			return nil, err
		}
		for _, o := range p.Orders {
			if o.Role() == strategy.RoleForced {
				continue // the engine would charge it a fee, and another symbol's can have the same id
			}
			if o.State == strategy.Closed && o.ID != 0 && o.Status.Done() && o.ExecutedQuantity.IsPositive() && o.UpdateTime >= since {
				filled = append(filled, o.Order)
			}
		}
	}
	for _, o := range filled {
		if _, stored, err := db.Market.Order(ctx, symbol, o.ID); err != nil {
			return nil, err
		} else if !stored {
			unstored = append(unstored, exchange.OrderUpdate{Order: o})
		}
	}
	return unstored, nil
}
