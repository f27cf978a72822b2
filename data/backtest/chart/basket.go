package chart

import (
	"hedgehog/data/backtest"
	"hedgehog/exchange"
)

// BasketEquity returns the curve of a basket of given symbols. Buy and hold gives each an equal part of the wallet.
func BasketEquity(p *backtest.Portfolio) *Equity {
	e := &Equity{BuyAndHold: make([]float64, len(p.Curve))}
	for _, point := range p.Curve {
		e.Time = append(e.Time, point.Time)
		e.Value = append(e.Value, point.Equity.Round(exchange.UnitPlaces).InexactFloat64())
		e.Drawdown = append(e.Drawdown, point.Drawdown.InexactFloat64())
	}
	part := p.Wallet.InexactFloat64() / float64(len(p.Results))
	for i := range p.Results {
		value, units, rest := part, part/p.Results[i].FirstPrice.InexactFloat64(), p.Results[i].Curve
		for n, at := range e.Time {
			for ; len(rest) > 0 && rest[0].Time <= at; rest = rest[1:] {
				value = units * rest[0].Close.Float()
			}
			e.BuyAndHold[n] += value
		}
	}
	return e
}
