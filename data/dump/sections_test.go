package dump_test

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"

	"pgregory.net/rapid"

	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
)

// outcome is the complete result of reading a dump.
type outcome struct {
	trades  []exchange.Trade
	err     string
	skipped int
	first   string // error of the first skipped line
}

func (o outcome) equal(p outcome) bool {
	return slices.Equal(o.trades, p.trades) && o.err == p.err && o.skipped == p.skipped && o.first == p.first
}

// readLines reads the dump line by line.
func readLines(r *dump.Reader) (o outcome) {
	var err error
	for {
		var t exchange.Trade
		if r.Name().Kind == dump.AggTrades {
			var agg exchange.AggTrade
			agg, err = r.NextAggTrade()
			t = agg.Trade
		} else {
			t, err = r.NextTrade()
		}
		if err != nil {
			break
		}
		o.trades = append(o.trades, t)
	}
	return o.ended(r, err)
}

// readBatches reads the dump in sections of the given size.
func readBatches(r *dump.Reader, size int) (o outcome) {
	var failed error
	for trades, err := range r.BatchesOf(size) {
		o.trades = append(o.trades, trades...)
		if err != nil {
			failed = err
		}
	}
	return o.ended(r, failed)
}

func (o outcome) ended(r *dump.Reader, err error) outcome {
	if err != nil && err != io.EOF {
		o.err = err.Error()
	}
	var first error
	if o.skipped, first = r.Skipped(); first != nil {
		o.first = first.Error()
	}
	return o
}

// tradeLine returns the line with the n-th trade.
func tradeLine(kind dump.Kind, n int) string {
	if kind == dump.AggTrades {
		return fmt.Sprintf("%d,0.%08d,%d,%d,%d,%d,True,True\n", n, 1+n%1000, n, 2*n, 2*n+1, 1570752011620+n)
	}
	return fmt.Sprintf("%d,0.%08d,%d,0.5,%d,False,True\n", n, 1+n%1000, n, 1570752011620+n)
}

// invalidLines return a replacement for the line with the n-th trade.
var invalidLines = map[string]func(kind dump.Kind, n int) string{
	"the previous line again": func(kind dump.Kind, n int) string { return tradeLine(kind, n-1) },
	"an earlier line again":   func(kind dump.Kind, n int) string { return tradeLine(kind, max(1, n-30)) },
	"a decreasing time": func(kind dump.Kind, n int) string {
		return strings.Replace(tradeLine(kind, n), fmt.Sprint(1570752011620+n), fmt.Sprint(1570752011620+n-2), 1)
	},
	"a missing column":          func(kind dump.Kind, n int) string { return strings.Replace(tradeLine(kind, n), ",True\n", "\n", 1) },
	"an invalid price":          func(kind dump.Kind, n int) string { return strings.Replace(tradeLine(kind, n), ",0.", ",x.", 1) },
	"a later line":              func(kind dump.Kind, n int) string { return tradeLine(kind, n+2) },
	"a number with an exponent": func(kind dump.Kind, n int) string { return strings.Replace(tradeLine(kind, n), ",", "e0,", 2) },
	"a header line":             func(dump.Kind, int) string { return "id,price,qty\n" },
	"an empty line":             func(dump.Kind, int) string { return "\n" },
	"a very long line":          func(dump.Kind, int) string { return strings.Repeat("1", 10_000) + "\n" },
	"a windows line ending": func(kind dump.Kind, n int) string {
		return strings.Replace(tradeLine(kind, n), "\n", "\r\n", 1)
	},
}

// compareReaders compares readBatches with readLines.
func compareReaders(t interface{ Errorf(string, ...any) }, title string, name dump.Name, opts dump.Options, size int, text func() io.Reader) {
	want := readLines(dump.ArchiveReader(text(), name, opts))
	if got := readBatches(dump.ArchiveReader(text(), name, opts), size); !got.equal(want) {
		t.Errorf("%s: %d trades, error %q, %d skipped, the first %q\nwant %d, %q, %d, %q", title,
			len(got.trades), got.err, got.skipped, got.first, len(want.trades), want.err, want.skipped, want.first)
	}
}

func TestBatchesReportErrorsAtSectionBoundaries(t *testing.T) {
	const lines = 200 // three sections
	for _, kind := range []dump.Kind{dump.Trades, dump.AggTrades} {
		places := []int{1, 2, 3, lines}
		for n, section := 1, 0; n <= lines; n++ {
			if section += len(tradeLine(kind, n)); section > dump.SmallestSection {
				section = 0
				places = append(places, n-2, n-1, n, n+1, n+2)
			}
		}
		for title, replace := range invalidLines {
			for _, at := range places {
				var b strings.Builder
				for n := 1; n <= lines; n++ {
					if n == at {
						b.WriteString(replace(kind, n))
					} else {
						b.WriteString(tradeLine(kind, n))
					}
				}
				for _, skip := range []bool{false, true} {
					compareReaders(t, fmt.Sprintf("%s: %s at line %d", kind, title, at), dump.Name{Symbol: "X", Kind: kind}, dump.Options{SkipBad: skip},
						dump.SmallestSection, func() io.Reader { return strings.NewReader(b.String()) })
				}
			}
		}
	}
}

