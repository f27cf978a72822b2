package backtests

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/shopspring/decimal"

	"hedgehog/data/backtest"
	"hedgehog/data/backtest/report"
	"hedgehog/data/export"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage"
	"hedgehog/strategy/script"
)

// run runs a backtest and stores its result. It blocks until the backtest has ended.
func (r *Runner) run(ctx context.Context, j *job) {
	jobCtx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r.mu.Lock()
	j.cancel = cancel
	id, deleted := j.state.ID, j.deleted
	r.mu.Unlock()
	if deleted {
		return
	}
	result, err := r.execute(jobCtx, id, j)
	switch {
	case errors.Is(err, errDeleted):
		return
	case err != nil && ctx.Err() != nil:
		err = errors.New("the node stopped before the backtest was done: start it again")
	case err != nil:
		err = addAdvice(err, j.task.Config.Symbol.Name)
	}
	r.finish(j, result, err)
}

// execute runs the backtest and writes its report.
func (r *Runner) execute(ctx context.Context, id string, j *job) (backtest.Result, error) {
	config := j.task.Config
	var closeStrategy func()
	var err error
	// The process that a script had when the task was added has ended: start a new one.
	if config.Definition, closeStrategy, err = script.Find(ctx, r.store, config.Settings.Strategy, nil); err != nil {
		return backtest.Result{}, err
	}
	defer closeStrategy()
	config.Candles = r.store.ClosedCandles
	limits, err := r.store.Limits(ctx)
	if err != nil {
		return backtest.Result{}, err
	}
	config.Limits, config.From, config.To, config.KeepPositions = &limits, j.task.From, j.task.To, report.MaxPositions
	var marks report.Marks
	var indicators report.Indicators
	config.Indicators = indicators.Add
	config.Fill = func(f exchange.Fill) error {
		marks.Add(f)
		return nil
	}
	result, err := backtest.Run(ctx, config, r.trades(ctx, j))
	if err != nil {
		return result, err
	}
	if err := r.makeDir(); err != nil {
		return result, err
	}
	err = export.ToFile(r.reportPath(id), true, func(w io.Writer) error {
		return report.HTML(ctx, w, report.Page{Result: result, Symbol: config.Symbol, Marks: marks, Indicators: indicators, Notes: j.task.Notes})
	})
	return result, err
}

// trades returns the trades of the job, and updates its progress as they are read.
func (r *Runner) trades(ctx context.Context, j *job) backtest.Trades {
	return func(yield func([]exchange.Trade, error) bool) {
		errStop := errors.New("stop")
		span := float64(j.ids.last - j.ids.first + 1)
		which := storage.TradeRange{FromID: j.ids.first, To: j.task.To}
		err := r.store.TradeBatches(ctx, j.task.Config.Symbol.Name, which, func(trades []exchange.Trade) error {
			// Without an end time the store also returns trades that arrived after the start.
			for len(trades) > 0 && trades[len(trades)-1].ID > j.ids.last {
				trades = trades[:len(trades)-1]
			}
			if len(trades) == 0 || !yield(trades, nil) {
				return errStop
			}
			r.mu.Lock()
			defer r.mu.Unlock()
			j.state.Progress = float64(trades[len(trades)-1].ID-j.ids.first+1) / span
			return nil
		})
		if err != nil && !errors.Is(err, errStop) {
			yield(nil, err)
		}
	}
}

// finish stores the result of a job, or why it failed.
func (r *Runner) finish(j *job, result backtest.Result, failure error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if j.deleted {
		r.remove(j.state.ID)
		return
	}
	done := j.state
	done.EndedUS = r.config.Now()
	if failure == nil {
		done.State, done.Progress, done.Summary, done.Result = api.BacktestDone, 1, summary(result), &result
		failure = r.save(done)
	}
	if failure != nil {
		done.State, done.Error, done.Summary, done.Result = api.BacktestFailed, failure.Error(), nil, nil
		if err := r.save(done); err != nil {
			r.log.Error("cannot store a backtest", "backtest", done.ID, "symbol", done.Symbol, "error", err)
		}
	}
	j.state = done
	r.log.Info("backtest ended", "backtest", done.ID, "symbol", done.Symbol, "state", done.State, "error", done.Error)
	r.trimLocked()
}

// addAdvice adds to the error of a backtest what the user can do about it.
func addAdvice(err error, symbol string) error {
	if hole := new(backtest.HoleError); errors.As(err, &hole) {
		return fmt.Errorf("%w: allow holes, or stop the node and fill them with hedgehog data fill %s", err, symbol)
	}
	return err
}

func summary(r backtest.Result) *api.BacktestSummary {
	percent := func(share decimal.Decimal) decimal.Decimal { return share.Shift(2) }
	return &api.BacktestSummary{
		Trades: r.Trades, Missing: r.Missing, Orders: r.Orders, Cycles: r.Cycles, Won: r.Won,
		Profit: r.Profit, ProfitPercent: percent(r.ProfitShare), Realized: r.Realized, Fees: r.Fees,
		MaxDrawdown: r.MaxDrawdown, MaxDrawdownPercent: percent(r.MaxDrawdownShare), BuyAndHoldPercent: percent(r.BuyAndHoldShare),
		Expectancy: r.Expectancy, Sharpe: r.Sharpe, Coverage: r.Coverage,
	}
}
