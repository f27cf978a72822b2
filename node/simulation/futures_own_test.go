package simulation_test

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node/checkertest"
)

// ownContracts: the cluster's orders close none of the user's contracts. The only exemption is a race with another fill, which
// no node could know of in time. It must be alerted. The stop of an awaited entry yields to them; see stopDuty.
const ownContracts checkertest.Rule = "own-contracts"

const (
	// reactBound is the time from a fill until a node without faults sends no order that ignores it, and has cancelled its stop.
	reactBound = 2 * time.Second
	// slowRequest is the duration from which a request counts as failed, beyond the line's round trip.
	slowRequest = 300 * time.Millisecond
	// rereadBound and recancelBound are the longest pauses after a failed read, and after a failed request about a stop.
	rereadBound, recancelBound = 3 * time.Second, 10 * time.Second
)

// blindSpan is a time in which nodes may be unable to act on a symbol, or on all for "".
type blindSpan struct {
	symbol   string
	from, to time.Duration
	read     bool // a read has failed, so an exit may have gone ahead without it
}

// overreach is a fill of the cluster that has closed contracts of the user.
type overreach struct {
	sim.JournalEntry
	quantity float64
	entry    bool
	// rival is the time of the latest fill that can have raced with the order. A stop's acceptance counts too.
	rival, sent, filled time.Duration
}

// blind notes that nodes may be unable to act on the account for a time.
func (a *futuresAccount) blind(d time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.addBlindSpan(blindSpan{from: a.w.now(), to: a.w.now() + d})
	a.blindUntil = max(a.blindUntil, a.w.now()+d)
}

// addBlindSpan keeps the spans in the order of their starts.
func (a *futuresAccount) addBlindSpan(s blindSpan) {
	at, _ := slices.BinarySearchFunc(a.blindSpans, s, func(x, y blindSpan) int { return cmp.Compare(x.from, y.from) })
	a.blindSpans = slices.Insert(a.blindSpans, at, s)
}

// The requests for fills, for the list of symbols, and about a stop, at Binance and at OKX.
var (
	fillsPath  = regexp.MustCompile(`/(userTrades|fills|fills-history)$`)
	symbolsURL = regexp.MustCompile(`/exchangeInfo|/public/instruments\?instType=SWAP$`)
	stopPath   = regexp.MustCompile(`/(algoOrder|order-algo|cancel-algos)$`)
)

// outcomeOf reports whether a request has failed, and whether that is certain. OKX reports most errors with status 200.
func outcomeOf(answer *http.Response) (failed, refused bool) {
	if answer == nil {
		return true, false
	}
	if !atOKX() {
		return answer.StatusCode != http.StatusOK, answer.StatusCode == http.StatusBadRequest
	}
	body, _ := io.ReadAll(answer.Body) // it is in memory
	answer.Body = io.NopCloser(bytes.NewReader(body))
	failed = !bytes.Contains(body, []byte(`"code":"0"`))
	certain := answer.StatusCode <= http.StatusBadRequest && !openOutcome.Match(body)
	return failed, failed && certain
}

// follow notes a node's request. Call the result with its outcome.
func (a *futuresAccount) follow(node string, r *http.Request, o sentOrder) (done func(*http.Response)) {
	began := a.w.now()
	var faults binanceserver.Faults
	a.w.venue.front.ChangeFaults(func(f *binanceserver.Faults) { faults = *f })
	lags := faults.QueryLag > 0 && fillsPath.MatchString(r.URL.Path)
	a.mu.Lock()
	defer a.mu.Unlock()
	if o.Side != "" {
		a.sent[o.ClOrdID] = began
		a.attached[o.ClOrdID] = o.attached
	}
	return func(answer *http.Response) {
		s := blindSpan{from: began, to: a.w.now() + rereadBound, read: r.Method == http.MethodGet}
		if o.InstID != exchange.PerpetualSuffix {
			s.symbol = o.InstID
		}
		took := a.w.now() - began - 2*a.w.line.most()
		failed, refused := outcomeOf(answer)
		a.mu.Lock()
		defer a.mu.Unlock()
		if failed && o.Side != "" {
			a.orderFailed(o, r.URL.Path, refused, faults.ExitsBlocked)
		} else if !failed && symbolsURL.MatchString(r.URL.String()) {
			a.noteExchangeInfo(node, began)
		}
		answered := !failed || refused && o.limit // a sale that may not rest hides nothing from its node
		if answered && took <= slowRequest && !lags {
			return
		}
		a.addBlindSpan(s)
		if stopPath.MatchString(r.URL.Path) {
			a.addBlindSpan(blindSpan{s.symbol, began, a.w.now() + recancelBound, false})
		}
	}
}

// raced reports whether no node could have prevented an overreach. A market order must have been sent right after its rival, or
// beside a failed read: a failover is no excuse. A resting one must have filled before the nodes had reactBound without a fault.
func (a *futuresAccount) raced(o *overreach) bool {
	spans := a.spansOf(o.Symbol)
	switch {
	case o.entry:
		return o.sent < o.rival+raceBound
	case !rests(&o.JournalEntry):
		return o.sent < o.rival+reactBound || slices.ContainsFunc(spans, func(s blindSpan) bool { return s.read && s.from <= o.sent && o.sent <= s.to })
	}
	return o.filled < a.calmUntil(o.Symbol, o.rival, reactBound)
}

// spansOf returns the blind spans of a symbol, by their start.
func (a *futuresAccount) spansOf(symbol string) []blindSpan {
	return slices.DeleteFunc(slices.Clone(a.blindSpans), func(s blindSpan) bool { return s.symbol != "" && s.symbol != symbol })
}

// calmUntil returns the end of the first period of length d after a time in which a symbol has no blind span.
func (a *futuresAccount) calmUntil(symbol string, from, d time.Duration) time.Duration {
	for _, s := range a.spansOf(symbol) {
		if s.from < from+d {
			from = max(from, s.to)
		}
	}
	return from + d
}

// judgeOverreaches applies ownContracts to the fills that have closed the user's contracts, at the end of a run.
func (r *matrixRun) judgeOverreaches() {
	a := r.venue.futures
	a.mu.Lock()
	all := slices.Clone(a.overreaches)
	a.mu.Unlock()
	for _, o := range all {
		alerts := func(l line) bool {
			return l.at >= o.filled && strings.HasPrefix(l.text, "CRITICAL: position differs "+o.Symbol) && strings.Contains(l.text, "of your own contracts")
		}
		alerted := func() bool {
			r.mu.Lock()
			defer r.mu.Unlock()
			return slices.ContainsFunc(r.alerts, alerts)
		}
		for end := r.now() + outcomeWait + alertBound; !alerted() && r.now() < end; {
			time.Sleep(time.Second)
		}
		a.mu.Lock()
		raced := a.raced(&o)
		a.mu.Unlock()
		what := fmt.Sprintf("at %.3f, %s has closed %.3f of the user's contracts in %s", o.filled.Seconds(), o.ClientOrderID, o.quantity, o.Symbol)
		if r.applies(ownContracts, raced) {
			r.recorder.addViolation(string(ownContracts), "%s; it was sent at %.3f, and nodes could know of the fill at %.3f", what, o.sent.Seconds(), o.rival.Seconds())
		} else if !alerted() {
			r.recorder.addViolation(string(ownContracts), "%s, and no alert says so", what)
		}
	}
}
