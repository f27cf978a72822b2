package trader_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// controller is a user who sells parts of a world's positions, and sets their stops and targets.
type controller struct {
	*world
	draw     *rand.Rand
	until    exchange.Micros
	asked    map[int64]decimal.Decimal // by position: the sum of its parts
	dueSince map[int64]exchange.Micros // by position: since when nothing has kept its part from being sold
}

func (c *controller) act() {
	c.toOwner(1000, func(b *Book) {
		held := slices.DeleteFunc(slices.Clone(b.Positions()), func(p *strategy.Position) bool { return p.Held.Sign() <= 0 })
		if len(held) == 0 {
			return
		}
		p, price := oneOf(c.draw, held...), decimal.New(c.price, -4)
		c.reasons++
		if c.draw.IntN(2) == 0 {
			part := p.Held.Mul(decimal.New(20+c.draw.Int64N(50), -2))
			err := b.ReducePosition(c.now, p.Number, p.Held.Sub(part))
			c.note("user: sells %s of position %d: %v", part, p.Number, err)
			if err == nil {
				c.asked[p.Number] = c.asked[p.Number].Add(part)
			}
			return
		}
		away := p.Signed(price.Mul(decimal.New(5+c.draw.Int64N(60), -3)))
		stop, target := oneOf(c.draw, nil, new(decimal.Zero), new(price.Sub(away))), oneOf(c.draw, nil, new(decimal.Zero), new(price.Add(away)))
		c.note("user: stop %v and target %v for position %d: %v", stop, target, p.Number, b.SetOwnExits(c.now, p.Number, stop, target))
	})
	if c.now < c.until {
		c.after(second+exchange.Micros(c.draw.Int64N(int64(12*second))), c.act)
	}
}

// watch checks that no part stays due once the faults are over.
func (c *controller) watch() {
	_, missing := c.balance()
	working := c.calm && !c.halted && !c.reset && c.owner != nil && (missing.Sign() <= 0 || c.contracts != nil)
	for number, p := range c.positions {
		if !working || !p.SellsPart() || p.Exit != "" || p.UnknownUntil() != 0 || c.dueSince[number] == 0 {
			c.dueSince[number] = c.now
		} else if c.now-c.dueSince[number] > 45*second {
			c.fail("a part is not sold (%s): %+v", c.owner.Blockers(), *p)
		}
	}
	c.after(second, c.watch)
}

// judgeParts compares the exchange's orders with the requests, and returns the number of positions that have sold a part.
func (c *controller) judgeParts() int {
	sold := make(map[int64]decimal.Decimal)
	for _, o := range c.recentOrders() {
		if id, err := trader.ParseOrderID(o.ClientID); err == nil && id.Leg == strategy.PartLeg && o.ExecutedQuantity.Sign() > 0 {
			sold[id.Number] = sold[id.Number].Add(o.ExecutedQuantity)
		}
	}
	for number, quantity := range sold {
		if quantity.GreaterThan(c.asked[number]) && !c.veryLate && !c.reset {
			c.fail("position %d has sold parts of %s, want at most %s", number, quantity, c.asked[number])
		}
	}
	return len(sold)
}

func TestUserControlsPositionsDuringFaults(t *testing.T) {
	count := uint64(*seeds+2) / 3
	if testing.Short() {
		count /= 5
	}
	failed, reduced := 0, 0
	for seed := *first; seed < *first+count && failed < *most; seed++ {
		w, settling := scenario(t, seed), 220*second
		if seed%5 == 4 {
			w = perpetualScenario(t, seed)
		}
		if w.netting { // a liquidated position awaits its fee
			settling += 10 * exchange.Minute
		}
		c := controller{world: w, draw: rand.New(rand.NewPCG(seed, 11)), until: w.now + 380*second,
			asked: make(map[int64]decimal.Decimal), dueSince: make(map[int64]exchange.Micros)}
		w.after(5*second, c.act)
		w.after(second, c.watch)
		err := w.run(300*second, settling)
		if reduced += c.judgeParts(); err != nil || w.problem != nil {
			t.Errorf("seed %d (%s): %v", seed, w.definition.Name, cmp.Or(err, w.problem))
			if failed++; failed == 1 {
				t.Log("\n" + strings.Join(w.trace[max(0, len(w.trace)-*lines):], "\n"))
			}
		}
	}
	if count >= 10 && reduced < int(count) {
		t.Errorf("%d positions have sold a part in %d seeds, want more", reduced, count)
	}
}
