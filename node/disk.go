package node

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"syscall"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/parts"
	"hedgehog/storage"
)

const (
	// diskCheckEvery is the time between two looks at the free space.
	diskCheckEvery = 10 * time.Second
	// Collecting stops with less free space than minFree bytes, or one part in minFreeShare of the file
	// system if that is less.
	minFree      = 1 << 30
	minFreeShare = 20
)

// DiskSpace returns the size of the file system with a directory, and what is free for this process, in bytes.
func DiskSpace(dir string) (free, total int64, err error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(dir, &s); err != nil {
		return 0, 0, fmt.Errorf("free space of %s: %w", dir, err)
	}
	return int64(s.Bavail) * int64(s.Bsize), int64(s.Blocks) * int64(s.Bsize), nil
}

// RoomForImports returns how many bytes imports and downloads may still write to a directory, which can be negative. They
// leave twice the space at which collecting stops, so that they cost neither collected trades nor trading.
func (e Environment) RoomForImports(dir string) int64 {
	if e.DiskSpace == nil {
		return math.MaxInt64
	}
	free, total, err := e.DiskSpace(dir)
	if err != nil {
		return math.MaxInt64 // diskWatch logs it
	}
	return free - 2*neededSpace(total)
}

// neededSpace returns the free bytes below which collecting stops on a file system of a size.
func neededSpace(total int64) int64 { return min(minFree, total/minFreeShare) }

// diskWatch stops collecting trades and candles while the disk is nearly full, so that there is room for
// what trading needs. Before that it deletes old trades, unless the node keeps all: the database then has
// free pages.
type diskWatch struct {
	dir       string
	space     func(dir string) (free, total int64, err error)
	every     time.Duration
	db        *storage.DB
	runner    *parts.Runner
	retention retention
	log       *slog.Logger

	problem atomic.Pointer[string]
}

// Run checks the free space until ctx ends.
func (d *diskWatch) Run(ctx context.Context) error {
	for {
		if err := d.check(ctx); err != nil && ctx.Err() == nil {
			d.log.Warn("free disk space unknown", "error", err)
		}
		if err := exchange.Sleep(ctx, d.every); err != nil {
			return err
		}
	}
}

// Problem returns the reason while nothing is collected, or "".
func (d *diskWatch) Problem() string {
	if p := d.problem.Load(); p != nil {
		return *p
	}
	return ""
}

func (d *diskWatch) check(ctx context.Context) error {
	paused := d.problem.Load() != nil
	free, enough, err := d.enough(ctx, paused)
	if err != nil {
		return err
	}
	if !enough && !paused && d.retention.keep > 0 {
		old := d.retention
		old.keep = leastRetention
		if err := old.prune(ctx); err != nil {
			d.log.Warn("old trades not deleted", "error", err)
		}
		if free, enough, err = d.enough(ctx, paused); err != nil {
			return err
		}
	}
	switch {
	case !enough:
		text := fmt.Sprintf("only %d MB are free for the data directory, so no trades and candles are stored", free>>20)
		d.problem.Store(&text)
		if !paused {
			d.log.Error("disk nearly full: trades and candles are not stored until there is room", "data_dir", d.dir, "free_bytes", free)
			d.runner.PauseCollecting(true)
		}
	case paused:
		d.problem.Store(nil)
		d.log.Info("trades and candles are stored again", "data_dir", d.dir, "free_bytes", free)
		d.runner.PauseCollecting(false)
	}
	return nil
}

// enough returns the free space, and whether it is enough to collect. Free pages of the database count too,
// but the other files need some space that is really free. While collecting is paused, it takes a quarter more
// to resume.
func (d *diskWatch) enough(ctx context.Context, paused bool) (free int64, enough bool, err error) {
	free, total, err := d.space(d.dir)
	if err != nil {
		return 0, false, err
	}
	reusable, err := d.db.File.ReusableBytes(ctx)
	if err != nil {
		return 0, false, err
	}
	need := neededSpace(total)
	if paused {
		need += need / 4
	}
	return free, free+reusable >= need && free >= need/4, nil
}
