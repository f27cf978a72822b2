package link

import (
	"context"
	"sync"
	"time"

	"hedgehog/exchange"
)

// The pauses between two reads of the margin tiers, and after one that has failed.
const tiersRefresh, tiersRetry = 6 * time.Hour, 5 * time.Minute

// TierReader returns the margin tiers of all perpetuals, by symbol.
type TierReader func(context.Context) (map[string][]exchange.MarginTier, error)

// Tiers has the margin tiers of perpetuals. They are read in the background, since that can take many requests. It is safe for
// concurrent use, and the zero value is empty.
type Tiers struct {
	mu       sync.Mutex
	bySymbol map[string][]exchange.MarginTier
	awaited  bool // the first read is under way
}

// Run is Link.Run, and keeps the tiers up to date meanwhile.
func (t *Tiers) Run(ctx context.Context, l *Link, read TierReader) error {
	t.mu.Lock()
	t.awaited = true
	t.mu.Unlock()
	var reading sync.WaitGroup
	defer reading.Wait()
	reading.Go(func() {
		for ctx.Err() == nil {
			pause := tiersRefresh
			if err := t.refresh(ctx, read); err != nil && ctx.Err() == nil {
				l.log.Warn("maintenance margins not read", "error", err)
				pause = tiersRetry
			}
			_ = exchange.Sleep(ctx, pause)
		}
	})
	return l.Run(ctx)
}

func (t *Tiers) refresh(ctx context.Context, read TierReader) error {
	tiers, err := read(ctx)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.awaited = false; err == nil {
		t.bySymbol = tiers
	}
	return err
}

// AddTo gives the symbols their tiers, as far as they are known.
func (t *Tiers) AddTo(info *exchange.ExchangeInfo) {
	t.mu.Lock()
	defer t.mu.Unlock()
	info.TiersAwaited = t.awaited
	for i := range info.Symbols {
		info.Symbols[i].Tiers = t.bySymbol[info.Symbols[i].Name]
	}
}
