package research

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"unicode/utf8"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/node/app/marketdata"
	"hedgehog/node/app/service"
	"hedgehog/node/history/backtests"
	"hedgehog/node/history/backtests/load"
	"hedgehog/strategy"
	"hedgehog/strategy/basket"
)

const (
	// backtestsWaiting is the number of backtests that may wait for the running one.
	backtestsWaiting = 4
	// backtestsKept is the number of finished backtests that a node keeps.
	backtestsKept = 50
	// maxBacktestName is the maximum length of the name of a backtest in characters.
	maxBacktestName = 100
)

// StartBacktest starts a backtest on the cluster's trades or candles, or queues it behind the running one.
func (rs *Research) StartBacktest(ctx context.Context, request api.BacktestRequest) (api.Backtest, error) {
	task, err := rs.backtestTask(ctx, request)
	if err != nil {
		return api.Backtest{}, err
	}
	if err := rs.validate(ctx, &task.Setup); err != nil {
		return api.Backtest{}, err
	}
	if err := task.CheckTrades(); err != nil {
		return api.Backtest{}, err
	}
	b, err := rs.backtests.Add(task)
	if err != nil {
		return api.Backtest{}, rs.withOtherNode(ctx, err)
	}
	rs.log.Info("backtest requested", "backtest", b.ID, "symbol", b.Symbol, "from", b.FromUS, "to", b.ToUS)
	return b, nil
}

// validate returns an error if the script or the settings of a backtest are invalid.
func (rs *Research) validate(ctx context.Context, setup *load.Setup) error {
	if setup.Parts[0].Script != nil {
		release, err := rs.workers.ReserveScript(ctx)
		if err != nil {
			return rs.withOtherNode(ctx, err)
		}
		defer release()
	}
	if err := setup.Validate(ctx); err != nil {
		return fmt.Errorf("%w: %w", service.ErrSettings, err)
	}
	return nil
}

// Preview runs a backtest at once, and returns an api.BacktestChart as JSON that is compressed with gzip.
func (rs *Research) Preview(ctx context.Context, request api.BacktestRequest) ([]byte, error) {
	task, err := rs.backtestTask(ctx, request)
	if err != nil {
		return nil, err
	}
	if err := task.CheckTrades(); err != nil {
		return nil, err
	}
	packed, err := backtests.Preview(ctx, rs.workers, task)
	return packed, rs.withOtherNode(ctx, err)
}

// backtestTask returns the task for a request, with the settings and rules of the symbol. It fetches the history.
func (rs *Research) backtestTask(ctx context.Context, request api.BacktestRequest) (t backtests.Task, err error) {
	switch {
	case !exchange.ValidSymbolName(request.Symbol):
		return t, service.Invalid("symbol %q is not a valid symbol", request.Symbol)
	case request.FromUS < 0 || request.ToUS < 0:
		return t, service.Invalid("from_us %d and to_us %d: want times from 0 on", request.FromUS, request.ToUS)
	case request.ToUS != 0 && request.ToUS <= request.FromUS:
		return t, service.Invalid("to_us %d: want a time after from_us %d", request.ToUS, request.FromUS)
	case utf8.RuneCountInString(request.Name) > maxBacktestName:
		return t, service.Invalid("name %.20q…: want at most %d characters", request.Name, maxBacktestName)
	case len(request.Symbols) > basket.MaxTop, len(request.Symbols) > 0 && !slices.Contains(request.Symbols, request.Symbol):
		return t, service.Invalid("symbols: want at most %d, with %s among them", basket.MaxTop, request.Symbol)
	case len(request.Symbols) == 0 && request.Hold != 0:
		return t, service.Invalid("hold %d needs the symbols that share these slots", request.Hold)
	case request.CompareLive && len(request.Symbols) > 0:
		return t, service.Invalid("compare_live repeats one symbol: leave out symbols")
	case request.CompareLive && request.Book == "":
		return t, service.Invalid("compare_live needs the strategy whose trading is repeated")
	}
	if err := sim.CheckSlippage(request.Slippage); err != nil {
		return t, service.Invalid("%v", err)
	}
	if request.CompareLive && request.Slippage.IsZero() {
		request.Slippage = rs.slippage
	}
	r := loadRequest(request)
	r.GuessRules, r.Fetch = true, rs.history.FetchQuietly
	var listed []exchange.Symbol
	var unlisted error
	for _, symbol := range r.Symbols {
		if err := rs.checkTestable(ctx, symbol); err != nil {
			return t, err
		}
		rules, err := rs.symbols.Rules(symbol)
		listed, unlisted = append(listed, rules), cmp.Or(unlisted, err)
	}
	if unlisted == nil {
		r.Rules = &exchange.ExchangeInfo{Symbols: listed}
		r.Replayed = !slices.ContainsFunc(listed, func(s exchange.Symbol) bool { return s.Generated != "" })
	}
	setup, err := load.Open(ctx, rs.db, r)
	switch {
	case errors.As(err, new(*load.RulesError)):
		return t, fmt.Errorf("%w; %w", unlisted, err)
	case errors.As(err, new(*load.InvalidError)):
		return t, fmt.Errorf("%w: %w", service.ErrSettings, err)
	case err != nil:
		return t, err
	}
	if err := rs.fetchWarmUp(ctx, &setup); err != nil {
		return t, err
	}
	shown := slices.Index(r.Symbols, request.Symbol)
	return backtests.Task{Name: request.Name, Setup: setup, Shown: shown, Notes: backtestNotes(&setup.Parts[shown], rs.member.Name())}, nil
}