func TestBatchesMatchReadingLineByLine(t *testing.T) {
	titles := slices.Sorted(func(yield func(string) bool) {
		for title := range invalidLines {
			if !yield(title) {
				return
			}
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		kind := rapid.SampledFrom([]dump.Kind{dump.Trades, dump.AggTrades}).Draw(t, "kind")
		lines := rapid.IntRange(0, 2000).Draw(t, "lines")
		places := rapid.MapOfN(rapid.IntRange(1, max(lines, 1)), rapid.SampledFrom(titles), 0, 20).Draw(t, "invalid lines")
		var b strings.Builder
		if rapid.Bool().Draw(t, "header") {
			b.WriteString("agg_trade_id,price\n")
		}
		for n := 1; n <= lines; n++ {
			if title, ok := places[n]; ok {
				b.WriteString(invalidLines[title](kind, n))
			} else {
				b.WriteString(tradeLine(kind, n))
			}
		}
		text := b.String()
		if rapid.Bool().Draw(t, "cut off") {
			text = text[:rapid.IntRange(0, len(text)).Draw(t, "bytes")]
		}
		source := func() io.Reader { return strings.NewReader(text) }
		if rapid.Bool().Draw(t, "failing") {
			source = func() io.Reader {
				return io.MultiReader(strings.NewReader(text), failing{errors.New("a bad sector")})
			}
		}
		compareReaders(t, "drawn", dump.Name{Symbol: "X", Kind: kind}, dump.Options{SkipBad: rapid.Bool().Draw(t, "skip")},
			rapid.SampledFrom([]int{dump.SmallestSection, 3 * dump.SmallestSection, 1 << 20}).Draw(t, "size"), source)
	})
}

func TestSectionsAreFullWhenReadsAreShort(t *testing.T) {
	var b strings.Builder
	for n := 1; n <= 1000; n++ {
		b.WriteString(tradeLine(dump.Trades, n))
	}
	batches := 0
	r := dump.ArchiveReader(iotest.OneByteReader(strings.NewReader(b.String())), dump.Name{Symbol: "X"}, dump.Options{})
	for _, err := range r.BatchesOf(dump.SmallestSection) {
		if err != nil {
			t.Fatal(err)
		}
		batches++
	}
	if want := b.Len()/dump.SmallestSection + 2; batches > want {
		t.Errorf("%d batches, want at most %d", batches, want)
	}
}

func TestBatchesOfZipAndPlainFile(t *testing.T) {
	text := exchangetest.FirstDay.CSV()
	want := readLines(dump.ArchiveReader(strings.NewReader(string(text)), xrpeth, dump.Options{}))
	for name, content := range map[string][]byte{"XRPETH-trades.csv": text, "XRPETH-trades.zip": mustZip(t, text)} {
		r := mustOpen(t, mustWriteFile(t, name, content))
		defer closeReader(t, r)
		var got outcome
		share := 0.0
		for trades, err := range r.Batches() {
			if err != nil {
				t.Fatal(err)
			}
			got.trades = append(got.trades, trades...)
			if r.Progress() < share {
				t.Errorf("%s: share %v after %v", name, r.Progress(), share)
			}
			share = r.Progress()
		}
		if !got.equal(want) || share != 1 {
			t.Errorf("%s: %d trades, share %v; want %d, 1", name, len(got.trades), share, len(want.trades))
		}
		if _, err := r.NextTrade(); err != io.EOF {
			t.Errorf("%s: after the batches: %v, want io.EOF", name, err)
		}
	}
}

func TestBatchesRejectCandles(t *testing.T) {
	r := mustRead(t, "X-1m.csv", klineLine, dump.Options{})
	if got := readBatches(r, dump.SmallestSection); got.err != "X-1m.csv: it has candles, want trades" {
		t.Errorf("error %q", got.err)
	}
}

// endless is an endless dump that counts the bytes read.
type endless struct {
	next  int
	rest  string
	given int
}

func (e *endless) Read(p []byte) (n int, err error) {
	for n < len(p) {
		if e.rest == "" {
			e.next++
			e.rest = tradeLine(dump.Trades, e.next)
		}
		c := copy(p[n:], e.rest)
		e.rest, n = e.rest[c:], n+c
	}
	e.given += n
	return n, nil
}

// synctest.Test also fails if a goroutine does not end.
func TestLeavingTheLoopStopsReading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &endless{}
		for trades, err := range dump.ArchiveReader(source, dump.Name{Symbol: "X"}, dump.Options{}).Batches() {
			if err != nil || trades[0].ID != 1 {
				t.Fatalf("the first of %d trades is %d, %v", len(trades), trades[0].ID, err)
			}
			break
		}
		given := source.given
		synctest.Wait()
		if source.given != given {
			t.Errorf("%d bytes were read after the loop", source.given-given)
		}
	})
}

func TestReadAheadIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &endless{}
		batches := 0
		for _, err := range dump.ArchiveReader(source, dump.Name{Symbol: "X"}, dump.Options{}).Batches() {
			if err != nil {
				t.Fatal(err)
			}
			synctest.Wait() // until the reading goroutine blocks
			batches++
			if most := (batches + runtime.GOMAXPROCS(0) + 4) * (128 << 10); source.given > most {
				t.Fatalf("%d bytes were read for %d batches, want at most %d", source.given, batches, most)
			}
			if batches == 30 {
				break
			}
		}
	})
}
