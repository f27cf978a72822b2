package symbols

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// A symbol gets its settings only when no member can mishandle it. Nothing can start or assign a symbol without settings.

// needs returns the cluster version that a symbol needs, and why.
func needs(s *exchange.Symbol) (_ strategy.ClusterVersion, reason string) {
	switch {
	case s.Perpetual():
		return strategy.V07, "is a perpetual, which nodes before release 0.7 cannot trade: run 'hedgehog cluster upgrade'"
	case s.Fine():
		return strategy.V05, "has more than 8 decimal places, which nodes of release 0.4 cannot trade"
	default:
		return strategy.V02, ""
	}
}

// usable deletes the symbols that need a later version.
func usable(symbols []exchange.Symbol, version strategy.ClusterVersion) []exchange.Symbol {
	return slices.DeleteFunc(symbols, func(s exchange.Symbol) bool {
		needed, _ := needs(&s)
		return version.Before(needed)
	})
}

// holdBack returns the sorted names of the symbols that may have settings now. If others have to wait, held is the cluster's version.
func (r *Registry) holdBack(info exchange.ExchangeInfo) (names []string, held strategy.ClusterVersion) {
	listed, version := len(info.Symbols), r.member.Version()
	if info.Symbols = usable(slices.Clone(info.Symbols), version); len(info.Symbols) < listed {
		held = version
	}
	return info.Names(), held
}

// awaitUpgrade reports whether symbols that were held back may have settings now. That can change when the channel is
// closed. It is nil if no symbol waits.
func (r *Registry) awaitUpgrade() (changed <-chan struct{}, upgraded bool) {
	r.mu.Lock()
	held := r.held
	r.mu.Unlock()
	if held == 0 {
		return nil, false
	}
	changed = r.member.Changed()
	return changed, r.member.Version() != held
}

// checkVersion returns replicated.ErrOlderPeer if a member cannot trade the symbol.
func (r *Registry) checkVersion(s *exchange.Symbol) error {
	if needed, reason := needs(s); reason != "" && !r.member.AllKnow(needed) {
		return fmt.Errorf("%w: %s %s", replicated.ErrOlderPeer, s.Name, reason)
	}
	return nil
}
