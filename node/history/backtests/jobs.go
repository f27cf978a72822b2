package backtests

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
	"golang.org/x/time/rate"

	"hedgehog/data/backtest"
	"hedgehog/data/backtest/chart"
	"hedgehog/data/backtest/check"
	"hedgehog/data/backtest/report"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/history/backtests/load"
	"hedgehog/node/process/worker"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/script/foreign"
	"hedgehog/strategy/script/output"
)

// The jobs of workers. A page asks for a check and a preview after each change, so a few can run at once. A preview
// gets a second core for garbage collection.
var (
	checkJob    = worker.Define("check", worker.Limits{Parallel: 3, Cores: 1, Memory: 512 << 20, Time: time.Minute}, runCheck)
	previewJob  = worker.Define("preview", worker.Limits{Parallel: 3, Cores: 2, Memory: 512 << 20, Time: 2 * time.Minute}, runPreview)
	backtestJob = worker.Define("backtest", worker.Limits{Parallel: 1, Cores: 1, Memory: 1 << 30, Time: 6 * time.Hour}, runBacktest)
)

// maxPrinted is the number of printed lines that a chart has.
const maxPrinted = 200

type checkTask struct {
	Script strategy.Script
	Params strategy.Params
}

// Check returns the findings in a script, and its exits with some parameters. A limit that it exceeds is a finding.
func Check(ctx context.Context, pool *worker.Pool, s strategy.Script, params strategy.Params) (api.ScriptCheck, error) {
	found, err := checkJob.Run(ctx, pool, s.Name, checkTask{s, params}, nil)
	if failure, ok := errors.AsType[*worker.Failure](err); ok {
		return api.ScriptCheck{Findings: script.Findings(failure), Params: []strategy.Param{}, Printed: *output.NewLog(0)}, nil
	}
	return found, err
}

func runCheck(ctx context.Context, _ worker.Env[struct{}], t checkTask) (api.ScriptCheck, error) {
	if findings, converted := foreign.Review(t.Script.Source); findings != nil {
		found := api.ScriptCheck{Findings: findings, Params: []strategy.Param{}, Printed: *output.NewLog(0)}
		if converted != nil {
			found.Converted, found.ConvertedName = converted.Script, strings.ToLower(converted.Class)
			found.ConvertedSettings = make(map[string]string)
			for flag := range slices.Chunk(converted.Flags, 2) {
				found.ConvertedSettings[strings.TrimPrefix(flag[0], "--")] = flag[1]
			}
		}
		return found, nil
	}
	r, err := check.Run(ctx, t.Script, script.OpenLocal)
	found := api.ScriptCheck{
		Findings: r.Findings(), Summary: r.Script.Summary, Params: append([]strategy.Param{}, r.Script.Params...), Orders: r.Result.Orders, Printed: *r.Log,
	}
	if len(r.Series) > 0 {
		found.Minutes = r.Series[0].Minutes
	}
	found.Exits = r.Result.Settings.ScriptExits
	if err == nil && len(t.Params) > 0 {
		found.Exits, err = t.exits(ctx)
	}
	if err != nil {
		found.Findings, found.Exits = script.Findings(err), nil
	}
	return found, nil
}

// exits returns the exits that the script declares with the parameters.
func (t checkTask) exits(ctx context.Context) (*strategy.ScriptExits, error) {
	h, err := script.OpenLocal(ctx, t.Script, func(string) {})
	if err != nil {
		return nil, err
	}
	defer h.Close()
	d := h.Definition()
	params, err := d.Complete(t.Params)
	if err != nil || d.Exits == nil {
		return nil, err
	}
	return d.Exits(params)
}

// Preview runs a backtest and returns an api.BacktestChart as JSON, compressed with gzip.
func Preview(ctx context.Context, pool *worker.Pool, t Task) ([]byte, error) {
	return previewJob.Run(ctx, pool, t.part().Settings.Strategy, t, nil)
}

func runPreview(ctx context.Context, env worker.Env[float64], t Task) ([]byte, error) {
	c, _, err := record(ctx, env, t, func([]backtest.Task) {})
	if err != nil {
		return nil, err
	}
	return compress(c)
}

// outcome is the result of a backtest that is kept.
type outcome struct {
	Result        backtest.Result
	Basket        *api.BacktestSummary // nil for one symbol
	Report, Chart []byte               // the contents of their files
}

