package binanceserver

import (
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim"
)

// intervals are the intervals of klines by name.
var intervals = map[string]sim.Interval{
	"1s": sim.Second,
	"1m": sim.Minute, "3m": 3 * sim.Minute, "5m": 5 * sim.Minute, "15m": 15 * sim.Minute, "30m": 30 * sim.Minute,
	"1h": sim.Hour, "2h": 2 * sim.Hour, "4h": 4 * sim.Hour, "6h": 6 * sim.Hour, "8h": 8 * sim.Hour, "12h": 12 * sim.Hour,
	"1d": sim.Day, "3d": 3 * sim.Day, "1w": sim.Week, "1M": sim.Month,
}

// manyKlines is the number of klines above which requests are answered one at a time. Those of a generated past take up to
// a tenth of a second. On a busy machine, concurrent requests would all time out, be repeated, and delay orders.
const manyKlines = 500

// klines returns arrays of open time, open, high, low, close, volume, close time, quote volume, number
// of trades, volume and quote volume bought by takers, and "0".
func (s *Server) klines(r *request) (any, error) {
	return s.klinesUpTo(r, 1000)
}

func (s *Server) klinesUpTo(r *request, most int64) (any, error) {
	symbol, limit := r.symbol(s), r.limitUpTo(500, most)
	start, end := r.timeRange(false)
	interval, known := intervals[r.required("interval")]
	if !known {
		r.fail(refuse(codeInvalidInterval, "Invalid interval."))
	}
	if r.err != nil {
		return nil, r.err
	}
	if limit > manyKlines {
		select {
		case s.computing <- struct{}{}:
			defer func() { <-s.computing }()
		case <-r.gone:
			return nil, refuse(wire.CodeDisconnected, "The client has disconnected.")
		}
	}
	klines, err := s.engine.Klines(symbol.Name, sim.KlineQuery{Interval: interval, Start: start, End: end, Limit: limit})
	answer := make([][12]any, 0, len(klines))
	for _, k := range klines {
		answer = append(answer, [12]any{
			r.unit.of(k.StartTime), fixed{k.Open}, fixed{k.High}, fixed{k.Low}, fixed{k.Close}, fixed{k.Volume},
			r.unit.last(k.End), fixed{k.Quote}, k.Trades, fixed{k.TakerVolume}, fixed{k.TakerQuote}, "0",
		})
	}
	return answer, err
}
