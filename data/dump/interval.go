package dump

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

var (
	lengthText  = regexp.MustCompile(`^([1-9]\d{0,3}) ?(S|M|MIN|H|HR|HOUR|D|DAY|W|MO)$`)
	lengthUnits = map[string]exchange.Micros{
		"S": exchange.Second, "M": exchange.Minute, "MIN": exchange.Minute,
		"H": exchange.Hour, "HR": exchange.Hour, "HOUR": exchange.Hour,
		"D": exchange.Day, "DAY": exchange.Day, "W": 7 * exchange.Day, "MO": 30 * exchange.Day,
	}
	lengthWords = map[string]exchange.Micros{
		"MINUTE": exchange.Minute, "HOUR": exchange.Hour, "HOURLY": exchange.Hour,
		"D": exchange.Day, "DAY": exchange.Day, "DAILY": exchange.Day,
	}
)

// parseLength parses the length of candles in capitals, such as 15M or DAILY.
func parseLength(text string) (length exchange.Micros, ok bool) {
	if m := lengthText.FindStringSubmatch(text); m != nil {
		n, _ := strconv.Atoi(m[1])
		return exchange.Micros(n) * lengthUnits[m[2]], true
	}
	length, ok = lengthWords[text]
	return length, ok
}

// formatLength formats the length of candles as the exchange does.
func formatLength(length exchange.Micros) string {
	for i, unit := range []exchange.Micros{7 * exchange.Day, exchange.Day, exchange.Hour, exchange.Minute} {
		if length%unit == 0 {
			return fmt.Sprintf("%d%c", length/unit, "wdhm"[i])
		}
	}
	return fmt.Sprintf("%ds", length/exchange.Second)
}

// ParseInterval returns the minutes of an interval such as 1h or 60. They are one of exchange.CandleMinutes.
func ParseInterval(text string) (minutes int, err error) {
	return parseMinutes(text, exchange.CandleMinutes[:])
}

// ParseTimeframe is ParseInterval for the candles of a file or a script, which can have any of strategy.Timeframes.
func ParseTimeframe(text string) (minutes int, err error) {
	return parseMinutes(text, strategy.Timeframes)
}

func parseMinutes(text string, valid []int) (minutes int, err error) {
	minutes, err = strconv.Atoi(text)
	if err != nil {
		length, _ := parseLength(strings.ToUpper(strings.TrimSpace(text)))
		minutes = int(length / exchange.Minute)
	}
	if slices.Contains(valid, minutes) {
		return minutes, nil
	}
	names := make([]string, len(valid))
	for i, length := range valid {
		names[i] = strategy.TimeframeName(length)
	}
	return 0, fmt.Errorf("want %s or %s", strings.Join(names[:len(names)-1], ", "), names[len(names)-1])
}

// CheckStorable returns an error for candles of a length that the database does not keep.
func (n Name) CheckStorable() error {
	if n.Kind != Klines || slices.Contains(exchange.StoredMinutes[:], n.Minutes) {
		return nil
	}
	return fmt.Errorf("candles of %s cannot be stored: use the file with hedgehog backtest --file, or import candles of %s",
		strategy.TimeframeName(n.Minutes), strategy.TimeframeName(exchange.BaseMinutes(n.Minutes)))
}

// commonLengths are the lengths of candles in minutes that exchanges have below a day.
var commonLengths = []exchange.Micros{1, 3, 5, 10, 15, 30, 60, 120, 180, 240, 360, 480, 720}

func isCommon(length exchange.Micros) bool {
	return length == exchange.Second ||
		length%exchange.Minute == 0 && (length >= exchange.Day || slices.Contains(commonLengths, length/exchange.Minute))
}

