package report

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

const (
	plotWidth      = 60 // characters
	leastPlotWidth = 10 // in a narrow terminal
	plotLines      = 4  // of text for each curve
)

// Plot draws the price and the equity of a run as text for a terminal. Each is scaled from its lowest to its
// highest value. until is the time of the last trade. Plot leaves out the price if the points have none, and
// writes nothing if there are no points. It fits lines of a width, unless that is 0.
func Plot(w io.Writer, points []backtest.Point, until exchange.Micros, width int) error {
	if len(points) == 0 {
		return nil
	}
	isTooWide := func(line string) bool { return width > 0 && utf8.RuneCountInString(line) > width }
	lines := plot(points, until, plotWidth)
	for count := plotWidth - 1; count >= leastPlotWidth && slices.ContainsFunc(lines, isTooWide); count-- {
		lines = plot(points, until, count)
	}
	_, err := io.WriteString(w, strings.Join(lines, "\n")+"\n")
	return err
}

// plot returns the lines of a plot with a number of columns.
func plot(points []backtest.Point, until exchange.Micros, count int) (lines []string) {
	drawn := []curve{
		{"price", columns(points, until, count, func(p backtest.Point) decimal.Decimal { return p.Close.Decimal() })},
		{"equity", columns(points, until, count, func(p backtest.Point) decimal.Decimal { return p.Equity })},
	}
	if points[0].Close == 0 {
		drawn = drawn[1:]
	}
	width := 0 // of the value labels
	for _, c := range drawn {
		low, high := c.bounds()
		width = max(width, len(level(low)), len(level(high)))
	}
	for _, c := range drawn {
		lines = append(lines, c.area(width)...)
	}
	return lines
}

// curve is a curve of the plot, with a value for each column.
type curve struct {
	name   string
	values []decimal.Decimal
}

func (c curve) bounds() (low, high decimal.Decimal) {
	return decimal.Lowest(c.values...), decimal.Highest(c.values...)
}

// columns returns a value for each column: that of the latest point that started before the end of the
// column. Columns without trades therefore repeat the previous value.
func columns(points []backtest.Point, until exchange.Micros, count int, value func(backtest.Point) decimal.Decimal) []decimal.Decimal {
	first := points[0].Time
	span := max(1, until-first)
	all := make([]decimal.Decimal, count)
	i := 0
	for c := range all {
		end := first + exchange.Micros(float64(span)*float64(c+1)/float64(count))
		for i+1 < len(points) && points[i+1].Time <= end {
			i++
		}
		all[c] = value(points[i])
	}
	return all
}

// blocks are bars with a height of 0 to 8 eighths of a line.
var blocks = []rune(" ▁▂▃▄▅▆▇█")

// area returns the lines of text that draw the curve as an area, with its name and bounds at the left.
func (c curve) area(width int) []string {
	low, high := c.bounds()
	const maxLevel = plotLines * 8
	levels := make([]int, len(c.values))
	for i, v := range c.values {
		levels[i] = maxLevel / 2
		if !high.Equal(low) {
			levels[i] = 1 + int(v.Sub(low).Mul(decimal.New(maxLevel-1, 0)).Div(high.Sub(low)).IntPart())
		}
	}
	labels := [plotLines]string{0: level(high), plotLines - 1: level(low)}
	names := [plotLines]string{0: c.name}
	lines := make([]string, plotLines)
	for row := range lines {
		var line strings.Builder
		for _, level := range levels {
			line.WriteRune(blocks[min(max(level-8*(plotLines-1-row), 0), 8)])
		}
		lines[row] = strings.TrimRight(fmt.Sprintf("%-6s  %*s  %s", names[row], width, labels[row], line.String()), " ")
	}
	return lines
}
