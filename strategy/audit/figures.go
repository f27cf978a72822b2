package audit

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

const (
	// figuresWait is how long a position's figures must differ before that is a finding. Its bills are read twice meanwhile.
	figuresWait = 3 * exchange.Minute
	// walletWait is the same for a wallet. It is longer than traders wait for late bills.
	walletWait = 13 * exchange.Minute
	// walletFor is how long a wallet's difference is a finding.
	walletFor = exchange.Hour
)

var (
	// marginTolerance is a fraction of a position's value. The exchange can take fees from the margin.
	marginTolerance = decimal.New(5, -3)
	// entryTolerance is a fraction of the entry price, which the exchange rounds.
	entryTolerance = decimal.New(5, -4)
	// walletTolerance is in the quote asset, and covers rounding.
	walletTolerance = decimal.New(1, -2)
)

func near(a, b, tolerance decimal.Decimal) bool { return !a.Sub(b).Abs().GreaterThan(tolerance) }

// checkFigures finds the positions that have the exchange's size, but not its leverage, entry price or margin. The user's own trades
// change these, so such positions are left out.
func checkFigures(r *Reading) (found []Finding) {
	for _, there := range r.Account.Positions {
		m := r.Markets[there.Symbol]
		if m == nil {
			continue
		}
		_, p, size := m.contracts()
		if p == nil || p.Mixed || there.Cross || !there.Size.Equal(size) {
			continue
		}
		f := Finding{Kind: Figures, Key: fmt.Sprint("figures ", p.Symbol, " ", p.Number), Symbol: p.Symbol, Book: p.Book, Number: p.Number,
			Harmless: true, Advice: "Check the position at the exchange, or close it with 'hedgehog position close'"}
		entry, margin := p.AveragePrice(), p.Margin().Add(p.OpenFunding())
		switch {
		case there.Leverage != 0 && there.Leverage != p.Leverage:
			f.Reason = fmt.Sprintf("the position has leverage %d at the exchange, but its stop is set for %d", there.Leverage, p.Leverage)
		case there.Entry.IsPositive() && !near(there.Entry, entry, entry.Mul(entryTolerance).Add(exchange.Units(1).Decimal())):
			f.Reason = "the position has another entry price at the exchange, so its profit and its exits may be wrong"
		case there.Margin.IsZero() || near(there.Margin, margin, p.Notional.Mul(marginTolerance)):
			continue
		case there.Margin.LessThan(margin):
			f.Reason = "the position has less margin at the exchange, so its stop allows a larger part of it to be lost"
			f.Advice = "Look for funding in the exchange's transaction history. Add the margin there, or use 'hedgehog position close'"
		default:
			f.Reason = "the position has more margin at the exchange, so a liquidation would cost more than the strategy shows"
			f.Advice = "Unless you have added it, remove it there, or close the position with 'hedgehog position close'"
		}
		found = append(found, f)
	}
	return found
}

// Wallet follows the rest of a futures wallet: what it has beside the books' cash and margins. While nobody else uses the
// account, the rest stays the same.
type Wallet struct {
	// Agreed is the rest that counts as right, and AgreedAt the latest reading that had it; 0: none is known yet.
	Agreed   decimal.Decimal `json:"agreed"`
	AgreedAt exchange.Micros `json:"agreed_us,omitempty"`
	// Other is a different rest, which readings have had from Since on; 0: there is none.
	Other decimal.Decimal `json:"other"`
	Since exchange.Micros `json:"since_us,omitempty"`
	// Last is the rest in the latest reading. An order in flight changes it for one reading, which does not replace Other.
	Last decimal.Decimal `json:"last"`
	// Found is when the exchange's list of income has failed to explain Other; 0: it has not.
	Found exchange.Micros `json:"found_us,omitempty"`
}

// rests returns the rest of each wallet from which books trade.
func (r *Reading) rests() map[string]decimal.Decimal {
	if !r.Account.Traits.SharedPosition {
		return nil
	}
	rests := make(map[string]decimal.Decimal)
	for asset, cash := range r.Cash {
		rests[asset] = r.Account.Total(asset).Sub(cash)
	}
	for _, b := range r.books() {
		for _, p := range b.Positions {
			if rest, ok := rests[b.State.Totals.Asset]; ok && r.Account.Traits.MarginInBalance {
				rests[b.State.Totals.Asset] = rest.Sub(p.Margin())
			}
		}
	}
	return rests
}

