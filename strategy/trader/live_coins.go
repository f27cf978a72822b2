package trader

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Coins is what the account shows of a book's base asset.
type Coins struct {
	Free    decimal.Decimal
	Missing decimal.Decimal // how much less the account has than all books hold
	// Sales are the account's latest sales in the symbol that no book has ordered or booked, oldest first.
	Sales []exchange.Fill
	// Others are the open positions of the other books with that asset. They are known whenever Sales are.
	Others []*strategy.Position
	// Fees is what other books have paid in the asset since the book's oldest position was opened.
	Fees decimal.Decimal
	// UnlockedStops is the trait of the exchange.
	UnlockedStops bool
	// Alone says that no other book holds the asset or can get some.
	Alone bool
}

// Available takes the outcome of a Balance action.
func (b Live) Available(now exchange.Micros, coins Coins) {
	b.now, b.ledger.outflow = now, coins
	b.syncPrice()
	holders := b.ledger.holders()
	missing := coins.Missing.Sub(b.ledger.soldByOlder(holders))
	b.executor.balanceRead(coins.Free, missing)
	b.executor.noteAlone(&coins)
	b.planner.checkDust(missing)
	lacking, underStops := b.ledger.lacking(holders)
	if b.ledger.movedSinceRead && lacking.Sign() > 0 && len(coins.Sales) > 0 { // the book's own orders may explain the difference
		lacking, b.executor.balance.needed = decimal.Zero, true
	}
	for _, h := range holders {
		lacking = lacking.Sub(b.writeOff(h, decimal.Min(lacking, h.unlocked())))
	}
	for _, h := range holders {
		if part := decimal.Min(lacking, h.underStops()); underStops && part.Sign() > 0 && !h.shortage.refused {
			lacking = lacking.Sub(b.writeOff(h, part))
		}
	}
	opened := lastOpened(holders) // an older position can have offered that one's coins in place of its own
	for _, h := range holders {
		if part := decimal.Min(lacking, b.ledger.soldBefore(h, opened)); part.Sign() > 0 && !h.shortage.refused {
			lacking = lacking.Sub(b.writeOff(h, part))
		}
	}
	b.replan()
	b.finish(now)
}

// writeOff takes the coins out of a position that have left the account, and returns their quantity. most limits what counts as sold
// elsewhere, unless the position was released or a sale was refused.
func (b Live) writeOff(h holder, most decimal.Decimal) decimal.Decimal {
	p, held := h.position, h.Held
	switch {
	case h.foreign:
		left := b.ledger.leaveSales(p, most)
		b.executor.balance.needed = b.executor.balance.needed || left.Sign() > 0 // it may sell free coins instead
		return left
	case b.tick == 0 && !p.shortage.refused:
		b.executor.balance.needed = true // what is left may be dust, or not
		return decimal.Zero
	case p.Released && !p.live():
		b.ledger.writeOffAll(p)
	case p.shortage.refused:
		b.ledger.writeOff(p)
	case !b.ledger.writeOffSold(p, most):
		return decimal.Zero
	}
	gone := held.Sub(p.Held)
	b.planner.cancelOversold(p)
	b.planner.endIfDone(p)
	return gone
}

// BalanceFailed reports that the balance could not be read.
func (b Live) BalanceFailed(now exchange.Micros) {
	b.now = now
	b.executor.balance.missed = true
	b.executor.balance.retry(now)
	b.finish(now)
}

// SetCoins takes a change of the check's findings about the book's coins. While the account lacks some, the book buys nothing, and
// looks for their sale. Once they are back or free, a book that waits for them reads its balance at once.
func (b Live) SetCoins(now exchange.Micros, lacking bool) {
	b.now, b.coinsDiffer = now, lacking
	if lacking {
		b.executor.balance.request(now, true)
	} else {
		b.executor.balance.hasten(now)
		b.decide(strategy.Timer)
	}
	b.finish(now)
}

// ResumePurchases is called when LiveConfig.Informed may have become true. The purchases that have waited for it are tried at once.
func (b Live) ResumePurchases(now exchange.Micros) {
	for op, f := range b.executor.backoff.failures {
		if op.Purpose == Buying && f.until <= now+admissionDelay {
			b.executor.backoff.shorten(op, now)
		}
	}
	b.TimerFired(now)
}
