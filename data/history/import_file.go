package history

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"hedgehog/data/dump"
	"hedgehog/data/imported"
	"hedgehog/exchange"
)

// importFile is a file that is being imported. One goroutine reads the file, sends its rows
// to chunks and closes chunks. The fields after chunks must not be read before that, except for sum after
// the first chunk.
type importFile struct {
	path          string
	opts          dump.Options
	named         dump.Name // what the file's name says
	size          int64
	latest        exchange.Micros // rows after it are in the future
	batch         int             // rows in a chunk
	allowUnusable bool            // see ImportConfig
	stopped       chan struct{}   // closed when no more chunks are received
	chunks        chan chunk

	sum     [sha256.Size]byte
	name    dump.Name      // of the first row
	zone    *time.Location // in which times without a zone were read; nil: there are none
	assumed string         // see dump.Reader.Assumption
	leftOut imported.LeftOut
	rounded int64 // rows with rounded prices
	skipped bool  // it was imported before
	err     error // why the file was not read completely
}

// errStopped ends the reading of a file after stop was called.
var errStopped = errors.New("import stopped")

// stop ends the reading of the file and waits for it.
func (f *importFile) stop() {
	close(f.stopped)
	for range f.chunks {
	}
}

// StoreError is a failure of the store that does not depend on the file.
type StoreError struct{ Err error }

func (e *StoreError) Error() string { return e.Err.Error() }
func (e *StoreError) Unwrap() error { return e.Err }

// wrapStoreError adds the file's path to an error of the store. It returns a *StoreError
// unless the file is the cause.
func (f *importFile) wrapStoreError(err error) error {
	if err == nil {
		return nil
	}
	named := fmt.Errorf("import %s: %w", f.path, err)
	if errors.Is(err, ErrContradiction) {
		return named
	}
	return &StoreError{named}
}

// read reads the file and sends its rows to f.chunks.
func (f *importFile) read(ctx context.Context, store ImportStore) {
	defer close(f.chunks)
	if f.sum, f.err = dump.Verify(ctx, f.path); f.err != nil {
		return
	}
	if f.nameDecides() {
		imported, err := store.Imported(ctx, filepath.Base(f.path), f.sum)
		if f.skipped, f.err = imported, f.wrapStoreError(err); f.skipped || f.err != nil {
			return
		}
	}
	if f.err = dump.VerifyPacking(ctx, f.path); f.err != nil {
		return
	}
	if f.named.Kind == dump.Funding && (f.opts.Symbol == "" || exchange.IsPerpetual(f.opts.Symbol)) {
		f.err = f.sendFunding(ctx)
		return
	}
	r, err := dump.Open(ctx, f.path, f.opts)
	if err != nil {
		f.err = err
		return
	}
	f.name, f.zone, f.assumed = r.Name(), r.Zone(), r.Assumption()
	if f.err = f.checkZone(ctx); f.err == nil {
		f.err = f.send(ctx, r)
	}
	f.err = errors.Join(f.err, r.Close())
	f.leftOut, f.rounded = r.LeftOut(), r.Rounded()
}

// checkZone reads a file whose times have no zone, and returns an error if one is in the future. The zone is wrong then,
// and so are the times of the rows before it.
func (f *importFile) checkZone(ctx context.Context) (err error) {
	if f.zone == nil {
		return nil
	}
	r, err := dump.Open(ctx, f.path, f.opts)
	if err != nil {
		return err
	}
	for end := error(nil); end == nil && err == nil; { // send reports other errors, after the rows before them
		var c chunk
		c, end = readChunk(r, f.batch)
		err = f.checkTimes(c)
	}
	return errors.Join(err, r.Close())
}

// checkTimes returns an error if a row is in the future. A node would build no candles of the symbol until that time.
func (f *importFile) checkTimes(c chunk) error {
	for _, p := range c.parts {
		for i := range int(p.rows()) {
			if at := p.time(i); at > f.latest {
				row := "trade"
				if p.name.Kind == dump.Klines {
					row = "candle"
				} else if p.rates != nil {
					row = "funding rate"
				}
				advice := "check the file's times and the clock of this machine"
				if f.zone != nil {
					advice = "the times are probably in another time zone, so check --timezone"
				}
				return fmt.Errorf("import %s: the %s of %s is in the future: %s", f.path, row, at.Time().Format("2006-01-02 15:04 MST"), advice)
			}
		}
	}
	return nil
}

// withContent returns the name under which a file is recorded if its own does not say what it has.
func withContent(file string, content dump.Name) string { return file + ": " + content.String() }

