package load

import (
	"fmt"
	"sort"

	"hedgehog/data/dump"
	"hedgehog/exchange"
)

// joint joins the trades of files, which are in the order of their first times, to one sequence with rising ids. Files can
// overlap, and their ids can begin anew, as in Bybit's daily files.
type joint struct {
	last   exchange.Trade // the latest one, with the id in its file; the time is 0 before the first
	offset int64          // is added to the ids of the current file
	next   int64          // trades of the current file with lower ids have been seen
	reused bool           // the current file begins with another trade that has the id of last
}

// begin begins a file. It reports whether a whole day is missing before it that its ids do not show. They then get a gap.
func (j *joint) begin(f File) (missing bool) {
	later := f.first.ID < j.next && f.first.Time.Millis() > j.last.Time.Millis()
	// Binance has given the last aggregate trade of some days and the first one of the next the same id. As in an import,
	// the earlier one counts.
	if j.reused = later && f.name.Kind == dump.AggTrades && f.first.ID == j.last.ID; j.reused || !later {
		return false
	}
	j.offset, j.next = j.offset+j.next-f.first.ID, f.first.ID
	if missing = f.first.Time/exchange.Day > j.last.Time/exchange.Day+1; missing {
		j.offset++
	}
	return missing
}

// add returns the next trades of the current file without those that an earlier file had. It changes their ids in place.
func (j *joint) add(trades []exchange.Trade) ([]exchange.Trade, error) {
	seen := sort.Search(len(trades), func(i int) bool { return trades[i].ID >= j.next })
	if seen > 0 && !j.reused {
		t := trades[seen-1]
		if t.Time.Millis() > j.last.Time.Millis() || t.ID == j.last.ID && (t.Price != j.last.Price || t.Quantity != j.last.Quantity) {
			return nil, fmt.Errorf("it overlaps the file before, but its trade %d is not in that: use files of one exchange, or files that do not overlap", t.ID)
		}
	}
	if trades = trades[seen:]; len(trades) > 0 {
		j.last = trades[len(trades)-1]
		j.next = j.last.ID + 1
	}
	if j.offset != 0 {
		for i := range trades {
			trades[i].ID += j.offset
		}
	}
	return trades, nil
}
