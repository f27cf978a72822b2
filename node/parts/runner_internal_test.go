package parts

import (
	"log/slog"
	"time"

	"hedgehog/data/bus"
	"hedgehog/node/member"
	"hedgehog/node/trading/symbols"
)

// newRunner returns a Runner with only a member and a bus.
func newRunner() *Runner {
	log := slog.New(slog.DiscardHandler)
	m := member.New(member.Config{Name: "n1"}, member.Environment{Now: time.Now}, nil, log)
	return New(Config{Now: time.Now}, nil, nil, m, new(symbols.Registry), nil, nil, bus.New(), nil, log)
}
