package backtests

import (
	"context"
	"slices"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/data/backtest/report"
	"hedgehog/node/api"
	"hedgehog/node/history/backtests/load"
	"hedgehog/node/process/worker"
	"hedgehog/strategy/portfolio"
)

var weightsJob = worker.Define("portfolio", worker.Limits{Parallel: 2, Cores: 2, Memory: 512 << 20, Time: 2 * time.Minute,
	Advice: "test a shorter period, or use 'hedgehog backtest'"}, runWeights)

// PreviewWeights runs the backtest of a basket with weights.
func PreviewWeights(ctx context.Context, pool *worker.Pool, s load.Setup) (api.WeightsPreview, error) {
	return weightsJob.Run(ctx, pool, portfolio.Name, s, nil)
}

func runWeights(ctx context.Context, env worker.Env[struct{}], s load.Setup) (out api.WeightsPreview, err error) {
	b, err := s.Start(ctx, env.DB, load.Hooks{})
	if err != nil {
		return out, err
	}
	p, err := b.Run(ctx)
	if err != nil {
		return out, err
	}
	out = api.WeightsPreview{
		FromUS: p.From, ToUS: p.To, PutIn: p.Wallet, Profit: p.Profit, ProfitShare: p.ProfitShare, BuyAndHoldShare: p.BuyAndHoldShare,
		MaxDrawdownShare: p.MaxDrawdownShare, Orders: p.Orders, Notes: []string{},
	}
	for _, f := range p.Flaws {
		out.Notes = append(out.Notes, "This result is invalid: "+f.Message+".")
	}
	if s.Parts[0].Symbol.Perpetual() {
		out.Notes = append(out.Notes, s.PerpetualNote())
	}
	warnings := slices.Concat(backtest.GroupedWarnings(p.Results), report.ShortHistories(p.Results),
		report.Caveats(&p, time.UTC), s.GapNotes())
	out.Notes = slices.Insert(s.WithOrigin(append(out.Notes, warnings...)), 0, s.LimitNotes()...)
	for _, point := range p.Curve {
		out.Curve = append(out.Curve, api.ValuePoint{TimeUS: point.Time, Value: point.Equity.InexactFloat64()})
	}
	return out, nil
}
