package performance

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

const (
	// SharePlaces is the number of decimal places of a fraction.
	SharePlaces = 8
	// ValuePlaces is the number of decimal places of an amount in the quote asset: those of a plain price plus those of
	// a plain quantity.
	ValuePlaces = 2 * exchange.UnitPlaces
)

// Drawdown finds the fall of an account's equity that is the largest fraction of the peak before it.
type Drawdown struct {
	peak       decimal.Decimal // highest equity so far
	bottom     decimal.Decimal // below this equity, the fall is a larger fraction than any before
	fall, from decimal.Decimal // the largest fall, and the peak before it
	// A deposit raises the peak in proportion to the equity. surplus is by how much that has exceeded the deposits since the peak.
	surplus decimal.Decimal
	lost    decimal.Decimal // fall without the surplus
}

// NewDrawdown returns the drawdown of an account with a positive initial equity.
func NewDrawdown(initial decimal.Decimal) Drawdown {
	return Drawdown{peak: initial, bottom: initial, from: decimal.New(1, 0)}
}

// Record takes the next equity.
func (d *Drawdown) Record(equity decimal.Decimal) {
	switch {
	case equity.GreaterThan(d.peak):
		d.setPeak(equity)
		d.surplus = decimal.Zero
	case equity.LessThan(d.bottom):
		d.fall, d.from, d.bottom = d.peak.Sub(equity), d.peak, equity
		d.lost = d.fall.Sub(d.surplus)
	}
}

// Deposit takes an amount that is added to the present equity. It counts neither as a gain nor against a loss.
func (d *Drawdown) Deposit(equity, amount decimal.Decimal) {
	rise := amount
	if equity.Sign() > 0 {
		rise = d.peak.Mul(amount).DivRound(equity, ValuePlaces)
	}
	d.setPeak(d.peak.Add(rise))
	d.surplus = d.surplus.Add(rise.Sub(amount))
}

func (d *Drawdown) setPeak(peak decimal.Decimal) {
	fall, _ := peak.Mul(d.fall).QuoRem(d.from, ValuePlaces)
	d.peak, d.bottom = peak, peak.Sub(fall)
}

// Range returns the equities from which to which Record changes nothing.
func (d *Drawdown) Range() (bottom, peak decimal.Decimal) { return d.bottom, d.peak }

// Max returns the maximum drawdown, as an amount and as a fraction of the peak before it.
func (d *Drawdown) Max() (amount, share decimal.Decimal) {
	return d.lost, d.fall.DivRound(d.from, SharePlaces)
}
