package dump

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// priceOrder lists the four price columns as they follow the time in a file without a header.
type priceOrder [4]role

var (
	usualOrder  = priceOrder{colOpen, colHigh, colLow, colClose}
	otherOrders = []priceOrder{
		{colLow, colHigh, colOpen, colClose}, // Coinbase
		{colOpen, colClose, colHigh, colLow}, // KuCoin, jesse
	}
)

// findPriceOrder corrects the layout of candles without a header if more rows are valid in another known order. Validity
// cannot tell the open from the close, so the candles must also open near the previous close.
func (s *survey) findPriceOrder() error {
	if !s.unnamed || s.width-s.at[colTime] > 7 || s.has(colClock) {
		return nil
	}
	usual, closeFirst := s.fit(s.swapped())
	var ambiguous error
	if closeFirst && usual >= 10 { // yfinance's order; fewer candles can look like it by chance
		ambiguous = s.errAmbiguous()
	}
	for _, order := range otherOrders {
		l := s.withOrder(order)
		valid, continuous := s.fit(l)
		if valid <= max(usual, len(s.sample)/2) {
			continue
		}
		if s.width > l.at[colVolume]+1 && !slices.ContainsFunc(s.sample, func(cells []string) bool { return isKuCoinCandle(cells[l.at[colTime]:]) }) {
			continue // either of the last two columns can be the volume
		}
		if continuous {
			s.layout, s.reordered = l, true
			return nil
		}
		ambiguous = l.errAmbiguous()
	}
	return ambiguous
}

// swapped returns a copy of l with open and close swapped.
func (l *layout) swapped() layout {
	other := *l
	other.at[colOpen], other.at[colClose] = l.at[colClose], l.at[colOpen]
	return other
}

func (l *layout) errAmbiguous() error {
	other := l.swapped()
	return fmt.Errorf("there is no header, and the column order is ambiguous: choose --columns %s or --columns %s", l.columns(), other.columns())
}

// withOrder returns a copy of l with the prices in the given order, and without a trade count.
func (l *layout) withOrder(order priceOrder) layout {
	other := *l
	for i, r := range order {
		other.at[r] = l.at[colTime] + 1 + i
	}
	other.at[colTrades] = -1
	return other
}

// columns returns the value of --columns for l.
func (l *layout) columns() string {
	names := slices.Repeat([]string{"-"}, l.width)
	for r, i := range l.at {
		if i >= 0 {
			names[i] = roleNames[r]
		}
	}
	return strings.Join(names, ",")
}

// fit counts the sample rows that are valid candles in a layout. It also reports whether the jumps between these candles
// are clearly smaller than they would be with open and close swapped.
func (s *survey) fit(l layout) (valid int, continuous bool) {
	var previous [roles]float64
	var jumps, swapped float64
	for _, cells := range s.sample {
		var p [roles]float64
		for _, r := range usualOrder {
			if d, ok := parseNumber(l.cell(cells, r), s.sign); ok {
				p[r] = d.RoughFloat64()
			}
		}
		if p[colLow] == 0 || p[colLow] > min(p[colOpen], p[colClose]) || p[colHigh] < max(p[colOpen], p[colClose]) {
			continue
		}
		if valid++; valid > 1 {
			jumps += math.Abs(p[colOpen] - previous[colClose])
			swapped += math.Abs(p[colClose] - previous[colOpen])
		}
		previous = p
	}
	if s.newestFirst {
		jumps, swapped = swapped, jumps
	}
	return valid, 2*jumps < swapped
}

// isKuCoinCandle reports whether a row can only be time, open, close, high, low, volume and turnover.
func isKuCoinCandle(c []string) bool {
	return len(c) == 7 && inSeconds(c[0]) && c[3] != c[4] && strings.Trim(c[5], "0.") != "" &&
		isValueOf([]string{c[0], c[1], c[3], c[4]}, c[5], c[6])
}
