package verify_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/networktest"
	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/line"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/exchange/sim/socket"
	"hedgehog/exchange/verify"
)

const (
	perpetual = "XRPUSDT.P"
	account   = "hedgehog"
)

// venue is a simulated exchange. With serve, its price swings by 0.4 %.
type venue struct {
	symbol string // as the engine calls it
	line   *line.Line
	engine *sim.Engine
	server *binanceserver.Server
	target verify.Target

	mu     sync.Mutex
	report string
	failed []string // the checks that have not passed, of the essential ones
	// results has all so far, and onResult is called before another is added, unless it is nil.
	results  []verify.Result
	onResult func(verify.Result)
}

func serveFutures(t *testing.T, faults binanceserver.Faults, idStep int64) *venue {
	return serve(t, "binance-futures", 0, faults, idStep)
}

func serve(t *testing.T, protocol string, roundTrip time.Duration, faults binanceserver.Faults, idStep int64) *venue {
	swing := func(id int64) string { return fmt.Sprintf("0.%d", 5020-id%5*5) }
	return serveMarket(t, protocol, roundTrip, faults, market{idStep: idStep, price: swing, configure: func(*sim.Config) {}})
}

// market describes a venue's trades and rules.
type market struct {
	idStep    int64
	price     func(id int64) string
	configure func(*sim.Config)
	filters   *exchange.Filters // nil: the built-in ones
}

func serveMarket(t *testing.T, protocol string, roundTrip time.Duration, faults binanceserver.Faults, m market) *venue {
	f := &venue{symbol: "XRPUSDT", line: line.New(line.Config{RoundTrip: roundTrip, Handshakes: 2})}
	t.Cleanup(f.line.Close)
	if protocol == "binance-futures" {
		f.symbol = perpetual
	}
	if protocol == "okx-futures" {
		f.symbol = "XRP-USDC.P"
	}
	rules, err := sim.SymbolFor(f.symbol)
	must(t, err)
	if m.filters != nil {
		rules.Filters = *m.filters
	}
	config, log := sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{rules})), slog.New(slog.DiscardHandler)
	config.Netting = true
	m.configure(&config)
	f.engine, err = sim.New(config)
	must(t, err)
	f.server, err = binanceserver.New(binanceserver.DefaultConfig(), f.engine, log)
	must(t, err)
	f.server.ChangeFaults(func(all *binanceserver.Faults) { *all = faults })
	okx, err := okxserver.New(okxserver.DefaultConfig(), f.engine, log)
	must(t, err)
	okx.ChangeFaults(func(all *binanceserver.Faults) { *all = faults })
	t.Cleanup(okx.Close)
	t.Cleanup(f.server.Close)
	var network networktest.Network
	listener, err := network.Listen(t.Context(), "127.0.0.1:0")
	must(t, err)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = socket.Serve(t.Context(), listener, okx.Handler(f.server.Handler()), log) })
	running.Go(func() { f.server.RunFunding(t.Context()) })
	running.Go(func() {
		for id := int64(1); exchange.Sleep(t.Context(), 310*time.Millisecond) == nil; id += m.idStep {
			price := exchange.MustParseUnits(m.price(id))
			now := exchange.MicrosOf(time.Now())
			_ = f.engine.Trade(exchange.TradeEvent{Symbol: f.symbol, ID: id, Price: price, Quantity: 1000e8, TradeTime: now})
		}
	})
	time.Sleep(10 * time.Second)

	x, err := registry.Find(strings.TrimPrefix(protocol+"+http://", "binance+") + listener.Addr().String())
	must(t, err)
	x.Config.APIKey, x.Config.Secret, x.Config.Dial = binanceserver.DefaultAPIKey, binanceserver.DefaultAPISecret, f.line.Dial(network.Dial)
	x.Config.Passphrase = okxserver.DefaultPassphrase
	var closeIdle func()
	f.target, closeIdle, err = verify.NewTarget(x, log)
	must(t, err)
	t.Cleanup(closeIdle)
	f.target.Symbol, f.target.Orders, f.target.Rounds = f.symbol, true, 3
	if protocol == "okx" {
		f.target.Symbol = "XRP-USDT"
	}
	return f
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run returns a line for each result.
func (f *venue) run(ctx context.Context) (report string, err error) {
	err = verify.Run(ctx, f.target, func(r verify.Result) {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.onResult != nil {
			f.onResult(r)
		}
		f.results = append(f.results, r)
		if r.Essential() && (r.Skipped != "" || len(r.Differences) > 0) {
			f.failed = append(f.failed, r.Check)
		}
		if r.Unanswered {
			f.report += "UNANSWERED "
		}
		f.report += fmt.Sprintf("%s: %s%s\n", r.Check, r.Note, r.Skipped)
		for _, d := range r.Differences {
			f.report += fmt.Sprintf("DIFFERENT %s: want %s, got %s: %s\n", r.Check, d.Want, d.Got, d.Response)
		}
	})
	return f.soFar(), err
}

func (f *venue) soFar() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.report
}

