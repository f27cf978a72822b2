package backtest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/data"
	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/history/backtests/load"
	"hedgehog/node/history/copies"
	"hedgehog/storage"
)

// importAdvice ends the error of a backtest that cannot download its history.
const importAdvice = "store files with hedgehog data import FILE"

// completer opens a request after downloading the history that it lacks.
type completer struct {
	c       *cli.Context
	db      *storage.DB
	fetcher *data.Fetcher
	request load.Request
	absent  []api.DownloadRequest // earlier commands have tried these
	tried   []api.DownloadRequest
}

// openComplete is load.Open, but first downloads the candles that are missing. node runs on the directory, or is nil. If a download
// fails and most of the period is stored, the setup has the rest in its Gaps.
func openComplete(c *cli.Context, db *storage.DB, node *api.Client, r load.Request) (load.Setup, error) {
	symbols, err := symbolsToTest(c, db, &r)
	if err != nil {
		return load.Setup{}, err
	}
	fetcher, err := data.NewFetcher(c, db, node)
	if err != nil {
		return load.Setup{}, err
	}
	if err := fetcher.SeparateImports(); err != nil {
		return load.Setup{}, err
	}
	if _, err := fetcher.Include(symbols); err != nil {
		return load.Setup{}, err
	}
	m := &completer{c: c, db: db, fetcher: fetcher, request: r, absent: fetcher.Absent()}
	setup, err := load.Open(c.Context, db, r)
	if err == nil && node == nil && setup.Generated { // real prices would replace them
		if lacking, err := m.lacking(&setup); err != nil || len(lacking) == 0 {
			return setup, err
		}
	}
	lacksDays := errors.As(err, new(*backtest.NoChoiceError)) || errors.As(err, new(*load.NoMembersError))
	if err != nil && !lacksDays {
		return setup, err
	}
	days, errDays := m.missingDays(symbols)
	if errDays != nil {
		return setup, errDays
	}
	if days != nil {
		failure := m.fetchDays(*days)
		setup, err = load.Open(c.Context, db, r)
		if failure != nil && err != nil {
			// The first error is not wrapped, since the advice for it is to download.
			return setup, fmt.Errorf("%s, and their download has failed: %w; %s", err.Error(), failure, importAdvice)
		}
		if failure != nil {
			setup.Gaps = append(setup.Gaps, gapOf(*days, failure))
			err = m.continueWithout(&setup, failure)
			return setup, err
		}
	}
	if err != nil {
		return setup, err
	}
	return m.complete(setup)
}

// symbolsToTest returns the symbols of a request, or the stored ones among which its basket chooses.
func symbolsToTest(c *cli.Context, db *storage.DB, r *load.Request) ([]string, error) {
	if r.Basket == nil {
		return r.Symbols, nil
	}
	stored, err := db.Market.HistorySymbols(c.Context)
	return slices.DeleteFunc(stored, func(symbol string) bool { return !strings.HasSuffix(symbol, r.Basket.Quote) }), err
}

// complete downloads what a setup lacks, and opens the request again. More can be missing then, such as the members of a basket,
// so it repeats that until nothing new is.
func (m *completer) complete(setup load.Setup) (load.Setup, error) {
	for {
		missing, err := m.missing(&setup)
		if err != nil {
			return setup, err
		}
		missing = slices.DeleteFunc(missing, func(r api.DownloadRequest) bool { return covers(m.absent, r) })
		wasTried := func(r api.DownloadRequest) bool { return covers(m.tried, r) }
		if !slices.ContainsFunc(missing, func(r api.DownloadRequest) bool { return !wasTried(r) }) {
			m.fetcher.AddAbsent(missing)
			return setup, m.checkFound(&setup)
		}
		missing = slices.DeleteFunc(missing, wasTried)
		m.tried = append(m.tried, missing...)
		failure := m.fetcher.Fetch(missing, false)
		if m.c.Context.Err() != nil {
			return setup, errors.New("interrupted: run the command again to continue the download")
		}
		if setup, err = load.Open(m.c.Context, m.db, m.request); err != nil {
			return setup, err
		}
		if failure != nil {
			err = m.continueWithout(&setup, failure)
			return setup, err
		}
	}
}

// missingDays returns the period for which a basket of the most active symbols lacks the daily candles to choose from, or nil.
// It returns nil if any symbol of the quote asset was imported, since the basket then chooses among the stored symbols.
func (m *completer) missingDays(stored []string) (*api.DownloadRequest, error) {
	b := m.request.Basket
	if b == nil {
		return nil, nil
	}
	for _, symbol := range append(stored, b.Quote) { // the asset stands for the symbols that are not stored yet
		if can, err := m.fetcher.CanExtend(symbol); err != nil || !can {
			return nil, err
		}
	}
	return m.request.MissingDays(m.c.Context, m.db, m.fetcher.Horizon())
}

