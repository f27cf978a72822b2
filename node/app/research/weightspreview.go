package research

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/history/backtests"
	"hedgehog/node/history/backtests/load"
	"hedgehog/strategy/basket"
	"hedgehog/strategy/portfolio"
)

// PreviewWeights runs the backtest of a new basket with weights on stored candles, without keeping it.
func (rs *Research) PreviewWeights(ctx context.Context, request api.WeightsPreviewRequest) (api.WeightsPreview, error) {
	r, err := rs.weightsRequest(ctx, &request)
	if err != nil {
		return api.WeightsPreview{}, err
	}
	setup, err := load.Open(ctx, rs.db, r)
	if errors.As(err, new(*load.InvalidError)) {
		err = fmt.Errorf("%w: %w", service.ErrSettings, err)
	}
	if err != nil {
		return api.WeightsPreview{}, err
	}
	from := r.From
	for i := range setup.Parts {
		source := &setup.Parts[i].Source
		first, last, _, err := rs.db.Market.CandlePeriod(ctx, source.Symbol, source.Minutes)
		if source.Missing != nil || err == nil && last-max(first, r.From) < exchange.Day {
			return api.WeightsPreview{Missing: source.Symbol, Curve: []api.ValuePoint{}, Notes: append([]string{}, setup.GapNotes()...)}, nil
		}
		if err != nil {
			return api.WeightsPreview{}, err
		}
		from = max(from, first)
	}
	for i := range setup.Parts {
		setup.Parts[i].From, setup.Parts[i].Source.From = from, from
	}
	preview, err := backtests.PreviewWeights(ctx, rs.workers, setup)
	return preview, rs.withOtherNode(ctx, err)
}

// weightsRequest checks the request of a preview, and adds the rules of its symbols.
func (rs *Research) weightsRequest(ctx context.Context, request *api.WeightsPreviewRequest) (r load.Request, err error) {
	if len(request.Weights) == 0 || request.FromUS < 0 {
		return r, service.Invalid(`want "weights", and a from_us of 0 or more`)
	}
	if err := rs.symbols.Await(ctx, func() error { _, err := rs.symbols.All(); return err }); err != nil {
		return r, err
	}
	names := api.Names{Quote: basket.DefaultRule().Quote, Exists: func(symbol string) bool { _, err := rs.symbols.Rules(symbol); return err == nil }}
	if request.Quote != nil {
		names.Quote = *request.Quote
	}
	request.Symbols = nil // without signals, they are never bought
	b := new(backtest.Weights)
	var state *portfolio.State
	if b.Change, err = request.Resolve(names); err == nil {
		state, err = state.With(b.Change)
	}
	if err != nil {
		return r, fmt.Errorf("%w: %w", service.ErrSettings, err)
	}
	r = load.Request{
		Options: load.Options{From: request.FromUS, Candles: true, AllowHoles: true}, Symbols: state.Symbols(), Weights: b,
		Strategies: []load.Strategy{{Change: request.Trading}}, Rules: new(exchange.ExchangeInfo), Fetch: rs.history.FetchQuietly,
	}
	for _, symbol := range r.Symbols {
		rules, err := rs.symbols.Rules(symbol)
		if err != nil || rules.QuoteAsset != names.Quote {
			return r, fmt.Errorf("%w: the exchange does not trade %s in %.20s: check the spelling, and the quote asset", service.ErrSettings, symbol, names.Quote)
		}
		r.Rules.Symbols = append(r.Rules.Symbols, rules)
	}
	r.Replayed = !slices.ContainsFunc(r.Rules.Symbols, func(s exchange.Symbol) bool { return s.Generated != "" })
	return r, nil
}
