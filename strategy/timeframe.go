package strategy

import (
	"strconv"

	"hedgehog/exchange"
)

// Timeframes are the lengths in minutes that a Series can have. Those that are not among exchange.CandleMinutes are made from
// shorter candles.
var Timeframes = []int{1, 3, 5, 15, 30, 60, 120, 180, 240, 360, 480, 720, 1440, exchange.WeekMinutes}

// TimeframeName returns the name of one of Timeframes, such as "15m" or "4h".
func TimeframeName(minutes int) string {
	switch {
	case minutes == exchange.WeekMinutes:
		return "1w"
	case minutes == 1440:
		return "1d"
	case minutes >= 60:
		return strconv.Itoa(minutes/60) + "h"
	default:
		return strconv.Itoa(minutes) + "m"
	}
}
