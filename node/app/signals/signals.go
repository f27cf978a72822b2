// Package signals stores the signals of baskets in the replicated log, and keeps the secrets of their webhooks.
package signals

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
	"hedgehog/node/app/baskets"
	"hedgehog/node/app/effects"
	"hedgehog/node/app/monitor"
	"hedgehog/node/app/service"
	"hedgehog/node/member"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/gate"
	"hedgehog/strategy/portfolio"
)

const (
	// defaultTimeout is how long a signal waits for a leader. Charting services give up after three seconds.
	defaultTimeout = 2500 * time.Millisecond
	// appliedPause is the pause between two looks at what this node has applied.
	appliedPause = 2 * time.Millisecond
)

// errSignalUnknown is returned if a signal could not be committed in time.
var errSignalUnknown = &service.Error{Kind: member.ErrNotReady, Text: "the cluster has no leader, so the signal may not be stored: send the same request again, to any node"}

// Node has the parts of a node that the package uses.
type Node struct {
	Timeout      time.Duration // how long a signal waits for a leader; 0: the default
	ExchangeTime func() exchange.Micros
	Prices       func(context.Context) (map[string]decimal.Decimal, error) // asks the exchange

	DB      *replicated.DB
	Member  *member.Member
	Symbols *symbols.Registry
	Why     *monitor.Why
	Log     *slog.Logger
}

// Signals receives and lists the signals of all baskets.
type Signals struct {
	timeout      time.Duration
	exchangeTime func() exchange.Micros
	prices       func(context.Context) (map[string]decimal.Decimal, error)
	db           *replicated.DB
	member       *member.Member
	symbols      *symbols.Registry
	why          *monitor.Why
	log          *slog.Logger
}

// New returns the Signals of a node.
func New(n Node) *Signals {
	return &Signals{
		timeout: cmp.Or(n.Timeout, defaultTimeout), exchangeTime: n.ExchangeTime, prices: n.Prices,
		db: n.DB, member: n.Member, symbols: n.Symbols, why: n.Why, log: n.Log,
	}
}

// Send stores a result of api.ReadSignal in the replicated log. Only an exit with a minimum profit waits for the exchange. For a
// signal that is refused, it returns replicated.ErrConflict.
func (sg *Signals) Send(ctx context.Context, name string, s api.Signal) (api.SignalAnswer, error) {
	return sg.signal(ctx, name, access.CallerName(ctx, sg.member.Name()), s)
}

// signal is Send with the name of the sender.
func (sg *Signals) signal(ctx context.Context, name, source string, s api.Signal) (a api.SignalAnswer, err error) {
	ctx, cancel := context.WithTimeout(ctx, sg.timeout)
	defer cancel()
	defer func() {
		if err != nil && ctx.Err() != nil {
			err = errSignalUnknown
		}
	}()
	c := replicated.SignalChange{Basket: name, Received: sg.exchangeTime()}
	b, err := sg.withSignals(ctx, name)
	if err != nil { // this node may be behind, and senders do not repeat after a 404
		_, err = sg.commit(ctx, replicated.Command{Upgrade: &replicated.UpgradeChange{Version: strategy.Oldest}}) // it changes nothing
		if err != nil && !errors.Is(err, effects.ErrDryRun) {
			return a, err
		}
		if b, err = sg.withSignals(ctx, name); err != nil {
			return a, err
		}
	}
	names := baskets.Names(ctx, sg.db, sg.symbols, &b, b.Quote)
	c.Unlinked = source == secretSource && s.LacksPrevious() && len(names.Perpetuals) > 0
	if b.Gate != nil {
		c.Signal, err = s.ResolveDeal(names)
	} else {
		c.Signal, err = s.Resolve(names, b.Follow.Long())
	}
	if err != nil {
		return a, service.Invalid("%v", err)
	}
	c.Source = source
	symbol := cmp.Or(c.Symbols()...)
	if b.Gate != nil && b.Ranks() && !isMarket(names, symbol) {
		c.Refusal = fmt.Sprintf("%s is no market in %s at the exchange: send an asset such as BTC", symbol, b.Quote)
	}
	if c.MinProfit != nil && b.Gate != nil && mayExit(&b, c.Weights[symbol]) {
		c.Price, c.Fee, err = sg.quote(ctx, symbol)
		if err != nil {
			return a, err
		}
	}
	return sg.store(ctx, &c)
}

// isMarket reports whether a ranking can ever choose a symbol.
func isMarket(names api.Names, symbol string) bool {
	_, quote, _ := exchange.SplitSymbol(symbol)
	return quote == names.Quote && names.Exists(symbol)
}