// wantPosition checks the engine's position, and that there is no open order.
func (f *venue) wantPosition(t *testing.T, size string) {
	t.Helper()
	open, err := sim.NewClient(f.engine, account, "test").OpenOrders(t.Context(), f.symbol)
	if got := f.engine.Position(account, f.symbol).Size; got.String() != size || len(open) > 0 || err != nil {
		t.Errorf("the position is %s with the open orders %v (%v), want %s and none", got, open, err, size)
	}
}

func (f *venue) cancelStops() {
	for _, o := range f.engine.OpenOrders(account, f.symbol) {
		if o.Type.HasStopPrice() {
			_, _ = f.engine.Cancel(sim.CancelRequest{Account: account, Ref: exchange.OrderRef{Symbol: f.symbol, ID: o.ID}})
		}
	}
}

// overfill trades a quantity on the side of the stop in an answer.
func (f *venue) overfill(answer []byte, quantity decimal.Decimal) error {
	if strings.Contains(string(answer), `"side":"SELL"`) {
		quantity = quantity.Neg()
	}
	return f.server.TradeByHand(account, perpetual, quantity)
}

// intercepted lets a test change the requests of the questions, and their answers.
type intercepted struct {
	verify.FuturesProbe
	intercept func(request string, params url.Values, send func() ([]byte, error)) ([]byte, error)
}

func (p intercepted) Probe(ctx context.Context, method, path string, params url.Values) ([]byte, error) {
	return p.intercept(method+" "+path, params, func() ([]byte, error) { return p.FuturesProbe.Probe(ctx, method, path, params) })
}

func TestAnswersOfTheFuturesExchange(t *testing.T) {
	type sender = func() ([]byte, error)
	endStops := func(before func(url.Values) bool) func(*venue, url.Values, sender) ([]byte, error) {
		return func(f *venue, params url.Values, send sender) ([]byte, error) {
			if before(params) {
				f.cancelStops()
			}
			return send()
		}
	}
	for name, c := range map[string]struct {
		faults    binanceserver.Faults
		idStep    int64
		intercept func(*venue, url.Values, sender) ([]byte, error)
		want      []string // in the report, with all of its differences
	}{
		"as documented": {want: []string{
			"0 gaps in", "orders: a second after its deadline, one is refused (-1021", "stops: a second after its deadline, one is refused (-1021",
			"0 of 3 were unknown", "with a quantity, the first is accepted, the second accepted, and 2 are open",
			"the exit is accepted, and the stop outlives its position, and is NEW in the next one", "for twice the position, it is accepted",
			"without a position, it is refused (-2022", "is FINISHED, and its order has the client id verify-", "the position is 0", "question 9, stop without a position: it ends as",
			"stop before its entry: \n", "stop beyond the position: it ends as FINISHED, and the position is 0",
		}},
		"other harmless answers": {
			faults: binanceserver.Faults{
				RenameTriggered: true, FillFirst: true, PositionLag: time.Second, Hide: func(string) time.Duration { return time.Second },
			},
			want: []string{"3 of 3 were unknown"},
		},
		"no exit beside a stop": {faults: binanceserver.Faults{ExitsBlocked: true}, want: []string{
			"DIFFERENT question 5", "the exit is refused (-4118", "the take-profit is refused (-4118", "an exit beside a stop is refused",
		}},
		"no second stop": {intercept: func(f *venue, params url.Values, send sender) ([]byte, error) {
			if params.Has("algoType") && len(f.engine.OpenOrders(account, perpetual)) > 0 {
				return nil, &wire.Error{Status: http.StatusBadRequest, Code: -4130, Futures: true}
			}
			return send()
		}, want: []string{"DIFFERENT question 4", "the second refused (-4130"}},
		"a stop beyond its position ends": {
			intercept: endStops(func(p url.Values) bool { return p.Get("quantity") == "10.3" }),
			want:      []string{"DIFFERENT question 5", "DIFFERENT question 11", "and the position is 10.3"},
		},
		"a stop beyond its position is not cut down": {intercept: func(f *venue, _ url.Values, send sender) ([]byte, error) {
			body, err := send()
			if strings.Contains(f.soFar(), "question 10") && strings.Contains(string(body), "FINISHED") {
				err = f.overfill(body, decimal.New(10, 0))
			}
			return body, err
		}, want: []string{"DIFFERENT question 11", "and the position is -"}},
		"a take-profit displaces the stop": {
			intercept: endStops(func(p url.Values) bool { return p.Has("price") }), want: []string{"DIFFERENT question 8"},
		},
		"a stop from before the entry does not sell": {intercept: func(f *venue, params url.Values, send sender) ([]byte, error) {
			if params.Has("algoType") && f.engine.Position(account, perpetual).Size.IsZero() {
				params.Set("quantity", "0.1")
			}
			return send()
		}, want: []string{"DIFFERENT question 10", "before its entry closes the position"}},
		"no stops": {faults: binanceserver.Faults{StopsRefused: true}, want: []string{
			"DIFFERENT entry, stop and exit", "DIFFERENT question 2", "DIFFERENT question 3", "DIFFERENT question 7", "DIFFERENT question 8", "DIFFERENT question 9",
			"DIFFERENT question 4", "DIFFERENT question 5", "DIFFERENT question 10", "DIFFERENT question 11", "-4120",
		}},
		"stops need a position": {faults: binanceserver.Faults{StopsNeedPosition: true}, want: []string{"DIFFERENT question 10", "-2022"}},
		"no deadlines": {intercept: func(_ *venue, params url.Values, send sender) ([]byte, error) {
			params.Del("timestamp")
			return send()
		}, want: []string{"DIFFERENT question 1", "DIFFERENT question 2"}},
		"reduce-only is ignored": {intercept: func(_ *venue, params url.Values, send sender) ([]byte, error) {
			if !params.Has("algoType") {
				params.Del("reduceOnly")
			}
			return send()
		}, want: []string{"DIFFERENT question 6", "opens no position, got the position is -20"}},
		"a leftover stop sells": {intercept: func(f *venue, _ url.Values, send sender) ([]byte, error) {
			body, err := send()
			if strings.Contains(string(body), "REJECTED") && f.engine.Position(account, perpetual).Size.IsZero() {
				err = f.overfill(body, decimal.New(10, 0))
			}
			return body, err
		}, want: []string{"DIFFERENT question 9"}},
		"gaps in the ids": {idStep: 2, want: []string{"DIFFERENT ids of aggregate trades", "DIFFERENT past trades", "DIFFERENT trade stream"}},
		"a triggered stop names no order": {intercept: func(_ *venue, _ url.Values, send sender) ([]byte, error) {
			body, err := send()
			return []byte(strings.ReplaceAll(string(body), "actualOrderId", "other")), err
		}, want: []string{"DIFFERENT question 7"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				f := serveFutures(t, c.faults, max(c.idStep, 1))
				if c.intercept != nil {
					f.target.Futures = intercepted{f.target.Futures, func(_ string, params url.Values, send sender) ([]byte, error) { return c.intercept(f, params, send) }}
				}
				report, err := f.run(t.Context())
				t.Log("\n" + report)
				must(t, err)
				if strings.Contains(report, "UNANSWERED") {
					t.Error("a check is unanswered")
				}
				for _, want := range c.want {
					if !strings.Contains(report, want) {
						t.Errorf("the report lacks %q", want)
					}
				}
				if strings.Contains(fmt.Sprint(c.want), "DIFFERENT") { // such an exchange can fail the questions about safety orders too
					report, _, _ = strings.Cut(report, "question 12")
				}
				for line := range strings.Lines(report) {
					if check, _, _ := strings.Cut(strings.Replace(line, ":", ",", 1), ","); strings.HasPrefix(line, "DIFFERENT") && !strings.Contains(fmt.Sprint(c.want), check) {
						t.Errorf("false difference: %s", line)
					}
				}
				f.wantPosition(t, "0")
			})
		})
	}
}

