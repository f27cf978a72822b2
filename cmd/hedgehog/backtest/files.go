package backtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"sort"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/data/backtest"
	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

// fileHead is what the beginning of a file says.
type fileHead struct {
	path  string
	name  dump.Name
	first int64  // id of the first trade, or start of the first candle; -1: there is none
	zone  string // in which its times are read, if it has none for them
}

// openFiles makes src read the files, in the order of their first rows and without empty ones. It checks that
// all are of the symbol and of one kind, and verifies the checksums that are beside them.
func (src *tradeSource) openFiles(c *cli.Context, paths []string) (err error) {
	if src.options, err = command.TableOptions(c); err != nil {
		return err
	}
	var heads []fileHead
	for _, path := range paths {
		if err := dump.Check(c.Context, path); err != nil {
			return err
		}
		head, err := src.readHead(c, path)
		switch {
		case err != nil:
			return err
		case head.first < 0:
			continue
		case len(heads) > 0 && head.name != heads[0].name:
			return command.UsageErrorf(c, "--file %s: it has %s, but the file before has %s: use files of one kind", path, head.name, heads[0].name)
		case head.name.Kind != dump.Klines && c.Bool("candles"):
			return command.UsageErrorf(c, "--file %s: it has trades: leave out --candles", path)
		case head.zone != "":
			src.inform(c, "note: the times of %s have no zone, and are read as %s; --timezone gives another", path, head.zone)
		}
		heads = append(heads, head)
	}
	if len(heads) == 0 {
		return fmt.Errorf("%w of %s in the files", backtest.ErrNoTrades, src.symbol)
	}
	slices.SortStableFunc(heads, func(a, b fileHead) int { return cmp.Compare(a.first, b.first) })
	for _, head := range heads {
		src.files = append(src.files, head.path)
	}
	src.minutes = heads[0].name.Minutes
	src.options.Symbol, src.options.Minutes = src.symbol, src.minutes
	return nil
}

