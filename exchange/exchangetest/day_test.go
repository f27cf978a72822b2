package exchangetest_test

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
)

// Tests of other packages expect figures of exactly these files.
func TestFilesAreTheSameOnEveryPlatform(t *testing.T) {
	for path, want := range map[string]string{
		exchangetest.FirstDay.File(t):  "XRPETH-trades-2019-10-11.csv 5a2d846ece55011e",
		exchangetest.SecondDay.File(t): "XRPETH-trades-2019-10-12.csv bbd06481c2dfa33d",
		exchangetest.Info2021.File(t):  "exchangeInfo-2021.json 37ebf39b94261f96",
		exchangetest.Info2026.File(t):  "exchangeInfo-2026.json aea387aef946bf6e",
	} {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%s %.8x", filepath.Base(path), sha256.Sum256(content)); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestDaysHaveTheFormOfTheArchive(t *testing.T) {
	form := regexp.MustCompile(`^\d+(,\d+\.\d{8}){3},\d{13},(True|False),True\n$`)
	id := int64(exchangetest.FirstID)
	for _, day := range []struct {
		exchangetest.Day
		date   string
		lastID int64
	}{
		{exchangetest.FirstDay, "2019-10-11", exchangetest.FirstDayLastID},
		{exchangetest.SecondDay, "2019-10-12", exchangetest.SecondDayLastID},
	} {
		trades, lines := exchangetest.Trades(day.Day), slices.Collect(strings.Lines(string(day.CSV())))
		if len(lines) != len(trades) || trades[len(trades)-1].ID != day.lastID {
			t.Fatalf("%s: %d lines, %d trades, the last %+v", day.date, len(lines), len(trades), trades[len(trades)-1])
		}
		for i, trade := range trades {
			if trade.ID != id || trade.Time < trades[max(0, i-1)].Time || trade.Time.Time().Format("2006-01-02") != day.date {
				t.Fatalf("%s: trade %+v, want id %d and a time in order", day.date, trade, id)
			}
			id++
			price, quantity := trade.Price.Decimal(), trade.Quantity.Decimal()
			want := fmt.Sprintf("%d,%s,%s,%s,%d,%t,true\n", trade.ID, price.StringFixed(8), quantity.StringFixed(8),
				price.Mul(quantity).StringFixed(8), trade.Time/1000, trade.BuyerIsMaker)
			if !form.MatchString(lines[i]) || !strings.EqualFold(lines[i], want) {
				t.Fatalf("line %q, want %q", lines[i], want)
			}
		}
	}
}

func TestDaysAreIrregular(t *testing.T) {
	const minute = 60_000_000
	for _, day := range []exchangetest.Day{exchangetest.FirstDay, exchangetest.SecondDay} {
		trades := exchangetest.Trades(day)
		count := func(is func(before, t exchange.Trade) bool) (n int) {
			for i := 1; i < len(trades); i++ {
				if is(trades[i-1], trades[i]) {
					n++
				}
			}
			return n
		}
		perTime, perMinute := make(map[exchange.Micros]int), make(map[exchange.Micros]int)
		var high, fall exchange.Units
		for _, t := range trades {
			perTime[t.Time]++
			perMinute[t.Time/minute]++
			high = max(high, t.Price)
			fall = max(fall, (high-t.Price)*10_000/high)
		}
		for _, c := range []struct {
			what      string
			got, want int
		}{
			{"trades in the busiest minute", slices.Max(slices.Collect(maps.Values(perMinute))), 150},
			{"trades in the busiest millisecond", slices.Max(slices.Collect(maps.Values(perTime))), 30},
			{"minutes without trades", 1440 - len(perMinute), 400},
			{"pauses of more than 5 minutes", count(func(a, b exchange.Trade) bool { return b.Time-a.Time > 5*minute }), 10},
			{"equal times with equal prices", count(func(a, b exchange.Trade) bool { return a.Time == b.Time && a.Price == b.Price }), 200},
			{"equal times with other prices", count(func(a, b exchange.Trade) bool { return a.Time == b.Time && a.Price != b.Price }), 200},
			{"other times with equal prices", count(func(a, b exchange.Trade) bool { return a.Time != b.Time && a.Price == b.Price }), 200},
			{"jumps of more than 200 ticks", count(func(a, b exchange.Trade) bool { return max(a.Price, b.Price)-min(a.Price, b.Price) > 200 }), 50},
			{"changes of the taker's side", count(func(a, b exchange.Trade) bool { return a.BuyerIsMaker != b.BuyerIsMaker }), 1000},
			{"quantities of 1", count(func(_, b exchange.Trade) bool { return b.Quantity == 1e8 }), 10},
			{"quantities above 10,000", count(func(_, b exchange.Trade) bool { return b.Quantity > 10_000e8 }), 10},
			{"basis points in the largest fall", int(fall), 90},
		} {
			if c.got < c.want {
				t.Errorf("day %d: %d %s, want at least %d", day+1, c.got, c.what, c.want)
			}
		}
	}
}
