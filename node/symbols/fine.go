package symbols

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// Nodes of release 0.4 cannot read the prices or quantities of a fine symbol, one with more than 8 decimal places. It gets
// its settings only when they cannot be members any more. Nothing can start or assign a symbol without settings.

// holdBack returns the sorted names of the symbols that may have settings now, and reports whether others have to wait.
func (r *Registry) holdBack(info exchange.ExchangeInfo) (names []string, held bool) {
	listed := len(info.Symbols)
	if r.member.Version().Before(strategy.V05) {
		info.Symbols = slices.DeleteFunc(slices.Clone(info.Symbols), func(s exchange.Symbol) bool { return s.Fine() })
	}
	return info.Names(), len(info.Symbols) < listed
}

// awaitUpgrade reports whether symbols that were held back may have settings now. That can change when the channel is
// closed. It is nil if no symbol waits.
func (r *Registry) awaitUpgrade() (changed <-chan struct{}, upgraded bool) {
	r.mu.Lock()
	held := r.held
	r.mu.Unlock()
	if !held {
		return nil, false
	}
	changed = r.member.Changed()
	return changed, !r.member.Version().Before(strategy.V05)
}

func errHeldBack(symbol string) error {
	return fmt.Errorf("%w: %s has more than 8 decimal places, which nodes of release 0.4 cannot trade", replicated.ErrOlderPeer, symbol)
}
