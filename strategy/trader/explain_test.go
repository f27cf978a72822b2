package trader_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/naive"
)

// The tests of package node cause the other blockers.
func TestWhyNamesTheBooksBlockers(t *testing.T) {
	const buy, stop = "0-0-b0-1", "0-0-s2t-1"
	rejected := fmt.Errorf("%w: no thanks", exchange.ErrOrderRejected)
	sent := func(d *driver) { d.trade(1, "1"); d.drain() }
	for want, cause := range map[string]func(*driver){
		"price no trade has arrived":            func(*driver) {},
		"node its node is shutting down":        func(d *driver) { sent(d); d.Leave(d.now); d.drain(); d.Leave(d.now) },
		"slot its basket has its maximum":       func(d *driver) { d.SetConditions(d.now, strategy.Conditions{BasketFull: true}); sent(d) },
		"order its next order waits":            func(d *driver) { d.busy = true; sent(d) },
		"order cannot buy: budget":              func(d *driver) { d.set(func(s *strategy.Settings) { s.Budget = amount("10") }); sent(d) },
		"order cannot buy: " + rejected.Error(): func(d *driver) { sent(d); d.SendFailed(d.now, d.id(buy), rejected) },
		"order the exchange has not confirmed":  func(d *driver) { sent(d); d.SendFailed(d.now, d.id(buy), exchange.ErrUnknownOutcome) },
		"order the stop order was not placed":   func(d *driver) { sent(d); d.filled(buy); d.drain(); d.SendFailed(d.now, d.id(stop), rejected) },
		"order cannot sell: ": func(d *driver) {
			sent(d)
			d.setRules(func(s *exchange.Symbol) { s.Status = "BREAK" })
			d.filled(buy)
			d.trade(3, "0.8")
		},
		"order cannot buy: 50 buy orders": func(d *driver) {
			*d = *drive(d.t, buyLots(1))
			sent(d)
			for i := range 50 {
				id := short(d.Positions()[0].Orders[0].ClientID)
				d.accepted(id)
				d.trade(int64(2+i), fmt.Sprint(2+i)) // moves the order
				d.canceled(id, "0")
				d.drain()
			}
		},
		"strategy strategy own: no luck": func(d *driver) {
			s := planner(func(*strategy.Input) (strategy.Plan, error) { return strategy.Plan{}, errors.New("no luck") })
			failing := &strategy.Definition{Name: "own", New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return s, nil }}
			*d = *driveDefinition(d.t, failing, strategy.BookState{})
			sent(d)
		},
		"{strategy ": func(d *driver) {
			d.set(func(s *strategy.Settings) { s.Params = map[string]decimal.Decimal{"unknown": {}} })
		},
	} {
		t.Run(want, func(t *testing.T) {
			d := driveDefinition(t, bracketed("1", "0.9", "0", "0"), strategy.BookState{})
			cause(d)
			if got := fmt.Sprint(d.Why(d.now).Blockers); !strings.Contains(got, want) {
				t.Errorf("blockers %s", got)
			}
		})
	}
}

func TestPositionsExplainTheirExits(t *testing.T) {
	for want, tt := range map[string]struct {
		exits strategy.Exits
		cause func(*driver)
	}{
		"the price reached the trailing stop [{0 trailing stop 1.8 } {0 highest price 2 }]": {
			strategy.Exits{TrailingStop: d("0.1")}, func(d *driver) { d.trade(3, "2"); d.trade(4, "1.7") }},
		"the take-profit order was filled at the exchange [{0 take-profit 1.1 }]": {
			strategy.Exits{TakeProfit: d("0.1")}, func(d *driver) { d.filled("0-0-s2u-1") }},
		"the position reached its maximum age of 1m": {strategy.Exits{MaxAge: strategy.Minute}, func(d *driver) { d.TimerFired(d.now + exchange.Hour) }},
		"a user closed the position":                 {cause: func(d *driver) { _ = d.ClosePosition(d.now, 0) }},
		"a halt sold all positions":                  {cause: func(d *driver) { d.halt(strategy.HaltSell) }},
	} {
		d := driveDefinition(t, bracketed("1", "0", "0", "0"), strategy.BookState{})
		d.set(func(s *strategy.Settings) { s.Exits = tt.exits })
		d.trade(1, "1")
		d.drain()
		d.filled("0-0-b0-1")
		d.drain()
		tt.cause(d)
		step, err := d.Step()
		if err != nil {
			t.Fatal(err)
		}
		entry, exit := step.Positions[0].EntryDecision, step.Positions[0].ExitDecision
		if entry.Action != "buy at a limit of 1" || !strings.HasPrefix(fmt.Sprint(exit.Action, " ", exit.Terms), want) {
			t.Errorf("entry %v, exit %v, want %s", entry, exit, want)
		}
	}
}

func TestDecisionsAreStored(t *testing.T) {
	d := drive(t, buyLots(1))
	d.trade(1, "1")
	step, err := d.Step()
	if err != nil || step.Positions[0].EntryDecision == nil || d.Why(d.now).Decision.Action != "buy at a limit of 0.9" {
		t.Errorf("%v, %+v, %+v", err, step.Positions[0], d.Why(d.now))
	}
}

