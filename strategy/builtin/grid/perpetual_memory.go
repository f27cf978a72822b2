package grid

import (
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// holding is the memory of a grid on a perpetual: what must outlast the reopening of its position.
type holding struct {
	// Lot is computed from the present budget when the grid starts, and when it gets other Settings. In between, the losses that its
	// sales realize do not change it, since the lots have reserved them.
	Settings string          `json:"settings"`
	Lot      decimal.Decimal `json:"lot"`

	Position int64      `json:"position,omitempty"` // the number of the latest one that has bought
	Reopened []purchase `json:"reopened,omitempty"` // the purchases that it has taken over
	Next     []purchase `json:"next,omitempty"`     // those that its sale passes on
}

// purchase is a part of a position.
type purchase struct {
	Quantity decimal.Decimal `json:"quantity"`
	Price    decimal.Decimal `json:"price"` // with the fee
}

// recall returns the memory for a position, and whether it differs from the stored one. A position with another leverage keeps its lots
// while the grid may not buy, and so cannot reopen it.
func (g *contracts) recall(stored any, p *strategy.Position, mayBuy bool) (h holding, changed bool) {
	h, _ = stored.(holding)
	h.Lot = g.symbol.FloorQuantity(h.Lot) // the exchange can change its step size
	keepsLots := !mayBuy && g.hasOtherLeverage(p)
	if h.Settings != g.settings && !keepsLots || h.Lot.Sign() <= 0 {
		h.Settings, h.Lot = g.settings, g.newLot()
		changed = true
	}
	begun := h.begin(p)
	return h, changed || begun
}

// begin passes the purchases of the previous position on to a new one, and reports whether the position is new.
func (h *holding) begin(p *strategy.Position) bool {
	if p.Bought.IsZero() || p.Number == h.Position {
		return false
	}
	h.Reopened, h.Next = h.Next, nil
	h.Position = p.Number
	return true
}

// purchases returns what the position holds, the oldest first. Each sale has sold the latest purchases.
func (h *holding) purchases(p *strategy.Position) (held []purchase) {
	var total decimal.Decimal
	reopened, fee := h.Reopened, p.EntryFeeRate()
	for i := range p.Orders {
		o := &p.Orders[i]
		quantity, value := o.Booked()
		switch {
		case quantity.IsZero():
		case o.Opens():
			price := value.Add(p.Signed(value.Mul(fee))).Div(quantity)
			total = total.Add(quantity)
			if reopened != nil { // the first entries stand for the purchases that they reopen
				held = oldest(reopened, total)
			}
			if rest := total.Sub(quantityOf(held)); rest.Sign() > 0 {
				held = append(held, purchase{rest, price})
			}
			if !total.LessThan(quantityOf(reopened)) {
				reopened = nil
			}
		default:
			total = total.Sub(quantity)
			held, reopened = oldest(held, total), nil
		}
	}
	return oldest(held, p.Held)
}

func quantityOf(all []purchase) (sum decimal.Decimal) {
	for _, p := range all {
		sum = sum.Add(p.Quantity)
	}
	return sum
}

// oldest returns a copy of the first purchases, up to a quantity.
func oldest(all []purchase, quantity decimal.Decimal) (first []purchase) {
	for _, p := range all {
		if quantity.Sign() <= 0 {
			break
		}
		p.Quantity = decimal.Min(p.Quantity, quantity)
		first, quantity = append(first, p), quantity.Sub(p.Quantity)
	}
	return first
}

// Unrealized implements strategy.Scaler.
func (*contracts) Unrealized(p *strategy.Position, memory any, price decimal.Decimal) (profit decimal.Decimal) {
	h, _ := memory.(holding)
	h.begin(p)
	for _, held := range h.purchases(p) {
		profit = profit.Add(p.Signed(price.Sub(held.Price)).Mul(held.Quantity))
	}
	return profit
}