// mayExit reports whether a signal with a weight can end a deal of a basket.
func mayExit(b *replicated.Basket, weight decimal.Decimal) bool {
	return weight.IsZero() || weight.IsNegative() != gate.NewBasket(b.Settings.Strategy, b.Hold).Short
}

// quote returns the price of a symbol and its commission rate. The price is 0 if the exchange does not answer in time.
func (sg *Signals) quote(ctx context.Context, symbol string) (price, fee decimal.Decimal, err error) {
	commissions, err := sg.db.Commissions(ctx)
	if err != nil {
		return price, fee, err
	}
	fee = exchange.DefaultFee
	if c, known := commissions[symbol]; known {
		fee = c.Highest()
	}
	ctx, cancel := context.WithTimeout(ctx, sg.timeout/2) // the rest is for the log
	defer cancel()
	prices, err := sg.prices(ctx)
	if err != nil {
		sg.log.Warn("no price for a signal", "symbol", symbol, "error", err)
	}
	return prices[symbol], fee, nil
}

// store commits a signal, and returns its record.
func (sg *Signals) store(ctx context.Context, c *replicated.SignalChange) (a api.SignalAnswer, err error) {
	result, err := sg.commit(ctx, replicated.Command{Signal: c})
	if err != nil {
		return a, err
	}
	a.Duplicate = result.Applied == 0
	a.Record, _, err = sg.db.Signal(ctx, c.Basket, c.ID)
	if err != nil {
		return a, err
	}
	if !a.Duplicate {
		sg.log.Info("signal received", "basket", c.Basket, "number", a.Number, "request_id", c.ID, "fate", a.Fate, "by", c.Source)
	}
	if a.Fate == portfolio.Refused {
		return a, &service.Error{Kind: replicated.ErrConflict, Text: fmt.Sprintf("signal %d is refused: %s", a.Number, a.Reason)}
	}
	return a, nil
}

// SellPart sends a portfolio the signal that sells what one of its positions holds beyond keep.
func (sg *Signals) SellPart(ctx context.Context, p *strategy.Position, keep decimal.Decimal) error {
	part, _ := p.Held.Sub(keep).QuoRem(p.Held, exchange.UnitPlaces)
	s := portfolio.Signal{ID: rand.Text(), Source: "position close", Symbol: p.Symbol, Part: part, Keep: keep}
	a, err := sg.store(ctx, &replicated.SignalChange{Basket: p.Book, Received: sg.exchangeTime(), Signal: s})
	if err == nil && a.Fate == portfolio.Outdated {
		return &service.Error{Kind: replicated.ErrConflict, Text: fmt.Sprintf("signal %d is outdated: %s", a.Number, a.Reason)}
	}
	return err
}

// commit returns when a command is committed and this node has applied it.
func (sg *Signals) commit(ctx context.Context, c replicated.Command) (replicated.Result, error) {
	result, err := sg.member.Propose(ctx, c)
	for err == nil {
		var applied uint64
		if applied, _, err = sg.db.Applied(ctx); err != nil || applied >= result.Index {
			break
		}
		err = exchange.Sleep(ctx, appliedPause)
	}
	return result, err
}

// withSignals returns a basket, or ErrNotFound unless it takes signals.
func (sg *Signals) withSignals(ctx context.Context, name string) (replicated.Basket, error) {
	b, exists, err := sg.db.Basket(ctx, name)
	if err == nil && !exists {
		err = &service.Error{Kind: service.ErrNotFound, Text: fmt.Sprintf(
			"there is no portfolio or basket %.50q: start one with 'hedgehog basket start' and --symbols, --weights or --on-signal", name)}
	}
	if exists && !b.TakesSignals() {
		err = &service.Error{Kind: service.ErrNotFound, Text: fmt.Sprintf(
			"basket %s takes no signals: to begin its deals only on signals, use 'hedgehog basket start %[1]s --on-signal'", name)}
	}
	return b, err
}

// List returns the latest signals of a basket, newest first. The reason of an open one names its blockers.
func (sg *Signals) List(ctx context.Context, name string, q api.SignalsQuery) ([]portfolio.Record, error) {
	b, err := sg.withSignals(ctx, name)
	if err != nil {
		return nil, err
	}
	all, err := sg.db.Signals(ctx, name, q.Limit)
	blocked := sg.why.BlockedMembers(ctx, &b)
	open := b.OpenSignals()
	for _, symbol := range slices.Sorted(maps.Keys(blocked)) {
		for i := range all {
			if r := &all[i]; r.Number == open[symbol] && r.Fate == portfolio.Accepted {
				r.Reason = strings.TrimPrefix(fmt.Sprintf("%s; %s is blocked: %s", r.Reason, symbol, blocked[symbol]), "; ")
			}
		}
	}
	return append([]portfolio.Record{}, all...), err
}
