package orders

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/human/phrase"
	"hedgehog/node/api"
	"hedgehog/node/app/problems"
	"hedgehog/node/app/service"
	"hedgehog/node/member"
	"hedgehog/node/trading"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/builtin/manual"
	"hedgehog/strategy/caution"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/trader"
)

// ClosePosition sells a position, or a part of it, at the market price.
func (m *Manual) ClosePosition(ctx context.Context, p api.PositionRequest) (api.Position, error) {
	if !p.Keep.IsZero() {
		return m.reducePosition(ctx, p)
	}
	end := trader.Control.ClosePosition
	if p.Release {
		end = trader.Control.ReleasePosition
	}
	return forwardToOwner(ctx, m.member, p.Symbol, closePath, p, func(ctx context.Context) (api.Position, error) {
		answer, err := m.changeHere(ctx, p, "close", func(b trader.Control, now exchange.Micros) error { return end(b, now, p.Number) })
		if !p.Release && answer.Bought.IsPositive() {
			answer.Warnings = m.reboughtWarnings(ctx, p)
		}
		return answer, err
	})
}

// reboughtWarnings returns a warning if a running grid buys a closed position again at any price.
func (m *Manual) reboughtWarnings(ctx context.Context, p api.PositionRequest) []string {
	s, err := m.db.Settings(ctx, p.Symbol)
	b, _ := s.Book(p.Book)
	if err != nil || b.Status != strategy.On || !caution.BuysAbove(&b) && !builtin.Scales(&b) {
		return problems.NotChecked("whether the strategy buys again", err)
	}
	when := "after its pause"
	if b.Pause == 0 {
		when = "at once"
	}
	if builtin.Scales(&b) {
		return []string{fmt.Sprintf("The grid opens a new position %s, with a lot for each level that the price has passed. "+
			"To prevent that, run 'hedgehog trade stop %s --book %s'.", when, p.Symbol, p.Book)}
	}
	return []string{fmt.Sprintf("With buy_above, the grid buys this lot again %s, unless the price is above its level. "+
		"To prevent that, run 'hedgehog trade stop %s --book %s'.", when, p.Symbol, p.Book)}
}

func (m *Manual) reducePosition(ctx context.Context, p api.PositionRequest) (api.Position, error) {
	if p.Release {
		return api.Position{}, service.Invalid("keep: only a whole position can be released")
	}
	if err := checkAmount("keep", &p.Keep); err != nil {
		return api.Position{}, err
	}
	return forwardToOwner(ctx, m.member, p.Symbol, closePath, p, func(ctx context.Context) (api.Position, error) {
		var bySignal bool
		answer, err := m.changeHere(ctx, p, "reduce", func(b trader.Control, now exchange.Micros) (err error) {
			if !portfolio.Is(new(b.Settings())) {
				return b.ReducePosition(now, p.Number, p.Keep)
			}
			bySignal, err = b.CheckPart(now, p.Number, p.Keep)
			return err
		})
		if err == nil && bySignal && answer.Held.GreaterThan(p.Keep) {
			answer.Warnings = []string{"The portfolio does not buy this part back until the symbol gets another weight."}
			return answer, m.signals.SellPart(ctx, &answer.Position, p.Keep)
		}
		if answer.Reduced() && p.Book != manual.Name {
			answer.Warnings = []string{phrase.BuysNothingMore + " until it ends. New positions are not affected."}
		}
		return answer, err
	})
}

var errGridExits = errors.New("the grid would open again what an own stop or target has closed: " +
	"use --stop-price or --take-profit-price of 'hedgehog trade settings'")

// SetOwnExits sets the own stop and target of a position.
func (m *Manual) SetOwnExits(ctx context.Context, r api.OwnExitsRequest) (api.Position, error) {
	if r.Stop == nil && r.Target == nil {
		return api.Position{}, service.Invalid("want own_stop, own_target or both")
	}
	err := cmp.Or(checkAmount("own_stop", r.Stop), checkAmount("own_target", r.Target))
	if err != nil {
		return api.Position{}, err
	}
	return forwardToOwner(ctx, m.member, r.Symbol, exitsPath, r, func(ctx context.Context) (api.Position, error) {
		p := api.PositionRequest{Symbol: r.Symbol, Book: r.Book, Number: r.Number}
		var described api.Position // with the change, since the trader can end right after it
		changed, err := m.changeHere(ctx, p, "change", func(b trader.Control, now exchange.Micros) error {
			setsPrice := r.Stop != nil && !r.Stop.IsZero() || r.Target != nil && !r.Target.IsZero()
			if setsPrice && builtin.Scales(new(b.Settings())) {
				return errGridExits
			}
			err := b.SetOwnExits(now, r.Number, r.Stop, r.Target)
			if position := b.Position(r.Number); err == nil && position != nil {
				described.StopPrice, described.TargetPrice, described.Warnings = b.DescribeOwnExits(now, position)
			}
			return err
		})
		if err != nil {
			return api.Position{}, err
		}
		described.Position = changed.Position
		return described, nil
	})
}

// changeHere passes a change of a position to its trader on this node, and returns the position once the change is committed.
func (m *Manual) changeHere(
	ctx context.Context, p api.PositionRequest, verb string, change func(trader.Control, exchange.Micros) error,
) (api.Position, error) {
	stored, ok, err := m.db.Position(ctx, p.Symbol, p.Book, p.Number)
	if err != nil {
		return api.Position{}, err
	}
	t, err := m.books.Trader(p.Symbol, p.Book)
	if err != nil && ok && stored.End == 0 { // its trader is starting
		t, err = m.books.AwaitTrader(ctx, p.Symbol, p.Book)
	}
	if err != nil {
		return api.Position{}, err
	}
	var changed *strategy.Position // taken from the book, since a follower stores a step only some time after its commit
	err = doWithPrice(ctx, t, func(b trader.Control, now exchange.Micros) error {
		err := change(b, now)
		if present := t.Position(p.Number); present != nil {
			changed = present.Clone()
		}
		return err
	})
	if err != nil {
		return api.Position{}, fmt.Errorf("%s position %d: %w: %w", verb, p.Number, replicated.ErrConflict, err)
	}
	if changed == nil {
		return api.Position{}, member.ErrNotReady
	}
	return api.Position{Position: *changed}, nil
}

// describeOwnExits adds the prices in force and the warnings about them to the answer to a purchase. It stands even if that fails.
func describeOwnExits(ctx context.Context, t *trading.Trader, answer *api.Position) {
	p := *answer // Do does not wait once ctx has ended
	err := t.Do(ctx, func(b trader.Control, now exchange.Micros) error {
		p.StopPrice, p.TargetPrice, p.Warnings = b.DescribeOwnExits(now, &p.Position)
		return nil
	})
	if err == nil {
		*answer = p
	}
}
