package strategy

import (
	"github.com/shopspring/decimal"

	"hedgehog/exchange"
)

const maxFunctions = 2

// Signals is a strategy that buys for Budget and sells everything at the market price, on signals from indicators of the
// closing prices of its only Series. It implements Batcher.
type Signals struct {
	Budget     decimal.Decimal
	Minutes    int         // length of a candle
	Functions  []Function  // up to maxFunctions
	Indicators []Indicator // of the Functions, without values, for charts
	// Rule returns the signals after a candle, given the result of each function for it and for the candle before.
	Rule func(latest, previous [maxFunctions]float64) (buy, sell bool)

	upcoming func(n int) []Input // nil: the future is not known
	past     *PastSeries         // of the latest decision; nil: none
	columns  []*pastColumn       // of past, by function
	known    results
}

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
	buy, sell := s.signals(latest)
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

// signals applies the rule to a candle with known results.
func (s *Signals) signals(candle int) (buy, sell bool) {
	var latest, previous [maxFunctions]float64
	at := candle - s.known.first
	for f, values := range s.known.values {
		latest[f], previous[f] = values[at], values[at-1]
	}
	return s.Rule(latest, previous)
}

// nextSignal returns when the next candle closes that gives a signal to buy, or to sell what is held. One to buy counts
// also while something is held, since the memory must know of it after an exit.
func (s *Signals) nextSignal(latest int, held bool) exchange.Micros {
	end := s.past.first + len(s.past.all.Close)
	next := latest + 1
	for ; next < end; next++ {
		if !s.known.has(next) {
			s.loadBlock(s.past, next/blockLength)
		}
		if buy, sell := s.signals(next); buy || held && sell {
			break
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
