package trading

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// errOnlyRead makes Do return without waiting for the log, which may be the reason why the book does not trade.
var errOnlyRead = errors.New("the request has changed nothing")

// Why explains the state of the book. It is safe for concurrent use.
func (t *Trader) Why(ctx context.Context) trader.Why {
	var w trader.Why // may change after another error
	err := t.Do(ctx, func(_ trader.Control, now exchange.Micros) error {
		if w = t.book.Why(now); len(t.book.Candles().Missing()) > 0 {
			w.Blockers = append(w.Blockers, strategy.Blocker{Kind: strategy.BlockedCandles,
				Text: "the strategy " + cmp.Or(t.candles.wait, "is loading its candles")})
		} else if err := t.highs.unread.Err; err != nil {
			w.Blockers = append(w.Blockers, strategy.Blocker{Kind: strategy.BlockedCandles, Text: err.Error()})
		}
		if t.lacksFills() {
			w.Blockers = slices.DeleteFunc(w.Blockers, func(b strategy.Blocker) bool { return b.Text == trader.AwaitsTurn })
			w.Blockers = append(w.Blockers, strategy.Blocker{Kind: strategy.BlockedNode,
				Text: "purchases wait until the exchange has reported what became of the symbol's orders"})
		}
		for i := range w.Blockers {
			if w.Blockers[i].Text == trader.AwaitsTurn && t.balances.wanted {
				w.Blockers[i].Text = "purchases wait until the account has shown that the strategy's coins are still there"
			}
		}
		return errOnlyRead
	})
	if !errors.Is(err, errOnlyRead) {
		return notRunning("the strategy is busy or restarting: try again")
	}
	return w
}

// Why explains the state of a book whose symbol this node owns. failure is the error that ended its previous trader, or "".
func (bs *Books) Why(ctx context.Context, symbol string, book *strategy.Settings, failure string) trader.Why {
	if t, err := bs.Trader(symbol, book.Book); err == nil {
		w := t.Why(ctx)
		if bs.Steps.OverloadedSince(bs.node.ExchangeTime()) != 0 {
			w.Blockers = append(w.Blockers, strategy.Blocker{Kind: strategy.BlockedNode,
				Text: "the cluster is overloaded or slow, so orders are late, and purchases wait for sales: check 'hedgehog status'"})
		}
		return w
	}
	if book.Status == strategy.Off {
		return trader.Why{}
	}
	_, _, leased := bs.node.Member.Guard().Until(symbol)
	return notRunning(bs.view(symbol).whyNoTrader(book.Book, bs.node.MayTrade, leased, failure))
}

func (v *view) whyNoTrader(book string, hasKey, leased bool, failure string) string {
	switch status, refused := v.refused.Load(book); {
	case refused:
		return status.(Status).Blockers.String()
	case !hasKey:
		return "its node has no API key"
	case !leased:
		return "its node has no lease from the leader: check 'hedgehog cluster status'"
	case v.recovering.Load() > 0:
		return "trading begins about a minute after the cluster was recovered"
	case failure != "":
		return "the strategy is restarting after an error: " + failure
	default:
		return "the strategy is starting"
	}
}

func notRunning(text string) trader.Why {
	return trader.Why{Blockers: []strategy.Blocker{{Kind: strategy.BlockedNode, Text: text}}}
}
