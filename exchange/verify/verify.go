package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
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
	// Dial connects to StreamURL. Optional.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// OKX has the same account as Exchange if that has the API of OKX. Otherwise it is nil.
	OKX *okx.Probe
	// Futures has the same account as Exchange if that is Binance's futures. Otherwise it is nil. Orders then opens and closes
	// positions, so it needs Rounds, and a Symbol without a position.
	Futures FuturesProbe
	// OKXFutures is Exchange if that is OKX's futures. Orders then needs the same as with Futures.
	OKXFutures *okx.Futures
	// LateChanges is the trait of Exchange.
	LateChanges time.Duration
	// Rounds is how often the questions repeat a request; 0: OKX is not asked. They need Orders, and trade a little.
	Rounds int
	// Confirmed is the cost that the user has accepted for futures with real money. With it, the run trades only while it can
	// still pass. It is nil for play money, where all questions are asked.
	Confirmed *Cost
	// Progress gets a line now and then while a question waits for the market. Optional.
	Progress func(string)
}

// Perpetuals reports whether the exchange trades perpetuals.
func (t *Target) Perpetuals() bool { return t.Futures != nil || t.OKXFutures != nil }

// Result is the result of a check. A check without differences and Skipped has passed.
type Result struct {
	Check string `json:"check"`
	// Note is what the check has found, such as the number of symbols.
	Note string `json:"note,omitempty"`
	// Skipped is the reason why the check could not be run, or not to its end.
	Skipped string `json:"skipped,omitempty"`
	// Unanswered reports whether that reason is a limited, late or unanswered request, so that another run may have an answer.
	Unanswered  bool         `json:"unanswered,omitempty"`
	Differences []Difference `json:"differences,omitempty"`
	// SafetyOrders reports whether the check matters only for safety orders on perpetuals; see SafetyOrderResult.
	SafetyOrders bool `json:"safety_orders,omitempty"`
	// PartialSales reports whether the check matters only for grids on perpetuals; see PartialSaleResult.
	PartialSales bool `json:"partial_sales,omitempty"`

	blocked bool // a difference is that a stop and a limit sale block each other
}

// Essential reports whether the check matters for every strategy.
func (r Result) Essential() bool { return !r.SafetyOrders && !r.PartialSales }

func (r Result) passed() bool { return r.Skipped == "" && len(r.Differences) == 0 }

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

// Run runs the checks one after the other and passes each result to done. It repeats an unanswered check once. It returns an error if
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
	if target.OKXFutures != nil {
		s.api = okxAPI{s}
		market = slices.Concat(market, okxFuturesMarketChecks)
		orders = okxFuturesChecks
	}
	if target.Futures != nil {
		s.api = binanceAPI{s}
		// The last check needs a ping, which comes only every three minutes there.
		market, orders = slices.Concat(market[:len(market)-1], futuresMarketChecks), futuresChecks
	}
	for _, c := range market {
		if err := s.runAndReport(ctx, c, done); err != nil {
			return err
		}
	}
	if !target.Orders {
		return nil
	}
	defer func() { err = errors.Join(err, s.cancelOrders(context.WithoutCancel(ctx))) }()
	if err := s.runOrders(ctx, orders, done); err != nil || !s.Perpetuals() || s.cannotPass() {
		return err
	}
	if err := s.askSafetyOrders(ctx, done); err != nil {
		return err
	}
	return s.askPartialSales(ctx, done)
}

// remainingChecks names the result of those that were not reached.
const remainingChecks = "remaining checks"

// endedEarly stands for the checks that an error has prevented.
var endedEarly = Result{Check: remainingChecks, Skipped: "the run has ended early"}

// runOrders runs checks that place orders.
func (s *session) runOrders(ctx context.Context, checks []check, done func(Result)) error {
	for _, c := range checks {
		if s.cannotPass() {
			done(Result{Check: remainingChecks, Skipped: string(errCannotPass)})
			break
		}
		if err := s.runAndReport(ctx, c, done); err != nil {
			return err
		}
	}
	return nil
}

// cannotPass reports whether further orders would spend real money in vain.
func (s *session) cannotPass() bool { return s.Confirmed != nil && s.failed }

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
	failed     bool            // a check has not passed
	obstacle   error           // the first refusal of the key or a setting, with its advice; it ends the run

	// Only for futures.
	api       futuresAPI
	cost      Cost
	positions int  // how many were opened
	short     bool // the current question's position is short
	rising    bool // the price has last moved away from a stop below it

	asksSafetyOrders bool // the essential questions are done

	// What later questions take from earlier ones, which saves positions.
	distance       decimal.Decimal  // from the price, after the latest attempt that was too early
	stopPassedSale bool             // a stop has closed its position beside a limit sale that was placed after it
	saleEnded      bool             // the exchange has ended a limit sale with its position
	entries        []exchange.Order // the two that have made the present position; otherwise nil
}

// runAndReport passes the result of runTwice to done.
func (s *session) runAndReport(ctx context.Context, c check, done func(Result)) error {
	err := s.runTwice(ctx, c)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	s.failed = s.failed || !s.result.passed()
	if err == nil || !s.result.passed() {
		done(s.result)
	}
	return err
}

