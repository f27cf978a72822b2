package chart

import (
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// series builds the candles and the lines of the indicators. When there are too many candles, it makes them longer.
type series struct {
	Candles
	indicators []Indicator
}

func (s *series) length() exchange.Micros { return exchange.Minutes(s.Minutes) }

// index returns the index of the candle with a time.
func (s *series) index(t exchange.Micros) int { return int((t - s.From) / s.length()) }

// addTrades adds the next trades.
func (s *series) addTrades(trades []exchange.Trade) {
	for len(trades) > 0 {
		last := s.reach(&trades[0])
		end := s.From + exchange.Micros(last+1)*s.length()
		var volume exchange.Volume
		volume.Add(trades[0].Quantity)
		low, high, n := trades[0].Price, trades[0].Price, 1
		for ; n < len(trades) && trades[n].Time < end; n++ {
			low, high = low.Min(trades[n].Price), high.Max(trades[n].Price)
			volume.Add(trades[n].Quantity)
		}
		s.Volume[last] += volume.Float()
		s.Low[last], s.High[last], s.Close[last] = min(s.Low[last], low.Float()), max(s.High[last], high.Float()), trades[n-1].Price.Float()
		trades = trades[n:]
	}
}

// reach adds the candles up to that of a trade, and returns the index of the last one.
func (s *series) reach(t *exchange.Trade) int {
	if len(s.Open) == 0 {
		s.From = exchange.CandleStart(t.Time, s.Minutes)
	}
	for s.index(t.Time) >= maxCandles {
		s.lengthen()
	}
	for at := s.index(t.Time); len(s.Open) <= at; {
		price := t.Price.Float()
		if len(s.Open) < at { // a candle without trades has the previous close as its prices
			price = s.Close[len(s.Close)-1]
		}
		s.Open, s.High, s.Low, s.Close = append(s.Open, price), append(s.High, price), append(s.Low, price), append(s.Close, price)
		s.Volume = append(s.Volume, 0)
	}
	return len(s.Open) - 1
}

// lengthen merges the candles into those of the next length.
func (s *series) lengthen() {
	from, length := s.From, s.length()
	if next := slices.IndexFunc(exchange.CandleMinutes[:], func(m int) bool { return m > s.Minutes && m%s.Minutes == 0 }); next >= 0 {
		s.Minutes = exchange.CandleMinutes[next]
	} else {
		s.Minutes *= 2
	}
	s.From = exchange.CandleStart(from, s.Minutes)
	merge := func(values []float64, combine func(earlier, later float64) float64) []float64 {
		merged := values[:0] // never longer than what has been read
		for i, v := range values {
			if at := s.index(from + exchange.Micros(i)*length); at < len(merged) {
				merged[at] = combine(merged[at], v)
			} else {
				merged = append(merged, v)
			}
		}
		return merged
	}
	latest := func(earlier, later float64) float64 {
		if math.IsNaN(later) {
			return earlier
		}
		return later
	}
	s.Open = merge(s.Open, func(earlier, _ float64) float64 { return earlier })
	s.High, s.Low, s.Close = merge(s.High, math.Max), merge(s.Low, math.Min), merge(s.Close, latest)
	s.Volume = merge(s.Volume, func(earlier, later float64) float64 { return earlier + later })
	for _, indicator := range s.indicators {
		for i, line := range indicator.Lines {
			indicator.Lines[i] = merge(line, latest)
		}
	}
}

// addIndicators sets the values of indicators for the candle with a time.
func (s *series) addIndicators(t exchange.Micros, all []strategy.Indicator) {
	if t < s.From {
		return
	}
	at := s.index(t)
	for _, one := range all {
		i := slices.IndexFunc(s.indicators, func(known Indicator) bool { return known.Name == one.Name })
		if i < 0 {
			if i = len(s.indicators); i == maxIndicators {
				continue
			}
			s.indicators = append(s.indicators, Indicator{Name: one.Name, Price: one.Price, Lines: make([]Numbers, len(one.Values))})
		}
		lines := s.indicators[i].Lines
		for n := range min(len(lines), len(one.Values)) {
			lines[n] = padded(lines[n], at+1)
			lines[n][at] = one.Values[n]
		}
	}
}

// padded returns the line with at least n values. New ones are not defined.
func padded(line Numbers, n int) Numbers {
	for len(line) < n {
		line = append(line, math.NaN())
	}
	return line
}

// finished returns the indicators with a value for each candle.
func (s *series) finished() []Indicator {
	for _, indicator := range s.indicators {
		for i, line := range indicator.Lines {
			indicator.Lines[i] = padded(line, len(s.Open))
		}
	}
	return append([]Indicator{}, s.indicators...)
}