// fetchDays carries out the result of missingDays for all symbols of the basket's quote asset.
func (m *completer) fetchDays(days api.DownloadRequest) error {
	symbols, err := m.fetcher.Symbols(m.request.Basket.Quote)
	if err != nil || len(symbols) == 0 {
		return err
	}
	var requests []api.DownloadRequest
	for _, symbol := range symbols {
		days.Symbol = symbol
		requests = append(requests, days)
	}
	return m.fetcher.Fetch(requests, true)
}

// missing returns the downloads that a setup lacks, without those that would extend imported history.
func (m *completer) missing(setup *load.Setup) ([]api.DownloadRequest, error) {
	for i := range setup.Parts {
		can, err := m.fetcher.CanExtend(setup.Parts[i].Source.Symbol)
		if err != nil {
			return nil, err
		}
		setup.Parts[i].Extensible = can
	}
	all, err := setup.Missing(m.c.Context, m.db, m.fetcher.Horizon())
	if err != nil {
		return nil, err
	}
	changed, err := m.fetcher.Include(setup.OtherSymbols())
	if err != nil {
		return nil, err
	}
	if changed {
		return m.missing(setup)
	}
	var allowed []api.DownloadRequest
	for _, r := range all {
		can, err := m.fetcher.CanExtend(r.Symbol)
		if err != nil {
			return nil, err
		}
		if can {
			allowed = append(allowed, r)
		}
	}
	return allowed, nil
}

// covers reports whether one of the downloads has included a request, so that the source lacks its candles.
func covers(downloads []api.DownloadRequest, r api.DownloadRequest) bool {
	return slices.ContainsFunc(downloads, func(t api.DownloadRequest) bool {
		return t.Symbol == r.Symbol && t.FromUS <= r.FromUS && r.ToUS <= t.ToUS && (t.Minutes == r.Minutes || r.Minutes == 24*60)
	})
}

// triedSymbol reports whether anything of a symbol was to be downloaded.
func (m *completer) triedSymbol(symbol string) bool {
	return slices.ContainsFunc(slices.Concat(m.absent, m.tried), func(t api.DownloadRequest) bool { return t.Symbol == symbol })
}

// lacking returns the symbols that have prices for less than half of the period.
func (m *completer) lacking(setup *load.Setup) (symbols []string, _ error) {
	for i := range setup.Parts {
		p := &setup.Parts[i]
		stored, err := setup.MostlyStored(m.c.Context, m.db, p, m.fetcher.Horizon())
		if err != nil {
			return nil, err
		}
		if !stored {
			symbols = append(symbols, p.Source.Symbol)
		}
	}
	return symbols, nil
}

// checkFound returns an error if a symbol has no prices even after its download.
func (m *completer) checkFound(setup *load.Setup) error {
	for i := range setup.Parts {
		p := &setup.Parts[i]
		switch {
		case p.Source.Missing == nil || !p.Extensible:
		case m.triedSymbol(p.Source.Symbol):
			return fmt.Errorf("%s has no candles of %s in this period: check the symbol and the period, or %s",
				m.fetcher.Source(), p.Source.Symbol, importAdvice)
		case setup.From >= m.fetcher.Horizon().Candles && setup.From < exchange.MicrosOf(time.Now()):
			return fmt.Errorf("the candles of %s end with yesterday: choose an earlier start, such as --from 7d", m.fetcher.Source())
		}
	}
	return nil
}

// continueWithout adds what a failed download has left missing to the setup's gaps. It returns an error if that is most of the period.
func (m *completer) continueWithout(setup *load.Setup, failure error) error {
	lacking, err := m.lacking(setup)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(lacking, m.triedSymbol); i >= 0 {
		advice := importAdvice
		hasSome := func(p load.Part) bool { return p.Source.Symbol == lacking[i] && p.Source.Missing == nil }
		if slices.ContainsFunc(setup.Parts, hasSome) {
			advice = "choose a stored period with --from and --to, or " + advice
		}
		return fmt.Errorf("%s has no prices for most of the period, and their download has failed: %w; %s", lacking[i], failure, advice)
	}
	missing, err := m.missing(setup)
	for _, r := range missing {
		setup.Gaps = append(setup.Gaps, gapOf(r, failure))
	}
	return err
}

// gapOf describes a download that has failed.
func gapOf(r api.DownloadRequest, failure error) api.Gap {
	g := api.Gap{Kind: copies.Candles, Symbol: r.Symbol, Minutes: r.Minutes, FromUS: r.FromUS, ToUS: r.ToUS, Reason: failure.Error()}
	g.Text = g.String()
	return g
}
