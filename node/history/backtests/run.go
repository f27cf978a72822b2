package backtests

import (
	"context"
	"errors"

	"hedgehog/data/backtest"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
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
	}
	r.finish(j, result, err)
}

// execute runs the backtest in a worker, and stores its report and its chart.
func (r *Runner) execute(ctx context.Context, id string, j *job) (outcome, error) {
	out, err := backtestJob.Run(ctx, r.pool, j.task.part().Settings.Strategy, j.task, func(done float64) {
		r.mu.Lock()
		defer r.mu.Unlock()
		j.state.Progress = done
	})
	if err != nil {
		return out, err
	}
	return out, errors.Join(r.write(r.reportPath(id), out.Report), r.write(r.chartPath(id), out.Chart))
}

// finish stores the result of a job, or why it failed.
func (r *Runner) finish(j *job, out outcome, failure error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if j.deleted {
		r.remove(j.state.ID)
		return
	}
	done := j.state
	done.EndedUS = r.config.Now()
	if failure == nil {
		done.State, done.Progress, done.Summary, done.Result = api.BacktestDone, 1, summary(out.Result), new(out.Result)
		done.BasketSummary = out.Basket
		failure = r.save(done)
	}
	if failure != nil {
		done.State, done.Error, done.Summary, done.BasketSummary, done.Result = api.BacktestFailed, failure.Error(), nil, nil, nil
		if err := r.save(done); err != nil {
			r.log.Error("cannot store a backtest", "backtest", done.ID, "symbol", done.Symbol, "error", err)
		}
	}
	j.state = done
	r.log.Info("backtest ended", "backtest", done.ID, "symbol", done.Symbol, "state", done.State, "error", done.Error)
	r.trimLocked()
}

func summary(r backtest.Result) *api.BacktestSummary {
	percent := func(share decimal.Decimal) decimal.Decimal { return share.Shift(2) }
	return &api.BacktestSummary{
		Trades: r.Trades, Missing: r.Missing, Orders: r.Orders, Cycles: r.Cycles, Won: r.Won,
		Profit: r.Profit, ProfitPercent: percent(r.ProfitShare), Realized: r.Realized, Fees: r.Fees, Funding: r.Funding,
		MaxDrawdown: r.MaxDrawdown, MaxDrawdownPercent: percent(r.MaxDrawdownShare), BuyAndHoldPercent: percent(r.BuyAndHoldShare),
		Expectancy: r.Expectancy, Sharpe: r.Sharpe, Coverage: r.Coverage, Flaws: r.Flaws, Chosen: r.Chosen,
	}
}
