package dump

import (
	"slices"

	"hedgehog/exchange"
)

// maxGaps is the number of gaps that a sequence remembers.
const maxGaps = 4096

// sequence follows the ids of the rows of one symbol and kind. The id of a candle is the number of such candles
// since 1970.
type sequence struct {
	next     int64           // the last id + 1; 0 before the first row
	lastTime exchange.Micros // of the last row
	gaps     []idRange       // ids below next that no row had, ascending
}

type idRange struct{ first, last int64 }

// follows reports whether a row comes after the previous ones.
func (s *sequence) follows(id int64, at exchange.Micros) bool {
	return id >= s.next && at >= s.lastTime
}

// add adds a row that follows the previous ones.
func (s *sequence) add(id int64, at exchange.Micros) {
	if id != s.next {
		s.addGap(id)
	}
	s.next, s.lastTime = id+1, at
}

func (s *sequence) addGap(before int64) {
	if len(s.gaps) == maxGaps { // the older half becomes one gap
		s.gaps[maxGaps/2].first = 0
		s.gaps = slices.Delete(s.gaps, 0, maxGaps/2)
	}
	s.gaps = append(s.gaps, idRange{s.next, before - 1})
}

// had reports whether an earlier row is known to have had the id.
func (s *sequence) had(id int64) bool {
	_, inGap := slices.BinarySearchFunc(s.gaps, id, func(gap idRange, id int64) int {
		switch {
		case gap.last < id:
			return -1
		case gap.first > id:
			return 1
		}
		return 0
	})
	return id < s.next && !inGap
}