func runBacktest(ctx context.Context, env worker.Env[float64], t Task) (outcome, error) {
	page := report.Page{Symbol: t.part().Symbol}
	c, all, err := record(ctx, env, t, func(tasks []backtest.Task) {
		for i := range tasks {
			tasks[i].Config.KeepPositions = report.MaxPositions
		}
		c := &tasks[t.Shown].Config
		c.Indicators = page.Indicators.Add
		c.Fill = func(f exchange.Fill) error {
			page.Marks.Add(f)
			return nil
		}
	})
	if err != nil {
		return outcome{}, err
	}
	page.Result, page.Notes = c.Result, c.Notes
	var html bytes.Buffer
	if c.Basket != nil {
		err = report.PortfolioHTML(ctx, &html, all, c.Notes)
	} else {
		err = report.HTML(ctx, &html, page)
	}
	if err != nil {
		return outcome{}, err
	}
	c.Result.Positions = nil // already in the chart
	packed, err := compress(c)
	out := outcome{Result: page.Result, Report: html.Bytes(), Chart: packed}
	if b := c.Basket; b != nil {
		c.Result.Performance, c.Result.Flaws = b.Performance, b.Flaws
		out.Basket = summary(c.Result)
	}
	return out, err
}

// record runs the backtest of a task and returns its chart and, unless it compares, the results of all symbols. adjust can add hooks.
func record(ctx context.Context, env worker.Env[float64], t Task,
	adjust func([]backtest.Task)) (out api.BacktestChart, all backtest.Portfolio, _ error) {
	out = api.BacktestChart{Findings: []output.Finding{}, Printed: *output.NewLog(maxPrinted), Gaps: t.Setup.Gaps}
	var recorder chart.Recorder
	reports := rate.Sometimes{Interval: 200 * time.Millisecond}
	b, err := t.Setup.Start(ctx, env.DB, load.Hooks{
		Print: func(symbol, text string) {
			if symbol != t.part().Symbol.Name {
				return
			}
			out.Printed.Print(text)
			recorder.Print(text)
		},
		Progress: func(done float64) { reports.Do(func() { env.Report(done) }) },
	})
	if err != nil {
		return out, all, err
	}
	shown := &b.Tasks[t.Shown]
	config := &shown.Config
	config.Position, config.Skipped = recorder.Position, recorder.Skipped
	config.Decided = func(in *strategy.Input, indicators []strategy.Indicator, err error) {
		if recorder.Decided(in, indicators); err != nil && len(out.Findings) == 0 {
			out.Findings = script.Findings(err)
		}
	}
	adjust(b.Tasks)
	shown.Trades = recorder.Watch(*config, shown.Trades)
	if b.CompareLive {
		recorder.LiveStart = b.Live[0][0].Start
		compared, err := b.Compare(ctx)
		if err != nil {
			return out, all, t.addAdvice(err)
		}
		c := &compared[0]
		out.Result = c.Repeated
		out.Live = &api.LiveTrading{
			Comparison: *c, Trades: chart.Live(b.Live[0], out.Result.LastPrice),
			Profit: &c.LiveProfit, LaterOrders: &c.Later, OtherFills: &c.OtherFills,
		}
	} else {
		all, err = b.Run(ctx)
		if err != nil {
			return out, all, t.addAdvice(err)
		}
		out.Result, out.Basket = all.Results[t.Shown], basketResult(&all)
		for _, w := range []backtest.Warning{ // the basket's figures include the other symbols
			{Kind: backtest.WarnLateStart, Message: backtest.LateStart(all.Results)},
			{Kind: backtest.WarnCut, Message: backtest.Cut(all.Results)},
			{Kind: backtest.WarnStalled, Message: backtest.Stalled(all.Results)},
		} {
			if out.Result.WarningOf(w.Kind) == "" {
				out.Result.Warn(w.Kind, w.Message)
			}
		}
		out.Result.WarnFirst(backtest.WarnOverLimit, b.OverLimit)
	}
	out.Chart, out.Notes = recorder.Chart(out.Result), t.notes()
	if out.Basket != nil {
		out.Notes = slices.Concat(b.LimitNotes(), out.Notes, backtest.GroupedWarnings(all.Results))
	}
	return out, all, nil
}

// basketResult returns the figures of a basket as a whole, or nil if p is none.
func basketResult(p *backtest.Portfolio) *api.BasketResult {
	if p.Basket == nil {
		return nil
	}
	r := &api.BasketResult{
		Flaws: p.Flaws, Performance: p.Performance, Budget: p.Wallet, Equity: chart.BasketEquity(p),
		Profits: make(map[string]decimal.Decimal),
	}
	for i := range p.Results {
		r.Profits[p.Results[i].Symbol] = p.Results[i].Profit
		r.OpenPositions += len(p.Results[i].Open)
	}
	return r
}

// addAdvice adds to the error of a backtest what the user can do about it.
func (t *Task) addAdvice(err error) error {
	if hole, ok := errors.AsType[*backtest.HoleError](err); ok {
		return api.WithGaps(fmt.Errorf("%w: allow holes, or download the trades of %s for that period", err, hole.Symbol), t.Setup.Gaps)
	}
	return err
}

// compress returns a chart as compressed JSON. The node passes it on as it is, and so spends no time on it.
func compress(c any) ([]byte, error) {
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	if err != nil {
		return nil, err
	}
	err = errors.Join(json.NewEncoder(w).Encode(c), w.Close())
	return packed.Bytes(), err
}