func TestStopThatEndsWithItsEntryIsADifference(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serveFutures(t, binanceserver.Faults{}, 1)
		f.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
			if r.URL.Query().Get("side") == "BUY" {
				f.cancelStops()
			}
			return send(r)
		})
		if report, err := f.run(t.Context()); err != nil || !strings.Contains(report, "during its entry, got it has ended") {
			t.Errorf("error %v after\n%s", err, report)
		}
	})
}

func TestFuturesAreFlatAfterAnInterruptOrALostAnswer(t *testing.T) {
	errInterrupt := errors.New("interrupt")
	for _, lost := range []bool{false, true} {
		for _, at := range []int{2, 6, 7, 15, 22, 30} { // orders of several kinds
			synctest.Test(t, func(t *testing.T) {
				f := serveFutures(t, binanceserver.Faults{PositionLag: 3 * time.Second}, 1)
				ctx, interrupt := context.WithCancelCause(t.Context())
				defer interrupt(nil)
				orders := 0
				f.target.Futures = intercepted{f.target.Futures, func(request string, _ url.Values, send func() ([]byte, error)) ([]byte, error) {
					body, err := send()
					if !strings.HasPrefix(request, http.MethodPost) {
						return body, err
					}
					if orders++; orders == at && lost {
						return nil, exchange.ErrUnavailable
					} else if orders == at {
						interrupt(errInterrupt)
					}
					return body, err
				}}
				report, err := f.run(ctx)
				if lost && !strings.Contains(fmt.Sprint(err), "close the position if there is one") || !lost && !errors.Is(err, errInterrupt) {
					t.Errorf("order %d, answer lost: %t: error %v after\n%s", at, lost, err, report)
				}
				f.wantPosition(t, "0")
			})
		}
	}
}

func TestFuturesAreLeftAloneIfTheyAreInUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serveFutures(t, binanceserver.Faults{}, 1)
		must(t, f.server.TradeByHand(account, perpetual, decimal.New(-12, 0)))
		if _, err := f.run(t.Context()); err == nil || !strings.Contains(err.Error(), "choose another symbol") {
			t.Errorf("error %v", err)
		}
		f.wantPosition(t, "-12")
	})
}