// nameDecides reports whether the file is named as in the exchange's archive, and no option changes what it is read as.
func (f *importFile) nameDecides() bool {
	return strings.HasPrefix(filepath.Base(f.path), f.named.Symbol+"-") && f.opts.Symbol == "" && f.opts.Minutes == 0 && f.opts.Columns == nil
}

// send sends the rows of r to f.chunks.
func (f *importFile) send(ctx context.Context, r *dump.Reader) error {
	if r.FuturesAsSpot() {
		return fmt.Errorf("%s: its name suggests futures prices, which must not replace the spot prices of %s: "+
			"name their perpetual, such as --symbol BTCUSDT.P, or use the file with hedgehog backtest --file", f.path, f.name.Symbol)
	}
	for found, empty := false, false; ; {
		c, err := readChunk(r, f.batch)
		if err := f.sendChunk(ctx, c); err != nil {
			return err
		}
		found, empty = found || len(c.parts) > 0, empty || c.empty > 0
		switch left := r.LeftOut(); {
		case err == nil:
		case err != io.EOF:
			return err
		case found, empty && f.allowUnusable:
			return nil
		case empty:
			return fmt.Errorf("%s: nothing is stored, since its candles have a volume of 0: if another column has the volume, name it with --columns", f.path)
		case left.NotSelected > 0:
			return fmt.Errorf("%s: the file has no %s: correct --symbol or --interval", f.path, f.name)
		case left == imported.LeftOut{}:
			return fmt.Errorf("%s: the file has no rows", f.path)
		case f.allowUnusable:
			return nil
		default:
			return fmt.Errorf("%s: nothing is stored: %s", f.path, strings.Join(left.Notes(), ", "))
		}
	}
}

// sendFunding sends the rates of a funding file to f.chunks.
func (f *importFile) sendFunding(ctx context.Context) error {
	content, err := dump.ReadFunding(ctx, f.path, f.opts)
	if err != nil {
		return err
	}
	if content.Symbol == "" {
		return fmt.Errorf("%s: %w: give it with --symbol, such as --symbol BTCUSDT.P", f.path, dump.ErrNoSymbol)
	}
	f.name, f.zone, f.assumed = dump.Name{Symbol: content.Symbol, Kind: dump.Funding}, content.Zone, content.Note()
	c := chunk{share: 1}
	for rates := range slices.Chunk(content.Rates, f.batch) {
		c.parts = append(c.parts, &part{name: f.name, rates: rates})
	}
	return f.sendChunk(ctx, c)
}

// sendChunk sends c to f.chunks, unless a row is in the future or cannot be stored.
func (f *importFile) sendChunk(ctx context.Context, c chunk) error {
	for _, p := range c.parts {
		if err := p.name.CheckStorable(); err != nil {
			return fmt.Errorf("%s: %w", f.path, err)
		}
	}
	if err := f.checkTimes(c); err != nil {
		return err
	}
	select {
	case f.chunks <- c:
		return nil
	case <-f.stopped:
		return errStopped
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// recordIDs records that the trades of a part, which is stored, are imported ones, even if the rest of the file never is.
func (f *importFile) recordIDs(ctx context.Context, store ImportStore, p *part) error {
	d := ImportedDump{Name: p.name, File: withContent(filepath.Base(f.path), p.name), Sum: f.sum, FirstTime: p.time(0)}
	add := func(id int64) {
		if last := len(d.IDs) - 1; last >= 0 && d.IDs[last].End == id {
			d.IDs[last].End++
		} else {
			d.IDs = append(d.IDs, exchange.IDRun{First: id, End: id + 1})
		}
	}
	for i := range p.trades {
		add(p.trades[i].ID)
	}
	for i := range p.agg {
		add(p.agg[i].ID)
	}
	if d.IDs == nil {
		return nil
	}
	return store.PutImported(ctx, d)
}

// record records that the file was imported completely. first has the first time of each series in it.
//
// Only a file with the one series that its name says is recorded by that name, and skipped from then on.
// Others are read again, since options can give another result and a series can be pruned alone.
func (f *importFile) record(ctx context.Context, store ImportStore, first map[dump.Name]exchange.Micros) error {
	if len(first) == 0 {
		first[f.name] = 0
	}
	for name, at := range first {
		d := ImportedDump{Name: name, File: filepath.Base(f.path), Sum: f.sum, FirstTime: at}
		if len(first) > 1 || name != f.named || !f.nameDecides() || f.zone != nil {
			d.File = withContent(d.File, name)
		}
		if err := store.PutImported(ctx, d); err != nil {
			return f.wrapStoreError(err)
		}
	}
	return nil
}
