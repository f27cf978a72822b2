package parts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"hedgehog/cluster"
	"hedgehog/data/collector"
	"hedgehog/exchange"
	"hedgehog/storage/replicated"
)

const (
	// watermarkEvery is the shortest time between two reports of how far trades are stored. A new
	// owner fetches again what was stored after the last one.
	watermarkEvery = time.Second
	// Every node writes about 20 KB for a report. So it waits for maxWatermarkAge, unless a symbol has
	// maxWatermarkLag new trades, which any exchange returns in one request.
	maxWatermarkAge = 20 * time.Second
	maxWatermarkLag = 100
	// Collected trades wait in memory for flushPerSymbol times the number of symbols with new ones, since each rewrites a block
	// and an index entry. Watermarks wait at least as long.
	flushPerSymbol               = 600 * time.Millisecond
	minFlushPause, maxFlushPause = 5 * time.Second, time.Minute
	// watermarkTimeout is how long the first trades of a symbol wait in memory for the
	// cluster to know its watermark. It is longer than an election. Without a majority the
	// trades are stored after it nevertheless.
	watermarkTimeout = 3 * time.Second
	// watermarkPause is the time between two attempts to set a watermark. It is not a divisor of
	// any timeout, so that the two never coincide.
	watermarkPause = 47 * time.Millisecond
)

// ReportWatermarks regularly writes buffered trades, and commits the highest stored trade id of each symbol of the node,
// until ctx ends.
func (r *Runner) ReportWatermarks(ctx context.Context) error {
	ticker := time.NewTicker(watermarkEvery)
	defer ticker.Stop()
	reported := make(map[string]int64)
	var sinceFlush, sinceReport time.Duration
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		change := r.watermarks(reported)
		sinceFlush, sinceReport = sinceFlush+watermarkEvery, sinceReport+watermarkEvery
		pause := min(max(time.Duration(len(change.Watermarks))*flushPerSymbol, minFlushPause), maxFlushPause)
		due := len(change.Watermarks) > 0 && (sinceReport >= cmp.Or(r.config.WatermarkAge, max(maxWatermarkAge, pause)) || r.urgent(change, reported))
		if due || sinceFlush >= pause {
			r.flush(ctx, change)
			sinceFlush = 0
		}
		if !due || len(change.Watermarks) == 0 {
			continue
		}
		if _, err := r.report(ctx, change); err != nil {
			r.log.Debug("watermarks not reported, trying again", "error", err)
			continue
		}
		maps.Copy(reported, change.Watermarks)
		sinceReport = 0
	}
}

// urgent reports whether a symbol's watermark must not wait for maxWatermarkAge. A new owner has to
// fetch the trades after it within the backfill limit.
func (r *Runner) urgent(change *replicated.WatermarksChange, reported map[string]int64) bool {
	for symbol, id := range change.Watermarks {
		last, known := reported[symbol]
		if !known || id < last || id-last >= min(maxWatermarkLag, r.config.MaxBackfill/10) {
			return true
		}
	}
	return false
}

// flush writes all buffered trades, and removes the symbols for which that fails from change. Their collectors
// get the error with the next trade, and report it.
func (r *Runner) flush(ctx context.Context, change *replicated.WatermarksChange) {
	if r.db.Market.Flush(ctx, "") == nil {
		return
	}
	maps.DeleteFunc(change.Watermarks, func(symbol string, _ int64) bool { return r.db.Market.Buffered(symbol) })
}

// watermarks returns the watermarks that differ from the reported ones. They can be lower,
// since the exchange's ids can start again.
func (r *Runner) watermarks(reported map[string]int64) *replicated.WatermarksChange {
	change := r.newWatermarks()
	for symbol, a := range r.member.State().Assignments {
		if a.Node != r.member.Name() {
			continue
		}
		c := r.view(symbol).collector.Load()
		if c == nil {
			continue
		}
		if id := c.Stats().LastTradeID; id > 0 && id != reported[symbol] {
			change.Watermarks[symbol], change.Epochs[symbol] = id, int64(a.Epoch)
		}
	}
	return change
}

func (r *Runner) newWatermarks() *replicated.WatermarksChange {
	return &replicated.WatermarksChange{Node: r.member.Name(), Epochs: make(map[string]int64), Watermarks: make(map[string]int64)}
}

