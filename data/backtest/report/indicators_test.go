package report_test

import (
	"math"
	"strings"
	"testing"

	"hedgehog/data/backtest/report"
	"hedgehog/exchange"
	"hedgehog/strategy"
)

func TestIndicatorsAreDrawnInPriceChartOrBelow(t *testing.T) {
	p := mustRun(t, walk(10_000))
	middle := math.NaN() // unknown at first
	for i := range 10_000 {
		p.Indicators.Add(noon+exchange.Micros(i)*1_000_000, []strategy.Indicator{
			{Name: "bands", Price: true, Values: []float64{0.4, middle, 0.6}}, {Name: "rsi 14", Values: []float64{float64(i % 100)}},
		})
		if i > 100 {
			middle = 0.5
		}
	}
	page := mustHTML(t, p)
	price, below, _ := strings.Cut(page, "<h2>RSI 14 ")
	if strings.Count(price, `class="line c0"`) != 4 || strings.Contains(price, `class="line c1"`) || strings.Count(below, `class="line c1"`) != 2 {
		t.Error("want three lines of bands with the price and one of rsi 14 below, each indicator with one legend")
	}
	if strings.Contains(page, "NaN") {
		t.Error("the page has a value that is not a number")
	}
	if len(page) > 512<<10 {
		t.Errorf("the page has %d bytes, want less than half a megabyte", len(page))
	}
}

func TestIndicatorsHaveTheirUsualNames(t *testing.T) {
	p := mustRun(t, walk(10))
	for name, want := range map[string]string{
		"ema 20": "EMA 20", "bbands 20 2 2 0": "Bollinger bands 20 ±2", "macd 12 26 9": "MACD 12/26/9", "sma 5 of BTCUSDT": "SMA 5 of BTCUSDT", "fast average": "Fast average",
	} {
		p.Indicators = report.Indicators{}
		p.Indicators.Add(noon, []strategy.Indicator{{Name: name, Values: []float64{1}}})
		if !strings.Contains(mustHTML(t, p), "<h2>"+want+" ") {
			t.Errorf("the chart of %q is not named %q", name, want)
		}
	}
}

func TestIndicatorWithoutValuesHasNoChart(t *testing.T) {
	p := mustRun(t, walk(10))
	p.Indicators = report.Indicators{}
	p.Indicators.Add(noon, []strategy.Indicator{{Name: "rsi 14", Values: []float64{math.NaN()}}, {Name: "ema 5", Price: true, Values: []float64{math.Inf(1)}}})
	if page := mustHTML(t, p); strings.Contains(page, "<h2>RSI 14") || strings.Contains(page, "Inf") {
		t.Error("there is a chart of rsi 14, or an infinite value")
	}
}