// isDue reports whether a rest has differed for so long that the list of income must explain it.
func (w Wallet) isDue(rest decimal.Decimal, now exchange.Micros) bool {
	return w.Since != 0 && w.Found == 0 && now-w.Since >= walletWait && near(rest, w.Other, walletTolerance)
}

// DueWallets returns the assets for which the reading after r needs Account.UsedByOthers, each with the time from which that counts.
func (r *Report) DueWallets(in *Reading) map[string]exchange.Micros {
	due := make(map[string]exchange.Micros)
	for asset, rest := range in.rests() {
		if w := r.Wallets[asset]; w.isDue(rest, in.Time) {
			if due[asset] = w.AgreedAt; w.AgreedAt == 0 {
				due[asset] = w.Since
			}
		}
	}
	return due
}

// follow returns the wallet of an asset after a reading. The first rest must last too, since bills can be missing at the start.
func (w Wallet) follow(in *Reading, asset string, rest decimal.Decimal) Wallet {
	agreed := Wallet{Agreed: rest, AgreedAt: in.Time, Last: rest}
	others, asked := in.Account.UsedByOthers[asset]
	switch due := w.isDue(rest, in.Time); {
	case w.AgreedAt != 0 && near(rest, w.Agreed, walletTolerance):
		return agreed
	case w.Found != 0 && in.Time-w.Found >= walletFor && near(rest, w.Other, walletTolerance):
		return agreed
	case due && !asked: // ask again in a minute
		w.Since = in.Time - walletWait + exchange.Minute
	case due && (others || w.AgreedAt == 0):
		return agreed
	case due:
		w.Found = in.Time
	case w.Since == 0, near(rest, w.Last, walletTolerance) && !near(rest, w.Other, walletTolerance):
		w.Other, w.Since = rest, in.Time
	}
	w.Last = rest
	return w
}

// followFigures sets the Wallets and the Doubts of the report after r, and adds the findings that have waited long enough.
func (r *Report) followFigures(in *Reading, next *Report) {
	next.Wallets, next.Doubts = make(map[string]Wallet), checkFigures(in)
	setSince(next.Doubts, r.Doubts, in.Time)
	slices.SortFunc(next.Doubts, compareKeys)
	for _, f := range next.Doubts {
		if in.Time-f.Since >= figuresWait {
			next.Findings = append(next.Findings, f)
		}
	}
	for asset, rest := range in.rests() {
		w := r.Wallets[asset].follow(in, asset, rest)
		if next.Wallets[asset] = w; w.Found != 0 {
			next.Findings = append(next.Findings, Finding{
				Kind: Figures, Key: "wallet " + asset, Symbol: asset, Number: NoPosition, Harmless: true, Since: w.AgreedAt,
				Asset: asset, Amount: w.Other.Sub(w.Agreed),
				Reason: "the wallet has not changed by the strategies' profit, and no transfer or trade of your own explains that",
				Advice: "The profit and the loss limits lack the difference, which 'hedgehog reconcile --json' shows. " +
					"Look for funding or a liquidation fee in the exchange's transaction history",
			})
		}
	}
	slices.SortFunc(next.Findings, compareKeys)
}

// LacksBills reports whether a perpetual's figures or a wallet differ, which a late bill can explain.
func (r *Report) LacksBills(symbol string) bool {
	for _, w := range r.Wallets {
		if w.AgreedAt != 0 && w.Since != 0 && r.Time-w.Since >= LastsFor {
			return true
		}
	}
	return slices.ContainsFunc(r.Doubts, func(f Finding) bool { return f.Symbol == symbol && r.Time-f.Since >= LastsFor })
}

// UsedByOthers reports whether anything but the books' positions has changed the wallet of an asset, given the exchange's list of
// income and the positions of the same period.
func UsedByOthers(asset string, incomes []exchange.Income, positions []*strategy.Position) bool {
	if slices.ContainsFunc(positions, func(p *strategy.Position) bool { return p.Mixed }) {
		return true
	}
	return slices.ContainsFunc(incomes, func(in exchange.Income) bool {
		return in.Asset == asset && !slices.ContainsFunc(positions, func(p *strategy.Position) bool {
			// The list cuts times down to the second, and funding is paid some seconds after it is due.
			return p.Symbol == in.Symbol && p.Since != 0 && p.Since-exchange.Second < in.Time && (p.End == 0 || in.Time <= p.End+exchange.Minute)
		})
	})
}
