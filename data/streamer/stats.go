package streamer

import "sync/atomic"

// Stats are the counters of a Streamer since New.
type Stats struct {
	LastID      int64 // id of the last trade of the history; 0 before the first
	Published   int64 // trades of the history, including backfilled ones
	Backfilled  int64 // trades fetched because the stream did not deliver them
	Missing     int64 // trades not published: the exchange no longer has them, or MaxBackfill was exceeded
	Gaps        int64 // times that trades were missing: in the stream, after a reconnect or after a start
	Connections int64 // times that the stream connected
}

// Stats returns the current counters. It is safe for concurrent use.
func (s *Streamer) Stats() Stats {
	return Stats{
		LastID:      s.stats.last.Load(),
		Published:   s.stats.published.Load(),
		Backfilled:  s.stats.backfilled.Load(),
		Missing:     s.stats.missing.Load(),
		Gaps:        s.stats.gaps.Load(),
		Connections: s.stats.connections.Load(),
	}
}

// stats are the counters behind Stats. They are written by Run and read by any
// goroutine.
type stats struct {
	last, published, backfilled, missing, gaps, connections atomic.Int64
}