// report syncs the stored trades to the disk and then commits their watermarks. No node fetches
// trades below a watermark again, so they must survive a power failure. It returns
// the number of symbols that the node still owns.
func (r *Runner) report(ctx context.Context, change *replicated.WatermarksChange) (owned int, err error) {
	if err := r.addSkipped(ctx, change); err != nil {
		return 0, err
	}
	if err := r.db.File.Sync(ctx); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, watermarkEvery)
	defer cancel()
	result, err := r.member.Propose(ctx, replicated.Command{Watermarks: change})
	return result.Applied, err
}

// beginCollecting is called before a collector stores its first trade. It returns when the
// symbol has a watermark and all trades before the first one are stored. Otherwise a new
// owner could start anywhere and leave a gap.
func (r *Runner) beginCollecting(ctx context.Context, symbol string, first int64) error {
	limited, cancel := context.WithTimeout(ctx, watermarkTimeout)
	defer cancel()
	// There is no id before 0. If the first trade is 0 and the node crashes before it has stored
	// it, the stored trades start with 1, without a gap.
	watermark, err := r.firstWatermark(limited, symbol, max(first-1, 0))
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		r.log.Warn("trades stored before the cluster has a watermark for them", "symbol", symbol, "first_id", first, "error", err)
		return nil
	}
	stored, _, err := r.db.Market.LastTradeID(ctx, symbol)
	if err != nil {
		return err
	}
	return r.storeMissed(ctx, symbol, max(stored, watermark)+1, first-1)
}

// firstWatermark returns the symbol's watermark. If there is none, the owner sets it to
// last, and other nodes wait for that.
func (r *Runner) firstWatermark(ctx context.Context, symbol string, last int64) (int64, error) {
	for {
		// The order matters: a former owner has set the watermark before the symbol is ours.
		a := r.member.State().Assignments[symbol]
		id, known, err := r.db.Replicated.Watermark(ctx, symbol)
		switch {
		case err != nil:
		case known:
			return id, nil
		case a.Node != r.member.Name():
			err = errNotOwner
		default:
			if err = r.setWatermark(ctx, a, last); err == nil {
				return last, nil
			}
		}
		if ended := exchange.Sleep(ctx, watermarkPause); ended != nil {
			return 0, fmt.Errorf("%w: %w", ended, err)
		}
	}
}

// errNotOwner is returned while another node has to set the watermark.
var errNotOwner = errors.New("the symbol's owner has not set its watermark yet")

// setWatermark commits the first watermark of a symbol that this node owns.
func (r *Runner) setWatermark(ctx context.Context, a cluster.Assignment, id int64) error {
	return r.setTogether(ctx, a, id, func(ctx context.Context, change *replicated.WatermarksChange) error {
		owned, err := r.report(ctx, change)
		if err == nil && owned < len(change.Watermarks) {
			err = errNotOwner // of one of them; the others find theirs set
		}
		return err
	})
}

// firstWatermarks are the first watermarks of symbols that are committed together.
type firstWatermarks struct {
	change *replicated.WatermarksChange
	done   chan struct{} // closed when err is set
	err    error
}

// setTogether waits a moment for the first watermarks of other symbols, because many symbols may
// begin to be collected at once, and commits them together.
func (r *Runner) setTogether(ctx context.Context, a cluster.Assignment, id int64, commit func(context.Context, *replicated.WatermarksChange) error) error {
	r.mu.Lock()
	w, joined := r.first, r.first != nil
	if !joined {
		w = &firstWatermarks{change: r.newWatermarks(), done: make(chan struct{})}
		r.first = w
	}
	w.change.Epochs[a.Symbol], w.change.Watermarks[a.Symbol] = int64(a.Epoch), id
	r.mu.Unlock()
	if joined {
		select {
		case <-w.done:
			return w.err
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	err := exchange.Sleep(ctx, watermarkPause)
	r.mu.Lock()
	r.first = nil
	r.mu.Unlock()
	if err == nil {
		err = commit(ctx, w.change)
	}
	w.err = err
	close(w.done)
	return err
}

// storeMissed fetches and stores the trades from first to last. They are missing if the
// stream began before the symbol had a watermark.
func (r *Runner) storeMissed(ctx context.Context, symbol string, first, last int64) error {
	if first > last || last-first >= r.config.MaxBackfill { // too many: the streamer has skipped them
		return nil
	}
	var missed collector.Batch
	for t, err := range exchange.TradeRange(ctx, r.client, symbol, first, last) {
		if err != nil {
			return err
		}
		missed.Trades = append(missed.Trades, t)
	}
	return store{r.db}.Write(ctx, missed)
}
