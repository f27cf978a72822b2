package backtest

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/optimize"
)

// load reads all trades into memory. Together with those that h has, they may use memory bytes.
func load(c *cli.Context, src *tradeSource, memory int64, h *heap) (*optimize.Trades, error) {
	before := h.kept
	trades := optimize.NewTrades(memory - before)
	var read atomic.Int64
	began := time.Now()
	defer command.ShowProgress(c, func() string {
		return fmt.Sprintf("%s: %d trades read, %s", src.symbol, read.Load(), command.FormatProgress(began, src.done.Get()))
	})()
	for batch, err := range src.trades(c.Context) {
		if err == nil {
			err = trades.Add(batch)
		}
		if err == nil {
			err = context.Cause(c.Context)
		}
		if errors.Is(err, optimize.ErrMemory) {
			return nil, fmt.Errorf("%w: choose a shorter period with --from and --to, or allow more with --memory", err)
		}
		if err != nil {
			return nil, err
		}
		read.Store(trades.Count())
		h.keep(before + trades.Size())
	}
	if trades.Count() == 0 {
		return nil, src.noTradesError(c.Context)
	}
	return trades, nil
}

// heap lets about the same amount of garbage pile up, however many trades are kept. By default it would be as much as is
// kept: twice the memory for many trades, and constant collections for few.
type heap struct {
	kept     int64 // bytes
	percent  int   // given to the collector; 0: it has its own
	original int
}

// The garbage between two collections, and what a search keeps besides the trades, in bytes.
const garbage, overhead = 64 << 20, 16 << 20

// keep notes how many bytes are kept.
func (h *heap) keep(size int64) {
	h.kept = size
	if percent := int(max(100*garbage/(size+overhead), 1)); percent != h.percent {
		if before := debug.SetGCPercent(percent); h.percent == 0 {
			h.original = before
		}
		h.percent = percent
	}
}

// restore gives the collector its setting back.
func (h *heap) restore() {
	if h.percent != 0 {
		debug.SetGCPercent(h.original)
	}
}