func TestWhyNamesThePriceThatStartsTheTrailingStop(t *testing.T) {
	exits := strategy.Exits{TrailingStop: d("0.1"), TrailingFrom: d("0.5")}
	for price, want := range map[string]string{"1.49": "[a price of 1.5 to start the trailing stop]", "1.5": "[the stop at 1.35]"} {
		d := driveDefinition(t, bracketed("1", "0", "0", "0"), strategy.BookState{})
		d.set(func(s *strategy.Settings) { s.Exits = exits })
		d.trade(1, "1")
		d.drain()
		d.filled("0-0-b0-1")
		d.drain()
		d.trade(3, price)
		if got := fmt.Sprint(d.Why(d.now).Waiting); got != want {
			t.Errorf("at %s: %s, want %s", price, got, want)
		}
	}
}

func TestShortPositionsStoreTheirDecisions(t *testing.T) {
	order := &strategy.TargetOrder{Short: true}
	d := drivePerpetual(t, order, strategy.Exits{})
	d.trade(1, "1")
	d.drain()
	d.executes(entryID, "1")
	d.drain()
	d.accepted(stopID)
	*order = strategy.TargetOrder{Side: exchange.Sell}
	d.set(func(*strategy.Settings) {})
	p := d.Positions()[0]
	if got, want := p.EntryDecision.Action+", "+p.ExitDecision.Action, "sell short at the market price, buy to cover at the market price"; got != want {
		t.Errorf("actions %q, want %q", got, want)
	}
}

func TestWhyOmitsOrdersThatAreNotSent(t *testing.T) {
	entry := strategy.TargetOrder{Side: exchange.Buy, Price: d("1"), Quantity: d("100")}
	bid := strategy.TargetOrder{Side: exchange.Buy, Leg: 1, Price: d("0.8"), Quantity: d("20")}
	offer := strategy.TargetOrder{Side: exchange.Sell, Leg: 1, Price: d("1.2"), Quantity: d("30")}
	const both, onlySale = "buy at a limit of 0.8, sell at a limit of 1.2", "sell at a limit of 1.2"
	for name, test := range map[string]struct {
		want  string
		cause func(*driver)
	}{
		"finished sale":     {"buy at a limit of 0.8", func(d *driver) { d.filled("0-0-s1-1") }},
		"finished purchase": {onlySale, func(d *driver) { d.filled("0-0-b1-1") }},
		"halt":              {onlySale, func(d *driver) { d.halt(strategy.HaltCancel) }},
		"finishing":         {onlySale, func(d *driver) { d.set(func(s *strategy.Settings) { s.Status = strategy.Shutdown }) }},
		"budget":            {onlySale, func(d *driver) { d.set(func(s *strategy.Settings) { s.Budget = amount("100") }) }},
		"part":              {onlySale, func(d *driver) { _ = d.ReducePosition(d.now, 0, amount("70")) }},
		"exit":              {"no new order", func(d *driver) { _ = d.ClosePosition(d.now, 0) }},
	} {
		t.Run(name, func(t *testing.T) {
			s := planner(func(in *strategy.Input) (strategy.Plan, error) {
				if p := in.Position(0); p == nil || p.Held.IsZero() {
					return strategy.Plan{Orders: []strategy.TargetOrder{entry}}, nil
				}
				return strategy.Plan{Orders: []strategy.TargetOrder{bid, offer}}, nil
			})
			own := &strategy.Definition{Name: "own", New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return s, nil }}
			d := driveDefinition(t, own, strategy.BookState{})
			d.trade(1, "1")
			d.drain()
			d.filled("0-0-b0-1")
			d.drain()
			d.accepted("0-0-b1-1")
			d.accepted("0-0-s1-1")
			before := d.Why(d.now).Decision.Action
			test.cause(d)
			d.drain()
			if after := d.Why(d.now).Decision.Action; before != both || after != test.want {
				t.Errorf("%q and then %q, want %q and then %q", before, after, both, test.want)
			}
		})
	}
}

func TestWhyAwaitsNoPurchaseWhileABookWithCoinsCannotBuy(t *testing.T) {
	for name, block := range map[string]func(*driver){
		"halt":      func(d *driver) { d.halt(strategy.HaltBuying) },
		"finishing": func(d *driver) { d.set(func(s *strategy.Settings) { s.Status = strategy.Shutdown }) },
	} {
		d := driveDefinition(t, &naive.Definition, strategy.BookState{})
		d.trade(1, "1")
		d.drain()
		d.filled("0-0-b0-1")
		d.drain()
		before := fmt.Sprint(d.Why(d.now).Waiting)
		block(d)
		if after := fmt.Sprint(d.Why(d.now).Waiting); !strings.Contains(before, "buy") || strings.Contains(after, "buy") {
			t.Errorf("%s: it waits for %s and then for %s", name, before, after)
		}
	}
}