// runTwice is run with a second attempt for an unanswered check.
func (s *session) runTwice(ctx context.Context, c check) error {
	for again := true; ; again = false {
		err := s.run(ctx, c)
		if !s.result.Unanswered || s.obstacle != nil {
			return err
		}
		s.result.Note = ""
		if s.unanswered {
			return errOutcome
		}
		// What follows must meet neither the same rate limit nor the orders of this attempt.
		if err := exchange.Sleep(ctx, limitPause); err != nil {
			return err
		}
		if err := s.cancelOrders(ctx); err != nil {
			return err
		}
		if !again || len(s.result.Differences) > 0 {
			return err
		}
	}
}

// run runs a check once and sets its result. It returns an error if no further check can be run.
func (s *session) run(ctx context.Context, c check) error {
	s.result = Result{Check: c.name}
	s.Traffic.reset()
	timeout := checkTimeout
	if s.Rounds > 0 {
		timeout *= 3 // the questions wait for rate limits and for the market
	}
	if s.Perpetuals() {
		timeout += stopWait
	}
	limited, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("%w: the check took longer than %s", context.DeadlineExceeded, timeout))
	defer cancel()
	err := c.run(limited, s)
	if _, stopped := errors.AsType[stopError](err); stopped || ctx.Err() != nil {
		return cmp.Or(context.Cause(ctx), s.obstacle, err)
	}
	if skipped, ok := errors.AsType[skipError](err); ok {
		s.result.Skipped = cmp.Or(s.result.Skipped, string(skipped))
	} else if err != nil {
		s.unexpected("no error", err)
	}
	return s.obstacle
}

// limitPause is how long OKX's rate limits last, with a reserve. The client for Binance waits as long as the exchange demands.
const limitPause = 3 * time.Second

var errOutcome = errors.New("the outcome of an order is unknown, so no further ones are placed")

// skipError is returned by checks that cannot be run. It is the reason.
type skipError string

func (e skipError) Error() string { return string(e) }

const errCannotPass skipError = "the run can no longer pass, so it opens no further position"

// stopError is returned by checks if the following ones cannot be run either. It is the reason,
// and no difference by itself.
type stopError struct{ error }

// stop returns the stopError for an error of the exchange. It is also a difference, unless the API key or a setting is wrong.
func (s *session) stop(err error) error {
	if errors.Is(err, exchange.ErrUnauthorized) {
		s.noteObstacle(err)
	} else {
		s.unexpected("no error", err)
	}
	return stopError{err}
}

// unexpected is differ for an error, which may be nil. An obstacle is no difference, but ends the run after this check.
func (s *session) unexpected(want string, err error) {
	if isObstacle(err) {
		s.noteObstacle(err)
	}
	if isPause(err) {
		s.Traffic.disturb("the exchange has paused trading")
	}
	for _, cause := range []error{exchange.ErrRateLimited, exchange.ErrStaleTimestamp, context.DeadlineExceeded} {
		if errors.Is(err, cause) {
			s.Traffic.disturb("%v", cause)
		}
	}
	if s.asksSafetyOrders && errors.Is(err, exchange.ErrInsufficientBalance) { // a running strategy can have taken it
		s.result.Skipped = cmp.Or(s.result.Skipped, "the wallet has too little free margin now")
		return
	}
	s.differ(want, "%s", result(err))
}

// differ records a difference. If a request of the check was limited, late or unanswered, that may be the cause, so it leaves
// the check unanswered instead.
func (s *session) differ(want, format string, args ...any) {
	if s.obstacle != nil { // it explains whatever follows
		return
	}
	if cause := s.Traffic.disturbance(); cause == "" {
		s.record(want, format, args...)
	} else if !s.result.Unanswered {
		s.result.Unanswered, s.result.Skipped = true, fmt.Sprintf("%s, and then: want %s, got %s", cause, want, fmt.Sprintf(format, args...))
	}
}

// record records a difference that no limit or delay can explain.
func (s *session) record(want, format string, args ...any) {
	request, response := s.Traffic.last()
	s.result.Differences = append(s.result.Differences, Difference{
		Want: want, Got: fmt.Sprintf(format, args...), Request: request, Response: response,
	})
}

// wantError records a difference unless err wraps all targets.
func (s *session) wantError(what string, err error, targets ...error) {
	for _, target := range targets {
		if !errors.Is(err, target) {
			s.unexpected(fmt.Sprintf("%s: the error %q", what, target), err)
			return
		}
	}
}

// wantFilter records a difference unless err says that an order violates the filter.
func (s *session) wantFilter(what string, err error, filter string) {
	var broken *exchange.FilterError
	if !errors.As(err, &broken) || broken.Filter != filter {
		s.unexpected(fmt.Sprintf("%s: rejected by the filter %s", what, filter), err)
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

// await calls done until it returns true or an error. The last call begins after lag has passed.
func await(ctx context.Context, done func() (bool, error)) (bool, error) {
	deadline := time.Now().Add(lag)
	for {
		last := time.Now().After(deadline)
		ok, err := done()
		if ok || err != nil || last {
			return ok, err
		}
		select {
		case <-time.After(250 * time.Millisecond):
		case <-ctx.Done():
			return false, context.Cause(ctx)
		}
	}
}