// readHead reads a file up to its first row of the symbol. A file that names no symbol is taken to have it.
func (src *tradeSource) readHead(c *cli.Context, path string) (head fileHead, err error) {
	symbol, err := symbolOfFile(c.Context, path, src.options)
	if err != nil && !errors.Is(err, dump.ErrNoSymbol) {
		return head, err
	}
	if symbol != "" && !dump.SameSymbol(symbol, src.symbol) {
		return head, command.UsageErrorf(c, "--file %s: it is of %s, not of %s", path, symbol, src.symbol)
	}
	options := src.options
	options.Symbol = src.symbol
	r, err := dump.OpenContext(c.Context, path, options)
	if err != nil {
		return head, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	head = fileHead{path: path, name: r.Name()}
	if zone := r.Zone(); zone != nil {
		head.zone = zone.String()
	}
	switch head.name.Kind {
	case dump.Klines:
		var k exchange.Candle
		k, err = r.NextCandle()
		head.first, head.name.Minutes = int64(k.StartTime), k.Minutes
	case dump.AggTrades:
		var t exchange.AggTrade
		t, err = r.NextAggTrade()
		head.first = t.ID
	default:
		var t exchange.Trade
		t, err = r.NextTrade()
		head.first = t.ID
	}
	if err == io.EOF {
		head.first, err = -1, nil
	}
	return head, err
}

// symbolOfFile returns the symbol of a file, or an empty string if it has a column of symbols and can have any.
func symbolOfFile(ctx context.Context, path string, options dump.Options) (string, error) {
	r, err := dump.OpenContext(ctx, path, options)
	if err != nil {
		return "", err
	}
	if r.HasSymbols() {
		return "", r.Close()
	}
	return r.Name().Symbol, r.Close()
}

// filesOf returns those of --file that can have trades of the symbol. A file must name its symbol if the command
// has several.
func filesOf(c *cli.Context, symbol string) (own []string, err error) {
	options, err := command.TableOptions(c)
	if err != nil {
		return nil, err
	}
	all := c.StringSlice("file")
	for _, path := range all {
		of, err := symbolOfFile(c.Context, path, options)
		if err != nil && !(errors.Is(err, dump.ErrNoSymbol) && c.NArg() == 1) {
			return nil, err
		}
		if of == "" || dump.SameSymbol(of, symbol) {
			own = append(own, path)
		}
	}
	if len(all) > 0 && len(own) == 0 {
		return nil, command.UsageErrorf(c, "--file: there is no file of %s", symbol)
	}
	return own, nil
}

// fileTrades returns the trades of the files in the period [from, to), without duplicates where files
// overlap. A bound is 0 for none.
func (src *tradeSource) fileTrades(ctx context.Context, from, to exchange.Micros) backtest.Trades {
	if to == 0 {
		to = math.MaxInt64
	}
	if src.minutes > 0 {
		return src.fileCandles(ctx, from, to)
	}
	return func(yield func([]exchange.Trade, error) bool) {
		last := int64(-1)
		err := src.eachFile(ctx, func(r *dump.Reader, progress func()) (more bool, err error) {
			for trades, err := range r.Batches() {
				if err != nil {
					return false, err
				}
				progress()
				over := trades[len(trades)-1].Time >= to
				if wanted := clip(trades, last, from, to); len(wanted) > 0 {
					last = wanted[len(wanted)-1].ID
					over = !yield(wanted, nil) || over
				}
				if over {
					return false, nil
				}
			}
			return true, nil
		})
		if err != nil {
			yield(nil, err)
		}
	}
}

// fileCandles is fileTrades for trades that are estimated from candles.
func (src *tradeSource) fileCandles(ctx context.Context, from, to exchange.Micros) backtest.Trades {
	return func(yield func([]exchange.Trade, error) bool) {
		var batch []exchange.Trade
		var last exchange.Candle // not in batch yet, since the next file may have it more completely
		id, stopped := int64(1), false
		add := func(flush bool) {
			batch = backtest.AppendCandle(batch, id+int64(len(batch)), &last)
			if len(batch) >= tradesPerBatch || flush && len(batch) > 0 {
				id += int64(len(batch))
				stopped, batch = !yield(batch, nil), batch[:0]
			}
		}
		err := src.eachFile(ctx, func(r *dump.Reader, progress func()) (more bool, err error) {
			for !stopped {
				k, err := r.NextCandle()
				progress()
				switch {
				case err == io.EOF:
					return true, nil
				case err != nil || k.StartTime >= to:
					return false, err
				case k.StartTime < from:
				case k.StartTime > last.StartTime:
					add(false)
					last = k
				case k.StartTime == last.StartTime && k.Volume.GreaterThan(last.Volume):
					last = k
				}
			}
			return false, nil
		})
		if err != nil {
			yield(nil, err)
		} else if !stopped {
			add(true)
		}
	}
}

// rulesOfCandleFiles returns built-in rules whose tick and step fit the first candles of the period.
func rulesOfCandleFiles(ctx context.Context, src *tradeSource) (exchange.Symbol, error) {
	for trades, err := range src.trades(ctx) {
		if err != nil {
			return exchange.Symbol{}, err
		}
		return sim.SymbolOfTrades(src.symbol, trades[:min(len(trades), 1000)])
	}
	return sim.SymbolFor(src.symbol)
}

// eachFile calls read with each file until it returns false or an error. progress updates src.done.
func (src *tradeSource) eachFile(ctx context.Context, read func(r *dump.Reader, progress func()) (more bool, err error)) error {
	var done, all float64
	for _, path := range src.files {
		all += fileSize(path)
	}
	for _, path := range src.files {
		r, err := dump.OpenContext(ctx, path, src.options)
		if err != nil {
			return err
		}
		size := fileSize(path)
		more, err := read(r, func() { src.done.Set((done + r.Progress()*size) / all) })
		_ = r.Close() // nothing was written, and the loop over the trades may have ended
		if !more {
			return err
		}
		done += size
	}
	return nil
}

// fileSize returns the size of the file in bytes, and 1 if it is unknown.
func fileSize(path string) float64 {
	stat, err := os.Stat(path)
	if err != nil {
		return 1 // opening it returns the error
	}
	return float64(max(stat.Size(), 1))
}

// clip returns the trades with ids after the given one and times in [from, to).
func clip(trades []exchange.Trade, after int64, from, to exchange.Micros) []exchange.Trade {
	if t := trades[0]; t.ID <= after || t.Time < from {
		trades = trades[sort.Search(len(trades), func(i int) bool { return trades[i].ID > after && trades[i].Time >= from }):]
	}
	if n := len(trades); n > 0 && trades[n-1].Time >= to {
		trades = trades[:sort.Search(n, func(i int) bool { return trades[i].Time >= to })]
	}
	return trades
}