// fetchWarmUp fetches the history that the strategy's indicators need from the other members, if there are any.
func (rs *Research) fetchWarmUp(ctx context.Context, setup *load.Setup) error {
	if !rs.inCluster() {
		return nil
	}
	if err := rs.validate(ctx, setup); err != nil && !errors.Is(err, service.ErrSettings) { // the backtest reports those
		return err
	}
	return setup.FetchWarmUp(ctx, rs.db, rs.history.FetchQuietly)
}

// checkTestable returns an error unless the node knows the symbol or has history of it. It waits until the node knows its
// symbols.
func (rs *Research) checkTestable(ctx context.Context, symbol string) error {
	_, err := rs.symbols.Settings(ctx, symbol)
	return marketdata.UnlessStored(ctx, rs.db.Market, symbol, err)
}

// loadRequest returns the request for the loader, without rules. Without a book's name, it is for the book naive.
func loadRequest(request api.BacktestRequest) load.Request {
	chosen := load.Strategy{Name: cmp.Or(request.Book, "naive"), Change: request.Settings}
	if request.Source != "" {
		chosen.Name, chosen.Source = cmp.Or(request.Book, draftName), &request.Source
	}
	symbols := request.Symbols
	if len(symbols) == 0 {
		symbols = []string{request.Symbol}
	}
	var own map[string]strategy.Coins
	if request.Own != nil {
		own = map[string]strategy.Coins{request.Symbol: *request.Own}
	}
	return load.Request{
		Own: own, Symbols: symbols, Hold: cmp.Or(request.Hold, len(request.Symbols)), Strategies: []load.Strategy{chosen},
		Options: load.Options{
			From: request.FromUS, To: request.ToUS, Candles: request.Candles, AllowHoles: request.AllowHoles, CompareLive: request.CompareLive,
			Slippage: request.Slippage,
		},
	}
}

// backtestNotes says where the settings, the rules and the trades of a backtest are from.
func backtestNotes(p *load.Part, node string) []string {
	settings, rules := "the defaults of "+p.Settings.Book, "the exchange's"
	if p.FromBook {
		settings = "those of strategy " + p.Settings.Book
	}
	if p.Changed {
		settings += ", changed by the request"
	}
	if p.RulesFrom != load.Given {
		rules = "the last ones that the exchange had"
	}
	return []string{
		fmt.Sprintf("Settings: %s.", settings),
		fmt.Sprintf("Rules of %s: %s.", p.Symbol.Name, p.DescribeRules(rules)),
		fmt.Sprintf("Trades: those that node %s has stored.", node),
	}
}

// ListBacktests returns the backtests of this node.
func (rs *Research) ListBacktests(context.Context) ([]api.Backtest, error) {
	return rs.backtests.List(), nil
}

// Backtest returns a backtest with its result.
func (rs *Research) Backtest(_ context.Context, id string) (api.BacktestResult, error) {
	return rs.backtests.Get(id)
}

// DeleteBacktest deletes a backtest, or stops it.
func (rs *Research) DeleteBacktest(_ context.Context, id string) error {
	return rs.backtests.Delete(id)
}

// BacktestReport returns the report of a backtest as a page.
func (rs *Research) BacktestReport(id string) (*os.File, error) { return rs.backtests.Report(id) }

// BacktestChart returns the chart of a backtest, as Preview does.
func (rs *Research) BacktestChart(id string) ([]byte, error) { return rs.backtests.Chart(id) }
