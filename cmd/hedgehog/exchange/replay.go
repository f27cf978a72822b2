package exchange

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

// replay is a file of --replay.
type replay struct {
	config  sim.ReplayConfig
	path    string
	options dump.Options
}

// feed returns a function that sends the trades of the file to the engine.
func (r replay) feed(engine *sim.Engine, log *slog.Logger) (func(context.Context) error, error) {
	log = log.With("file", r.path)
	replay, err := sim.NewReplay(r.config, engine, log)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.path, err)
	}
	r.options.Symbol = r.config.Symbol
	return func(ctx context.Context) (err error) {
		reader, err := dump.Open(ctx, r.path, r.options)
		if err != nil {
			return fmt.Errorf("replay: %w", err)
		}
		defer func() { err = errors.Join(err, reader.Close()) }()
		return replay.Run(ctx, func(yield func(exchange.TradeEvent, error) bool) {
			reader.Events()(yield)
			if skipped, first := reader.Skipped(); skipped > 0 {
				log.Warn("invalid dump lines skipped", "symbol", r.config.Symbol, "lines", skipped, "first", first)
			}
		})
	}, nil
}
