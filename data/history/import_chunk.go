package history

import (
	"context"
	"errors"

	"hedgehog/data/dump"
	"hedgehog/exchange"
)

// rowsPerChunk is the number of rows that are read before they are stored. Trades take two transactions for each chunk.
const rowsPerChunk = 16384

// chunk is a part of a file. All its rows are of one kind.
type chunk struct {
	parts []*part
	empty int64   // number of candles without trades, which are left out
	share float64 // part of the file that has been read, 0 to 1
}

// part is the rows of a chunk that have one symbol and length. It is not empty, and one transaction stores it.
type part struct {
	name    dump.Name
	trades  []exchange.Trade
	agg     []exchange.AggTrade
	candles []exchange.Candle
	rates   []exchange.FundingRate
}

// readChunk reads the next rows. If it returns an error, the chunk has the rows before it.
func readChunk(r *dump.Reader, rows int) (c chunk, err error) {
	if r.Name().Kind == dump.Trades && !r.HasSymbols() {
		trades := make([]exchange.Trade, rows)
		var n int
		if n, err = r.ReadTrades(trades); n > 0 {
			c.parts = []*part{{name: r.Name(), trades: trades[:n]}}
		}
	} else {
		for n := 0; n < rows && err == nil; n++ {
			err = c.readRow(r, rows)
		}
	}
	c.share = r.Progress()
	return c, err
}

// readRow adds the next row to a chunk that will have up to size.
func (c *chunk) readRow(r *dump.Reader, size int) error {
	switch r.Name().Kind {
	case dump.AggTrades:
		t, err := r.NextAggTrade()
		if err == nil {
			p := c.part(r.Name())
			p.agg = appendRow(p.agg, t, len(c.parts), size)
		}
		return err
	case dump.Klines:
		k, err := r.NextCandle()
		if err == nil && k.Trades == 0 {
			c.empty++
		} else if err == nil {
			p := c.part(dump.Name{Symbol: k.Symbol, Kind: dump.Klines, Minutes: k.Minutes})
			p.candles = appendRow(p.candles, k, len(c.parts), size)
		}
		return err
	default:
		t, err := r.NextTrade()
		if err == nil {
			p := c.part(r.Name())
			p.trades = appendRow(p.trades, t, len(c.parts), size)
		}
		return err
	}
}

// appendRow appends a row to those of a part. The first part gets room for the whole chunk, since few files have others.
func appendRow[T any](rows []T, row T, parts, size int) []T {
	if rows == nil && parts == 1 {
		rows = make([]T, 0, size)
	}
	return append(rows, row)
}

// part returns the part for rows with the name, and adds it if necessary.
func (c *chunk) part(name dump.Name) *part {
	for i := len(c.parts) - 1; i >= 0; i-- {
		if c.parts[i].name == name {
			return c.parts[i]
		}
	}
	c.parts = append(c.parts, &part{name: name})
	return c.parts[len(c.parts)-1]
}

func (p *part) rows() int64 { return int64(len(p.trades) + len(p.agg) + len(p.candles) + len(p.rates)) }

// time returns the time of the row with an index.
func (p *part) time(i int) exchange.Micros {
	switch p.name.Kind {
	case dump.AggTrades:
		return p.agg[i].Time
	case dump.Klines:
		return p.candles[i].StartTime
	case dump.Funding:
		return p.rates[i].Time
	default:
		return p.trades[i].Time
	}
}

// store stores the rows and returns the number of new ones. It removes from p those that it leaves out.
func (p *part) store(ctx context.Context, store ImportStore) (int64, error) {
	switch p.name.Kind {
	case dump.AggTrades:
		return p.storeAggTrades(ctx, store)
	case dump.Klines:
		return store.PutCandles(ctx, p.candles)
	case dump.Funding:
		return store.PutFundingRates(ctx, p.name.Symbol, p.rates)
	default:
		return store.PutTrades(ctx, p.name.Symbol, p.trades)
	}
}

// storeAggTrades is store for aggregate trades. The exchange has given the last one of some days and the first
// one of the next day the same id. The one that is stored already stays.
func (p *part) storeAggTrades(ctx context.Context, store ImportStore) (int64, error) {
	written, contradiction := store.PutAggTrades(ctx, p.name.Symbol, p.agg)
	if !errors.Is(contradiction, ErrContradiction) || len(p.agg) == 1 {
		return written, contradiction
	}
	for _, rest := range [][]exchange.AggTrade{p.agg[1:], p.agg[:len(p.agg)-1]} {
		if written, err := store.PutAggTrades(ctx, p.name.Symbol, rest); !errors.Is(err, ErrContradiction) {
			p.agg = rest
			return written, err
		}
	}
	return 0, contradiction
}
