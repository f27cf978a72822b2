package history

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
)

// HoleFinder finds the periods for which a store lacks rows.
type HoleFinder interface {
	// Holes calls visit for each period without candles, or between trades with others missing. The period before the first
	// row begins at 0, and the one after the last row ends at math.MaxInt64.
	Holes(ctx context.Context, name dump.Name, visit func(from, to exchange.Micros)) error
}

// minHole is the shortest period without rows that is a hole if no ids show that trades are missing in it.
const minHole = exchange.Hour

// hole is a period of a month for which rows may be missing.
type hole struct {
	from, to exchange.Micros
	inner    bool // there are rows before and after it, so the symbol was listed
}

// holes returns the holes that the store has in the imported months, oldest first.
func (d *Downloader) holes(ctx context.Context) (holes []hole, err error) {
	months := d.state.importedMonths()
	if len(months) == 0 {
		return nil, nil
	}
	name := dump.Name{Symbol: d.cfg.Symbol, Kind: d.cfg.Kind}
	if name.Kind == dump.Klines {
		name.Minutes = d.cfg.Minutes
	}
	err = d.sink.Holes(ctx, name, func(from, to exchange.Micros) {
		for _, month := range months {
			h := hole{max(from, exchange.MicrosOf(month.from)), min(to, exchange.MicrosOf(month.to)), from > 0 && to < math.MaxInt64}
			lacksIDs := name.Kind != dump.Klines && h.from == from && h.to == to && from < exchange.MicrosOf(month.to)
			if lacksIDs || h.to-h.from >= minHole {
				holes = append(holes, h)
			}
		}
	})
	if err != nil {
		return nil, fmt.Errorf("download: look for gaps: %w", err)
	}
	slices.SortFunc(holes, func(a, b hole) int { return cmp.Compare(a.from, b.from) })
	return holes, nil
}

// fillHoles downloads the dumps of the days for which those of their months have holes, and reports whether there are any.
func (d *Downloader) fillHoles(ctx context.Context) (found bool, err error) {
	holes, err := d.holes(ctx)
	if err != nil {
		return false, err
	}
	var days []archiveFile
	for _, h := range holes {
		for at := exchange.MicrosOf(midnight(h.from.Time())); at <= h.from || at < h.to; at += exchange.Day {
			day := d.cfg.series().day(at.Time())
			day.fills, day.optional = true, !h.inner || at < h.from || at+exchange.Day > h.to
			days = append(days, day)
		}
	}
	days = slices.CompactFunc(days, func(a, b archiveFile) bool { return a.name == b.name })
	return len(days) > 0, d.downloadFiles(ctx, days)
}

// noteHoles adds a note if the imported months still have holes.
func (d *Downloader) noteHoles(ctx context.Context) error {
	holes, err := d.holes(ctx)
	if len(holes) > 0 {
		const layout = "2006-01-02 15:04 MST"
		longest := slices.MaxFunc(holes, func(a, b hole) int { return cmp.Compare(a.to-a.from, b.to-b.from) })
		d.notes = append(d.notes, fmt.Sprintf("the archive's monthly dumps have %s that its daily ones do not fill; the longest is from %s to %s",
			human.Count(len(holes), "gap"), longest.from.Time().Format(layout), longest.to.Time().Format(layout)))
	}
	return err
}
