package alerts

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func TestEachStopOrderIsReportedOnce(t *testing.T) {
	const (
		part = "STOP-LOSS XRPUSDT/grid/1: sold 40 at 0.45, profit -2.00 USDT (-10 %)"
		rest = "STOP-LOSS XRPUSDT/grid/1: sold 40 at 0.43 (earlier 40 at 0.45), bought at 0.5, profit -4.80 USDT (-12 %)"
		both = "STOP-LOSS XRPUSDT/grid/1: sold 80 at 0.44, bought at 0.5, profit -4.80 USDT (-12 %)"
	)
	for story, want := range map[string][]string{
		"fill book": {part},
		"fill book 6s off on 20s off on 5m off on": {part},
		"off fill book 5m on":                      {part},
		"fill 1s other 5m book":                    {part},
		"fill book exit 6s sell end":               {both},
		"fill book 6s exit sell end":               {both},
		"fill book halt sell end":                  {both},
		"fill book exit sell 40s end":              {both},
		"fill book 20s exit 10s sell end":          {part, rest},
		"fill book 20s exit 5m sell end":           {part, rest},
		"off fill book 5m exit sell end on":        {part, rest},
		"off fill book 5m sell end on":             {part},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, p := newWorld(t), opened(1)
			p.Orders = append(p.Orders, filled("second", exchange.Buy, "0.5"),
				strategy.Order{State: strategy.Open, Order: exchange.Order{ClientID: "stop", Side: exchange.Sell, Type: exchange.StopLoss}})
			p.Bought, p.Held = decimal.New(80, 0), decimal.New(80, 0)
			p.Cost = decimal.New(40, 0)
			w.store(p)
			book := func(o strategy.Order, leg int) strategy.Order {
				p.Sold, p.Held = p.Sold.Add(o.ExecutedQuantity), p.Held.Sub(o.ExecutedQuantity)
				p.Income, o.Leg = p.Income.Add(o.QuoteQuantity), leg
				return o
			}
			var stop strategy.Order
			changes := map[string]func(){
				"fill":  func() { stop = filled("stop", exchange.Sell, "0.45"); stop.Type = exchange.StopLoss },
				"book":  func() { p.Orders[2] = book(stop, strategy.StopLeg) },
				"exit":  func() { p.Exit = strategy.ExitStopLoss },
				"halt":  func() { p.Exit = strategy.ExitHalt },
				"sell":  func() { p.Orders = append(p.Orders, book(filled("rest", exchange.Sell, "0.43"), strategy.ExitLeg)) },
				"end":   func() { p.End = w.cluster.ExchangeTime() },
				"other": func() { w.cluster.positions = append(w.cluster.positions, closed(2, "0.6", "")) },
			}
			resign := w.leadFor()
			for word := range strings.FieldsSeq(story + " 20m off") {
				switch pause, err := time.ParseDuration(word); {
				case err == nil:
					time.Sleep(pause)
				case word == "off":
					resign()
				case word == "on":
					resign = w.leadFor()
				default:
					w.cluster.set(changes[word])
				}
			}
			var got []string
			for line := range strings.Lines(strings.Join(w.all(), "\n")) {
				if sale, _, found := strings.Cut(line, ". Reason"); found {
					got = append(got, sale)
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s: messages %q, want %q", story, got, want)
			}
		})
	}
}

func TestSummaryDoesNotCountAPartialStopAsAnExit(t *testing.T) {
	exit := exitOf(closed(1, "0.4", strategy.ExitStopLoss))
	part := exit
	part.partial = true
	const want = "SUMMARY XRPUSDT/grid: 1 exit (1 by stop-loss), profit -4, 1 partial sale by stop-loss"
	if got := summaryLines([]trade{part, exit}, nil); got[0] != want {
		t.Errorf("%q, want %q", got, want)
	}
}
