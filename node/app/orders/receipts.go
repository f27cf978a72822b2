package orders

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/trading"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
)

// storedReceipt returns the receipt of an earlier order by hand with the id of r, or nil if this node has none.
func (m *Manual) storedReceipt(ctx context.Context, symbol string, r *strategy.Request) (*strategy.Receipt, error) {
	if r.ID == "" {
		return nil, nil
	}
	state, _, err := m.db.Book(ctx, symbol, manual.Name)
	if err != nil {
		return nil, err
	}
	receipt, err := state.Receipt(r)
	if err != nil {
		return nil, &service.Error{Kind: replicated.ErrConflict, Text: err.Error()}
	}
	return receipt, nil
}

// storedOutcome answers a duplicate of a manual order, if the log has its outcome. That needs neither the symbol's
// owner nor a trader.
func (m *Manual) storedOutcome(ctx context.Context, symbol string, r *strategy.Request) (answer api.Position, known bool, err error) {
	receipt, err := m.storedReceipt(ctx, symbol, r)
	if receipt == nil {
		return api.Position{}, false, err
	}
	p, ok, err := m.db.Position(ctx, symbol, manual.Name, receipt.Position)
	if err != nil {
		return api.Position{}, false, err
	}
	if !ok {
		return api.Position{}, true, fmt.Errorf("%w: request %s was made before, and its position %d is no longer stored", replicated.ErrConflict, r.ID, receipt.Position)
	}
	var o strategy.Order // stays empty if it is not planned yet, or was dropped because it has traded nothing
	if i := slices.IndexFunc(p.Orders, func(o strategy.Order) bool { return o.ClientID == receipt.Order }); i >= 0 {
		o = p.Orders[i]
	}
	switch {
	case o.State == strategy.Open, o.ExecutedQuantity.Sign() > 0, o.State == strategy.Closed && o.Type != exchange.Market,
		r.Side == exchange.Sell && r.Quantity.IsZero() && r.Price.IsZero() && p.Exit == strategy.ExitManual: // see sellWhatIsThere
		return api.Position{Position: *p, Duplicate: true}, true, nil
	case o.Refused != nil:
		return api.Position{}, true, fmt.Errorf("%w: %w", replicated.ErrConflict, o.Refused)
	case p.End == 0:
		return api.Position{}, false, nil
	default:
		return api.Position{}, true, fmt.Errorf("%w: request %s was made before and has traded nothing: to try again, use a new id", replicated.ErrConflict, r.ID)
	}
}

// awaitOutcome is storedOutcome for an outcome that is about to be stored.
func (m *Manual) awaitOutcome(ctx context.Context, symbol string, r *strategy.Request) (api.Position, error) {
	for {
		if p, known, err := m.storedOutcome(ctx, symbol, r); known || err != nil {
			return p, err
		}
		if err := exchange.Sleep(ctx, pricePause); err != nil {
			return api.Position{}, err
		}
	}
}

// isUndecided reports whether a request with an id may be carried out, or may have been, although it has ended with err.
func (m *Manual) isUndecided(ctx context.Context, symbol string, r *strategy.Request, err error) bool {
	if errors.Is(err, errNoOwner) || errors.Is(err, trading.ErrNoTrader) { // this attempt has done nothing, but an earlier one may have
		receipt, err := m.storedReceipt(context.WithoutCancel(ctx), symbol, r)
		return receipt != nil || err != nil
	}
	return errors.Is(err, service.ErrUnknownOutcome) || errors.Is(err, trading.ErrStopped)
}
