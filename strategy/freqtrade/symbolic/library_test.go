package symbolic_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/strategy"
	"hedgehog/strategy/freqtrade"
	"hedgehog/strategy/freqtrade/symbolic"
	"hedgehog/strategy/script"
	"hedgehog/strategy/strategytest"
)

var python = flag.String("python", "", "write testdata/values.json with this Python, which has the libraries named in testdata/record.py")

// testdata/record.py has the same numbers.
const (
	compared = 500     // the latest candles; the others are the warm-up
	gap      = -7      // counts for an undefined value
	heldFor  = 600     // candles
	entry    = "146.5" // the position's price
)

var midnight = exchange.Minutes(20000 * 24 * 60)

// candles returns 75 hours of candles. Their prices are exact in binary, and often equal. Each has two generated trades for a minute.
func candles(minutes int) strategy.Candles {
	c := strategy.Candles{Time: midnight}
	for trades := range slices.Chunk(exchangetest.Trades(exchangetest.FirstDay, exchangetest.SecondDay)[:9000], 2*minutes) {
		var prices []float64
		volume := 0.0
		for _, trade := range trades {
			e := trade.Event("XRPETH")
			prices = append(prices, float64(e.Price)/1024)
			volume += float64(e.Quantity) / 1e8
		}
		c.Open, c.Close = append(c.Open, prices[0]), append(c.Close, prices[len(prices)-1])
		c.High, c.Low = append(c.High, slices.Max(prices)), append(c.Low, slices.Min(prices))
		c.Volume = append(c.Volume, volume)
	}
	return c
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// strategies returns Probe.py for each row of values.txt.
func strategies(t *testing.T) map[string]string {
	all, template := make(map[string]string), read(t, "Probe.py")
	for row := range strings.SplitSeq(read(t, "values.txt"), "\n") {
		if row == "" || row[0] == '#' {
			continue
		}
		code, isCallback := strings.CutPrefix(row, "callback: ")
		place, zero := "probe = c  # COLUMN", "0 * v"
		if isCallback {
			place, zero = "probe = 0  # CALLBACK", "0 * last.volume"
		}
		steps := strings.Split(code, "; ")
		steps[len(steps)-1] = fmt.Sprintf("probe = %s + (%s)", zero, steps[len(steps)-1])
		all[row] = strings.Replace(template, place, strings.Join(steps, "; "), 1)
	}
	return all
}

// Each row of values.txt is converted, and its script must compute what the real libraries have computed for the same source.
func TestLibraryHasTheValuesOfTheRealOnes(t *testing.T) {
	sources, prices := strategies(t), map[int]strategy.Candles{5: candles(5), 15: candles(15), 60: candles(60)}
	if *python != "" {
		input, _ := json.Marshal(map[string]any{"sources": sources, "candles": prices})
		record := exec.CommandContext(t.Context(), *python, "testdata/record.py", "testdata/values.json")
		record.Stdin = bytes.NewReader(input)
		if output, err := record.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
	}
	var recorded map[string][]float64
	if err := json.Unmarshal([]byte(read(t, "values.json")), &recorded); err != nil {
		t.Fatal(err)
	}
	unused := symbolic.WatchLibrary(t)
	near := func(a, b float64) bool { return math.Abs(a-b) <= 1e-9*max(math.Abs(b), 1) }
	for _, row := range slices.Sorted(maps.Keys(sources)) {
		if got, err := probe(t, sources[row], prices); err != nil {
			t.Errorf("%s: %v", row, err)
		} else if !slices.EqualFunc(got, recorded[row], near) {
			t.Errorf("%s: got %v, recorded with -python: %v", row, got, recorded[row])
		}
	}
	if len(unused) > 0 {
		t.Errorf("testdata/values.txt has no row for %v", slices.Sorted(maps.Keys(unused)))
	}
}

// probe converts a strategy. It returns the latest value of its variable probe, and a mean in which each candle has another weight.
func probe(t *testing.T, source string, prices map[int]strategy.Candles) ([]float64, error) {
	r, err := freqtrade.Convert([]byte(source), freqtrade.Options{})
	if err != nil {
		return nil, err
	}
	if !r.Whole() {
		return nil, fmt.Errorf("a draft: %v", r.Findings)
	}
	plots := fmt.Sprintf("filled = fill(probe, %d)\nplot(filled, 'latest')\nplot(ta.wma(filled, %d), 'mean')\n", gap, compared)
	d, err := script.Local(t.Context(), strategy.Script{Name: "probe", Source: r.Script + plots}, nil)
	if err != nil {
		return nil, fmt.Errorf("%w in\n%s", err, r.Script)
	}
	p := strategytest.Position(0, strategytest.Order(exchange.Buy, 0, strategy.Closed, entry, "1", "1"))
	p.Since = midnight - exchange.Minutes(5*heldFor)
	in := strategy.Input{Time: midnight, Price: strategytest.D(entry), Positions: []*strategy.Position{p}}
	for _, s := range d.Series(nil) {
		in.Candles = append(in.Candles, prices[s.Minutes])
	}
	lines := strategytest.Decide(t, strategytest.New(t, d, strategytest.Market(entry)), in).Indicators
	return slices.Concat(lines[0].Values, lines[1].Values), nil
}
