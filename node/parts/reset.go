package parts

import (
	"context"
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
)

// idsRestarted handles a reset of the exchange, after which trade ids start again and all orders are
// gone. The testnet is reset about once a month. The symbol's streamer calls idsRestarted, which
// stops all parts of the symbol, deletes the old trades and orders, and starts the parts again. It
// returns when ctx ends, because the streamer is one of these parts.
//
// If the stored trades are from another exchange, idsRestarted deletes nothing and returns an error.
func (r *Runner) idsRestarted(ctx context.Context, symbol string, newest int64) error {
	imported, err := r.db.Market.HasImported(ctx, symbol, 0)
	if err != nil {
		return err
	}
	if r.config.Generated && !imported {
		return fmt.Errorf("the stored trades of %s are ahead of this machine's clock: correct the clock, wait, or give the node another --data-dir", symbol)
	}
	if imported || r.config.KeepsIDs {
		return fmt.Errorf("the data directory has trades of %s from another exchange than %s, with higher ids: give the node another one with --data-dir", symbol, r.config.Exchange)
	}
	r.mu.Lock()
	g := r.groupLocked(symbol)
	r.mu.Unlock()
	g.restart(func(ctx context.Context) error { return r.forget(ctx, symbol, newest) })
	<-ctx.Done()
	return context.Cause(ctx)
}

// forget deletes the symbol's trades, open orders and watermark. No part of the symbol runs
// meanwhile. newest is the id of the exchange's newest trade.
func (r *Runner) forget(ctx context.Context, symbol string, newest int64) error {
	r.view(symbol).collector.Store(nil) // its last trade id is no longer valid
	trades, err := r.db.Market.DeleteTrades(ctx, symbol)
	if err != nil {
		return err
	}
	r.log.Info("stored trades deleted, since the exchange's trade ids have started again", "symbol", symbol, "trades", trades)
	ctx, cancel := context.WithTimeout(ctx, watermarkTimeout)
	defer cancel()
	for {
		// Only the owner resets the watermark. Its streamer sees the same.
		a := r.member.State().Assignments[symbol]
		watermark, _, err := r.db.Replicated.Watermark(ctx, symbol)
		if err != nil || watermark <= newest || a.Node != r.member.Name() {
			return err
		}
		_, err = r.member.Propose(ctx, replicated.Command{Watermarks: &replicated.WatermarksChange{Reset: true, Node: a.Node,
			Epochs: map[string]int64{symbol: int64(a.Epoch)}, Watermarks: map[string]int64{symbol: max(newest, 0)}}})
		if ended := exchange.Sleep(ctx, watermarkPause); ended != nil { // until the change is applied here
			return fmt.Errorf("reset the watermark of %s: %w", symbol, errors.Join(ended, err))
		}
	}
}