// findInterval sets the minutes of s.name, after comparing what the options or the file's name say with the times.
func (s *survey) findInterval() (err error) {
	if s.has(colInterval) {
		text := s.cell(s.sample[0], colInterval)
		if s.name.Minutes, err = ParseTimeframe(text); err != nil {
			return fmt.Errorf("line %d: interval %.60q: %w", s.firstLine, text, err)
		}
		s.name.Minutes = cmp.Or(s.opts.Minutes, s.name.Minutes)
		return nil
	}
	claimed := cmp.Or(exchange.Minutes(s.opts.Minutes), s.named.length)
	starts, lengths, err := s.candleTimes()
	if err != nil {
		return err
	}
	length := s.measure(claimed, starts, lengths)
	switch minutes, unsupported := ParseTimeframe(formatLength(length)); {
	case length == 0:
		return errors.New("the timeframe is unknown: give it with --interval, such as --interval 1h")
	case unsupported != nil:
		return fmt.Errorf("it has candles of %s: %w", formatLength(length), unsupported)
	case claimed != 0 && claimed != length && s.opts.Minutes != 0:
		return fmt.Errorf("it has candles of %s, not of %s: correct --interval", formatLength(length), formatLength(claimed))
	case claimed != 0 && claimed != length:
		return fmt.Errorf("its name says %s, but its timestamps imply %s: specify which is right with --interval", formatLength(claimed), formatLength(length))
	case minutes == exchange.WeekMinutes && starts[0].Time().Weekday() != time.Monday:
		return fmt.Errorf("a candle begins on a %s in UTC, but weeks begin on Monday: use daily candles", starts[0].Time().Weekday())
	case !slices.ContainsFunc(starts, func(t exchange.Micros) bool {
		return exchange.CandleStart(t, minutes) == t || t%exchange.Minute != 0 && s.has(colEnd)
	}):
		// Whole days of the archive are off the minute. They have ends, and their rows are left out.
		return fmt.Errorf("a candle begins at %s, but those of %s are counted from midnight UTC; if the times are local, give their zone with --timezone",
			starts[0].Time().Format("15:04:05 UTC"), formatLength(length))
	default:
		s.name.Minutes = minutes
		return nil
	}
}

// candleTimes returns the sorted starts of the candles in the sample, and the common lengths that their ends
// show. It returns an error if no start is valid.
func (s *survey) candleTimes() (starts, lengths []exchange.Micros, err error) {
	for _, cells := range s.sample {
		start, invalid := s.parseTime(s.timeText(cells), 0)
		if invalid != nil {
			err = cmp.Or(err, fmt.Errorf("line %d: time %.60q: %w", s.firstLine, s.timeText(cells), invalid))
			continue
		}
		starts = append(starts, start)
		if end, err := s.parseTime(s.cell(cells, colEnd), start); err == nil {
			// The end is the start of the next candle, or up to a second before it.
			if length := (end - start + exchange.Second) / exchange.Minute * exchange.Minute; length >= end-start && isCommon(length) {
				lengths = append(lengths, length)
			}
		}
	}
	if len(starts) == 0 {
		return nil, nil, err
	}
	slices.Sort(starts)
	return slices.Compact(starts), lengths, nil
}

// measure returns the length of the candles. It is the claimed one, which can be 0, unless their times show another.
func (s *survey) measure(claimed exchange.Micros, starts, lengths []exchange.Micros) exchange.Micros {
	if length, n := mostCommon(lengths); n > 0 {
		if length < claimed && slices.Contains(lengths, claimed) { // the others were interrupted
			return claimed
		}
		return length
	}
	var steps []exchange.Micros
	for i := 1; i < len(starts); i++ {
		steps = append(steps, starts[i]-starts[i-1])
	}
	slices.Sort(steps)
	step, n := mostCommon(steps)
	switch {
	case n == 0 || step%exchange.Second != 0:
		return claimed
	case claimed == 0, step < claimed:
		return step
	case s.opts.Minutes == 0 && 2*n > len(steps) && isCommon(step) && !slices.Contains(steps, claimed): // else candles are missing
		return step
	}
	return claimed
}
