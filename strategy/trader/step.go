package trader

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Step returns the step to commit after a Commit action. It has the positions that have changed
// since the previous step, sorted by number.
func (b *Book) Step() (strategy.Step, error) {
	b.updateTotals()
	step := strategy.Step{BookState: b.state}
	step.Symbol, step.Book = b.market.Symbol.Name, b.settings.Book
	step.Revision++
	step.Generation = generationOf(b.prefix)
	step.Memory = nil
	if b.in.Memory != nil {
		memory, err := json.Marshal(b.in.Memory)
		if err != nil {
			return strategy.Step{}, fmt.Errorf("memory of strategy %s: %w", b.definition.Name, err)
		}
		step.Memory = memory
	}
	for _, p := range b.Changed() {
		p = p.Clone()
		if b.conditions.Version.Before(strategy.V03) { // earlier releases refuse steps with fields that they do not know
			p.Withdrawn = decimal.Zero
			for i := range p.Orders {
				p.Orders[i].Replace = false
			}
		}
		step.Positions = append(step.Positions, p)
	}
	step.Orders = slices.Clone(b.sending)
	step.Time, step.Price, step.PriceTime = b.in.Time, b.price.Decimal(), b.priced
	slices.SortFunc(step.Positions, func(a, b *strategy.Position) int { return cmp.Compare(a.Number, b.Number) })
	return step, nil
}

// Changed returns the positions that have changed since the previous call or step. An owner without
// a replicated log calls it instead of Step. The positions are valid until the next call of another
// method.
func (b *Book) Changed() []*strategy.Position {
	// This includes what was planned after the Commit action. The log must check all new orders.
	b.sending, b.planned, b.changed = b.planned, b.sending[:0], false
	return b.positions.takeChanged()
}

// Flush requests a Commit if something has changed that the protocol does not need in the log at
// once, such as a partial fill.
func (b *Book) Flush(now exchange.Micros) {
	if b.positions.anyChanged() {
		b.changed = true
		b.finish(now)
	}
}
