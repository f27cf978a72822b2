package history

import (
	"fmt"
	"path"
	"strings"
	"time"

	"hedgehog/data/dump"
	"hedgehog/exchange"
)

// intervals are the archive's names for the lengths of candles, by minutes.
var intervals = map[int]string{1: "1m", 5: "5m", 15: "15m", 60: "1h", 240: "4h", 1440: "1d"}

// ArchiveStart is when the archive's data begins.
var ArchiveStart = time.Date(2017, time.July, 1, 0, 0, 0, 0, time.UTC)

// monthlyDelay is how long after the end of a month its dump may be missing while those of
// its days exist. The archive publishes monthly dumps on the first Monday.
const monthlyDelay = 14 * 24 * time.Hour

// archiveFile is a dump in the archive.
type archiveFile struct {
	// name is the local name, such as XRPETH-trades-2019-10.zip. Unlike the archive's, it has a perpetual's suffix.
	name     string
	path     string // relative to the archive's URL
	from, to time.Time
	// days are the dumps of the month's days, to download if that of the month does not
	// exist. It is empty if the month's dump must exist.
	days []archiveFile
	// rates is set for a dump of funding rates.
	rates bool
	// fills is set for the dump of a day that is needed for a hole in that of its month. It is optional if the day has
	// rows already, or the symbol may not have been listed.
	fills, optional bool
}

// dayCount returns the number of days that the dump counts for in the progress.
func (r archiveFile) dayCount() float64 {
	if r.rates {
		return 0
	}
	return r.to.Sub(r.from).Hours() / 24
}

// series identifies the dumps of one kind for one symbol.
type series struct {
	symbol  string
	kind    dump.Kind
	minutes int // of klines
}

func (s series) file(period, layout string, from, to time.Time) archiveFile {
	market, label := "spot", s.kind.String()
	pair, perpetual := strings.CutSuffix(s.symbol, exchange.PerpetualSuffix)
	if perpetual {
		market = "futures/um"
	}
	dir := label + "/" + pair
	if s.kind == dump.Klines {
		label = intervals[s.minutes]
		dir += "/" + label
	}
	rest := fmt.Sprintf("-%s-%s.zip", label, from.Format(layout))
	return archiveFile{name: s.symbol + rest, path: path.Join("data", market, period, dir, pair+rest), from: from, to: to, rates: s.kind == dump.Funding}
}

func (s series) day(from time.Time) archiveFile {
	return s.file("daily", time.DateOnly, from, from.AddDate(0, 0, 1))
}

func (s series) month(from time.Time) archiveFile {
	return s.file("monthly", "2006-01", from, from.AddDate(0, 1, 0))
}

// plan returns the dumps for the time from from to to, in order: monthly dumps for complete
// months and daily dumps for the rest. It ends with yesterday, because the dump of a day is
// published after its end.
func (s series) plan(from, to, now time.Time) []archiveFile {
	at := midnight(from)
	if today := midnight(now); to.After(today) {
		to = today
	}
	var plan []archiveFile
	for at.Before(to) {
		next := s.day(at)
		if month := s.month(at); at.Day() == 1 && !month.to.After(to) {
			next = month
			if now.Sub(month.to) < monthlyDelay {
				next.days = s.dailyFiles(month)
			}
		}
		plan = append(plan, next)
		at = next.to
	}
	return plan
}

// planFunding returns the funding rate dumps for a period. The archive has only monthly ones.
func planFunding(symbol string, from, to time.Time) (plan []archiveFile) {
	for at := midnight(from).AddDate(0, 0, 1-from.Day()); at.Before(to); at = at.AddDate(0, 1, 0) {
		plan = append(plan, series{symbol: symbol, kind: dump.Funding}.month(at))
	}
	return plan
}

func (s series) dailyFiles(month archiveFile) []archiveFile {
	var days []archiveFile
	for at := month.from; at.Before(month.to); at = at.AddDate(0, 0, 1) {
		days = append(days, s.day(at))
	}
	return days
}

func midnight(t time.Time) time.Time {
	year, month, day := t.UTC().Date()
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

// validate returns an error that names the first invalid field.
func (s series) validate() error {
	switch {
	case !exchange.ValidSymbolName(s.symbol):
		return fmt.Errorf("config field Symbol %q: not a valid symbol", s.symbol)
	case s.kind > dump.Klines:
		return fmt.Errorf("config field Kind %d: want %s, %s or %s", s.kind, dump.Trades, dump.AggTrades, dump.Klines)
	case s.kind == dump.Klines && intervals[s.minutes] == "":
		return fmt.Errorf("config field Minutes %d: want 1, 5, 15, 60, 240 or 1440", s.minutes)
	default:
		return nil
	}
}
