package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx"
)

// Target is the exchange to check. The optional fields are for what Exchange does not show.
type Target struct {
	Exchange exchange.Exchange
	// Symbol is the symbol whose trades are read and whose orders are placed.
	Symbol string
	// Orders also checks the account and its orders. The account must have no open orders in
	// Symbol, and enough of the quote asset for four orders of the minimum value.
	Orders bool
	// AnyBalance says that the exchange accepts orders whatever the account's balances are.
	AnyBalance bool
	// Late has the same account as Exchange. Its orders reach the exchange after the end of their
	// receive window. Optional.
	Late exchange.Exchange
	// Traffic has the requests of Exchange and Late. Optional.
	Traffic *Traffic
	// StreamURL is the base URL of the market streams. Optional.
	StreamURL string
	// OKX has the same account as Exchange if that has the API of OKX. Otherwise it is nil.
	OKX *okx.Probe
	// Futures has the same account as Exchange if that is Binance's futures. Otherwise it is nil. Orders then opens and closes
	// positions, so it needs play money, Rounds, and a Symbol without a position.
	Futures FuturesProbe
	// LateChanges is the trait of Exchange.
	LateChanges time.Duration
	// Rounds is how often the questions repeat a request; 0: OKX is not asked. They need Orders, and play money.
	Rounds int
}

// Result is the result of a check. A check without differences and Skipped has passed.
type Result struct {
	Check string `json:"check"`
	// Note is what the check has found, such as the number of symbols.
	Note string `json:"note,omitempty"`
	// Skipped is the reason why the check could not be run, or not to its end.
	Skipped     string       `json:"skipped,omitempty"`
	Differences []Difference `json:"differences,omitempty"`
}

// Difference is an observation that differs from what Hedgehog expects.
type Difference struct {
	Want string `json:"want"`
	Got  string `json:"got"`
	// Request and Response are the last ones before the difference. They contain no keys,
	// signatures and balances.
	Request  string `json:"request,omitempty"`
	Response string `json:"response,omitempty"`
}

// idPrefix begins the client order ids of all runs.
const idPrefix = "verify-"

// checkTimeout limits the time of a check.
const checkTimeout = 90 * time.Second

// check is a check. An error that run returns is a difference: run expected none.
type check struct {
	name string
	run  func(context.Context, *session) error
}

// Run runs the checks one after the other and passes each result to done. It returns an error if
// the checks cannot be run, such as for a symbol that the exchange does not list, and the cause
// when ctx ends. Before it returns, it cancels the orders that are still open, and closes its position. If that fails, the
// error says what the user has to do.
func Run(ctx context.Context, target Target, done func(Result)) (err error) {
	s := &session{Target: target, prefix: fmt.Sprintf("%s%x-", idPrefix, time.Now().UnixMilli())}
	market, orders := marketChecks, orderChecks
	if target.OKX != nil {
		market = slices.DeleteFunc(slices.Clone(market), func(c check) bool { return slices.Contains(binanceChecks, c.name) })
	}
	if target.OKX != nil && target.Rounds > 0 {
		orders = slices.Concat(orders, questions)
	}
	if target.Futures != nil {
		// The last check needs a ping, which comes only every three minutes there.
		market, orders = slices.Concat(market[:len(market)-1], futuresMarketChecks), futuresChecks
	}
	if err := s.runAll(ctx, market, done); err != nil || !target.Orders {
		return err
	}
	defer func() { err = errors.Join(err, s.cancelOrders(context.WithoutCancel(ctx))) }()
	return s.runAll(ctx, orders, done)
}

// session is a run of the checks.
type session struct {
	Target
	symbol     exchange.Symbol // with its rules
	other      string          // another symbol; may be empty
	market     decimal.Decimal // the price of the last trade; 0 if there was none
	plan       plan            // of all orders
	prefix     string          // of all client order ids
	orders     int             // number of client order ids
	unanswered bool            // the exchange has not answered the request for an order
	result     Result          // of the current check
}

func (s *session) runAll(ctx context.Context, checks []check, done func(Result)) error {
	for _, c := range checks {
		s.result = Result{Check: c.name}
		s.Traffic.reset()
		err := s.run(ctx, c)
		var skipped skipError
		var stopped stopError
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.As(err, &stopped):
			if len(s.result.Differences) > 0 {
				done(s.result)
			}
			return stopped
		case errors.As(err, &skipped):
			s.result.Skipped = string(skipped)
		case err != nil:
			s.differ("no error", "%v", err)
		}
		done(s.result)
	}
	return nil
}

func (s *session) run(ctx context.Context, c check) error {
	timeout := checkTimeout
	if s.Rounds > 0 {
		timeout *= 3 // the questions wait for rate limits and for the market
	}
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("the check took longer than %s", timeout))
	defer cancel()
	return c.run(ctx, s)
}

// skipError is returned by checks that cannot be run. It is the reason.
type skipError string

func (e skipError) Error() string { return string(e) }

// stopError is returned by checks if the following ones cannot be run either. It is the reason,
// and no difference by itself.
type stopError struct{ error }

// stop returns the stopError for an error of the exchange. It is also a difference, unless the API
// key is wrong.
func (s *session) stop(err error) error {
	if !errors.Is(err, exchange.ErrUnauthorized) {
		s.differ("no error", "%v", err)
	}
	return stopError{err}
}

// differ records a difference.
func (s *session) differ(want, format string, args ...any) {
	request, response := s.Traffic.last()
	s.result.Differences = append(s.result.Differences, Difference{
		Want: want, Got: fmt.Sprintf(format, args...), Request: request, Response: response,
	})
}

// wantError records a difference unless err wraps all targets.
func (s *session) wantError(what string, err error, targets ...error) {
	for _, target := range targets {
		if !errors.Is(err, target) {
			s.differ(fmt.Sprintf("%s: the error %q", what, target), "%s", result(err))
			return
		}
	}
}

// wantFilter records a difference unless err says that an order violates the filter.
func (s *session) wantFilter(what string, err error, filter string) {
	var broken *exchange.FilterError
	if !errors.As(err, &broken) || broken.Filter != filter {
		s.differ(fmt.Sprintf("%s: rejected by the filter %s", what, filter), "%s", result(err))
	}
}

func result(err error) string {
	if err == nil {
		return "no error"
	}
	return err.Error()
}

// lag is how long the exchange's database may lag behind its matching engine.
const lag = 10 * time.Second

// await calls done until it returns true, an error, or lag has passed.
func await(ctx context.Context, done func() (bool, error)) (bool, error) {
	deadline := time.Now().Add(lag)
	for {
		ok, err := done()
		if ok || err != nil || time.Now().After(deadline) {
			return ok, err
		}
		select {
		case <-time.After(250 * time.Millisecond):
		case <-ctx.Done():
			return false, context.Cause(ctx)
		}
	}
}
