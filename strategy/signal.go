package strategy

import (
	"github.com/shopspring/decimal"

	"hedgehog/exchange"
)

// Signals is a strategy that buys for Budget and sells everything at the market price, on signals from indicators of the
// closing prices of its only Series. It implements Batcher.
type Signals struct {
	Budget     decimal.Decimal
	Minutes    int         // length of a candle
	Functions  []Function  // one or two
	Indicators []Indicator // of the Functions, without values, for charts
	// Rule returns the signals after a candle, given the results for it and for the candle before.
	Rule func(latest, previous Values) (buy, sell bool)

	upcoming func(n int) []Input // nil: the future is not known
	past     *PastSeries         // of the latest decision; nil: none
	columns  []*pastColumn       // of past, by function
	known    results
}

// Values has the results of the first and the last function for a candle.
type Values struct{ First, Last float64 }

// Function is an indicator of closing prices. Equal values of a type compute the same.
type Function interface {
	// Compute returns a result for each price. It depends only on that price and earlier ones.
	Compute(prices []float64) []float64
}

// results has the results of functions for some successive candles of a block, and for the one before them.
type results struct {
	values [][]float64 // by function
	first  int         // number of the first candle since 1970
}

// SetUpcoming implements Batcher.
func (s *Signals) SetUpcoming(next func(n int) []Input) { s.upcoming = next }

// Decide implements Strategy.
func (s *Signals) Decide(in *Input) (Plan, error) {
	c := &in.Candles[0]
	latest := int(c.Time/s.length()) - 1
	if c.past != nil {
		s.loadBlock(c.past, latest/blockLength)
	} else if s.upcoming == nil || !s.known.has(latest) {
		s.compute(c, latest)
	}
	buy, sell := s.Rule(s.known.at(latest), s.known.at(latest-1))
	plan := SignalPlan(in, s.Budget, buy, sell)
	for at := range s.Indicators {
		s.Indicators[at].Values = s.known.values[at][latest-s.known.first:][:1]
	}
	plan.Indicators = s.Indicators
	if c.past != nil && len(plan.Orders) == 0 {
		p := in.Position(0)
		plan.Wake.Candle = s.nextSignal(latest, p != nil && p.Held.Sign() > 0)
	}
	return plan, nil
}

func (s *Signals) length() exchange.Micros { return Series{Minutes: s.Minutes}.length() }

// has reports whether there are results for a candle and for the one before.
func (r *results) has(candle int) bool {
	return len(r.values) > 0 && candle > r.first && candle < r.first+len(r.values[0])
}

// at returns the results for a candle.
func (r *results) at(candle int) Values {
	return Values{r.values[0][candle-r.first], r.values[len(r.values)-1][candle-r.first]}
}

// compute computes the functions for the latest candle, and for those of its block that are known to follow.
func (s *Signals) compute(c *Candles, latest int) {
	prices := c.Close
	if s.upcoming != nil {
		for _, next := range s.upcoming(blockLength - 1 - latest%blockLength) {
			if later := &next.Candles[0]; int(later.Time/s.length())-1 < latest-latest%blockLength+blockLength {
				prices = later.Close
			}
		}
	}
	s.known = results{values: make([][]float64, len(s.Functions)), first: latest - 1}
	for at, f := range s.Functions {
		s.known.values[at] = f.Compute(prices)[len(c.Close)-2:]
	}
}

// loadBlock gets the results for a block of a past period.
func (s *Signals) loadBlock(past *PastSeries, block int) {
	if s.past != past {
		s.past, s.columns, s.known = past, nil, results{values: make([][]float64, len(s.Functions))}
		for _, f := range s.Functions {
			s.columns = append(s.columns, past.column(f))
		}
	}
	first := max(block*blockLength-1, past.first)
	if s.known.first == first {
		return
	}
	s.known.first = first
	for at, f := range s.Functions {
		s.known.values[at] = past.results(s.columns[at], f, block)
	}
}

// nextSignal returns when the next candle closes that gives a signal to buy, or to sell what is held. One to buy counts
// also while something is held, since the memory must know of it after an exit.
func (s *Signals) nextSignal(latest int, held bool) exchange.Micros {
	end := s.past.first + len(s.past.all.Close)
	next := latest + 1
	for next < end {
		s.loadBlock(s.past, next/blockLength)
		first, last := s.known.values[0], s.known.values[len(s.Functions)-1]
		for at := next - s.known.first; at < len(first); at++ {
			if buy, sell := s.Rule(Values{first[at], last[at]}, Values{first[at-1], last[at-1]}); buy || held && sell {
				return exchange.Micros(next+1) * s.length()
			}
			next++
		}
	}
	return exchange.Micros(next+1) * s.length()
}

// SignalPlan returns the plan of a strategy that buys and sells on signals from its first Series,
// and has at most one position, with lot 0. The position is bought for budget at the market price.
//
// The memory is an exchange.Micros: when the latest candle closed while something was held. A signal
// to buy counts only if a later candle gives it. Otherwise the strategy would buy again right after
// an exit such as a stop-loss.
func SignalPlan(in *Input, budget decimal.Decimal, buy, sell bool) Plan {
	held, _ := in.Memory.(exchange.Micros)
	closed := in.Candles[0].Time
	p := in.Position(0)
	plan := Plan{Memory: in.Memory}
	switch {
	case p.Last(exchange.Buy, 0).Live():
		plan.Orders = []TargetOrder{{Side: exchange.Buy, Keep: true}}
	case p != nil && p.Held.Sign() > 0:
		if closed != held {
			plan.Memory = closed
		}
		if sell {
			plan.Orders = []TargetOrder{{Side: exchange.Sell}}
		}
	case buy && closed > held:
		plan.Orders = []TargetOrder{{Side: exchange.Buy, Spend: budget}}
	}
	return plan
}
