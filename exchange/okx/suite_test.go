package okx_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/okx"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/exchange/verify"
)

var (
	quiet = slog.New(slog.DiscardHandler)
	dec   = decimal.RequireFromString
)

// market is a simulated exchange with the symbol of the test suite.
type market struct {
	testing.TB
	engine *sim.Engine
	server *okxserver.Server
	config exchange.Config // of a client
	symbol exchange.Symbol
	trades int64
}

func serve(tb testing.TB, changes ...func(*okxserver.Config)) *market {
	tb.Helper()
	m := &market{TB: tb, symbol: exchangetest.Symbol()}
	back, front := sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{m.symbol})), okxserver.DefaultConfig()
	back.Commission, back.Balances, front.LimitFactor = exchangetest.Commission(), exchangetest.Balances(), 1000
	front.ConsecutiveIDs = true
	for _, change := range changes {
		change(&front)
	}
	var err error
	m.engine, err = sim.New(back)
	must(tb, err)
	m.server, err = okxserver.New(front, m.engine, quiet)
	must(tb, err)
	web := httptest.NewServer(m.server.Handler(http.NotFoundHandler()))
	tb.Cleanup(func() {
		m.server.Close()
		web.Close()
		must(tb, m.engine.Close())
	})
	m.symbol.Name = m.symbol.BaseAsset + "-" + m.symbol.QuoteAsset
	m.config = okx.At(web.URL)
	m.config.APIKey, m.config.Secret, m.config.Passphrase = okxserver.DefaultAPIKey, okxserver.DefaultAPISecret, okxserver.DefaultPassphrase
	return m
}

func (m *market) trade(price, quantity string) int64 {
	m.trades++
	t := exchange.Trade{ID: m.trades, Time: exchange.MicrosOf(m.engine.Now()), Price: exchange.MustParseUnits(price), Quantity: exchange.MustParseUnits(quantity)}
	if err := m.engine.Trade(t.Event(exchangetest.Symbol().Name)); err != nil {
		m.Error(err)
	}
	return m.trades
}

// target returns the market for package verify.
func (m *market) target() verify.Target {
	target, closeIdle, err := verify.NewTarget(registry.Entry{Config: m.config, NewClient: func(cfg exchange.Config, _ *slog.Logger) (exchange.Client, error) {
		return newClient(m, cfg), nil
	}}, quiet)
	must(m, err)
	m.Cleanup(closeIdle)
	return target
}

func newClient(tb testing.TB, cfg exchange.Config) *okx.Client {
	tb.Helper()
	c, err := okx.New(cfg, quiet)
	must(tb, err)
	c.Unlimit()
	tb.Cleanup(c.Close)
	return c
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func TestSimulatedExchangeAnswersQuestions(t *testing.T) {
	t.Parallel()
	m := serve(t)
	limited := exchangetest.Symbol()
	limited.Filters.MarketMaxNotional = dec("100")
	must(t, m.engine.SetSymbol(limited))
	m.trade("0.5", "1000")
	trading, stop := context.WithCancel(t.Context())
	var trades sync.WaitGroup
	defer trades.Wait()
	defer stop()
	trades.Go(func() { // a falling price triggers every stop-loss
		for ticker, price := time.NewTicker(5*time.Millisecond), dec("0.5"); trading.Err() == nil; <-ticker.C {
			price = price.Sub(dec("0.00001"))
			m.trade(price.StringFixed(4), "1000")
		}
	})
	target := m.target()
	target.Symbol, target.Orders, target.Rounds = m.symbol.Name, true, 2
	var answers []string
	must(t, verify.Run(t.Context(), target, func(r verify.Result) {
		if len(r.Differences) > 0 || r.Unanswered {
			t.Errorf("%+v", r)
		}
		if strings.HasPrefix(r.Check, "question") {
			answers = append(answers, r.Note+r.Skipped)
		}
	}))
	want := []string{"the oldest that passed: 29", "of 2 orders", `tag "P`, "fails with code 51008", "did not exceed the limit", "0 of 2 were unknown",
		"mode 2 accepts it with the trade mode cash", "refused when it is placed", "the others are not subscribed", "it is accepted", "is accepted at"}
	if !slices.EqualFunc(answers, want, strings.Contains) {
		t.Errorf("answers %q, want them with %q", answers, want)
	}
	if all := strings.Join(answers, "\n"); strings.Contains(all, "have bought 0 ") {
		t.Errorf("answers %q, want what was bought", all)
	}
	if open, err := target.Exchange.OpenOrders(t.Context(), ""); err != nil || len(open) > 0 {
		t.Errorf("open orders %+v, %v", open, err)
	}
}
