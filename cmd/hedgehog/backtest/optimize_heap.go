package backtest

import "runtime/debug"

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
