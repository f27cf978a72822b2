package binance_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim/line"
)

// farLine is the longest line that the profile lan must cope with.
var farLine = line.Config{RoundTrip: 350 * time.Millisecond, Handshakes: 2}

// far puts a line between a client and its exchange, and gives the client the window and the lease of the profile lan.
func far(cfg *exchange.Config, l *line.Line) {
	cfg.Dial, cfg.RecvWindow = l.Dial(cfg.Dial), 500*time.Millisecond
	cfg.Guard = func(_ context.Context, _ string, _ time.Time, window time.Duration) error {
		if window > 1100*time.Millisecond {
			return fmt.Errorf("no lease for %s", window)
		}
		return nil
	}
}

// withLine is withSimulated with a line to the exchange.
func withLine(t *testing.T, cfg line.Config, test func(ctx context.Context, t *testing.T, s *simulated, l *line.Line)) {
	var l *line.Line
	withSimulated(t, func(with *setup) {
		l = line.New(cfg)
		far(&with.client, l)
	}, func(ctx context.Context, t *testing.T, s *simulated) {
		defer l.Close()
		test(ctx, t, s, l)
	})
}

func TestLateRefusalCounts(t *testing.T) {
	withLine(t, farLine, func(ctx context.Context, t *testing.T, s *simulated, l *line.Line) {
		s.mustPlace(ctx, t, "first")
		l.Stall(50*time.Second, line.Up)
		_, err := s.client.PlaceOrder(ctx, orderUntil("late", time.Now().Add(time.Second)))
		if !errors.Is(err, exchange.ErrStaleTimestamp) || errors.Is(err, exchange.ErrUnknownOutcome) || strings.Contains(err.Error(), "imestamp") {
			t.Errorf("error %v, want a certain refusal that blames the delay", err)
		}
	})
}

func TestHandshakesDoNotUseUpTheReceiveWindow(t *testing.T) {
	withLine(t, farLine, func(ctx context.Context, t *testing.T, s *simulated, _ *line.Line) {
		s.mustPlace(ctx, t, "first")
		const orders = 20
		var placing sync.WaitGroup
		for i := range orders {
			placing.Go(func() {
				if _, err := s.client.PlaceOrder(ctx, limitOrder(fmt.Sprint(i))); err != nil {
					t.Error(err)
				}
			})
		}
		placing.Wait()
		if n := s.requests(http.MethodPost, ordersPath) - 1; n != orders {
			t.Errorf("%d requests for %d orders", n, orders)
		}
	})
}

// vanishing is a connection whose bytes are lost once gone is closed.
type vanishing struct {
	net.Conn
	gone chan struct{}
}

func (c vanishing) Write(b []byte) (int, error) {
	select {
	case <-c.gone:
		return len(b), nil
	default:
		return c.Conn.Write(b)
	}
}

func TestVanishedConnectionsAreReplacedTogether(t *testing.T) {
	var gone chan struct{}
	withSimulated(t, func(with *setup) {
		gone = make(chan struct{})
		dial := with.client.Dial
		with.client.RecvWindow = 500 * time.Millisecond
		with.client.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			time.Sleep(time.Millisecond) // so that each request opens its own
			conn, err := dial(ctx, network, address)
			return vanishing{conn, gone}, err
		}
	}, func(ctx context.Context, t *testing.T, s *simulated) {
		var reading sync.WaitGroup
		for range 20 {
			reading.Go(func() { _, _ = s.client.ServerTime(ctx) })
		}
		reading.Wait()
		close(gone)
		gone = make(chan struct{})
		began := time.Now()
		for s.client.Ping(ctx) != nil {
		}
		if took := time.Since(began); took > 8*time.Second {
			t.Errorf("the first answer came after %s", took)
		}
	})
}

func TestOrdersLeaveAsSoonAsASlowPeriodEnds(t *testing.T) {
	for _, measuredBefore := range []bool{true, false} {
		withLine(t, farLine, func(ctx context.Context, t *testing.T, s *simulated, l *line.Line) {
			if _, err := s.client.ServerTime(ctx); err != nil { // connects
				t.Fatal(err)
			}
			if measuredBefore {
				s.mustPlace(ctx, t, "first")
			}
			l.Slow(700*time.Millisecond, line.Up, line.Down)
			measuring, stop := context.WithTimeout(ctx, 12*time.Second)
			defer stop()
			_ = s.client.Run(measuring)
			l.Slow(0, line.Up, line.Down)
			if !measuredBefore {
				if _, err := s.client.PlaceOrder(ctx, limitOrder("early")); !errors.Is(err, exchange.ErrTooSlow) {
					t.Errorf("with a poor estimate of the clock: %v, want ErrTooSlow", err)
				}
				if err := s.client.Ping(ctx); err != nil {
					t.Fatal(err)
				}
			}
			s.mustPlace(ctx, t, "second")
		})
	}
}

func TestDownloadContinuesWhileBytesArrive(t *testing.T) {
	const path = "/api/v3/exchangeInfo"
	for part, wantRequests := range map[int]int{64 << 10: 1, 1: 2} {
		withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
			s.inject(http.MethodGet, path, func(w http.ResponseWriter, r *http.Request, front http.Handler) {
				for range 60 {
					_, _ = w.Write(bytes.Repeat([]byte(" "), part))
					if http.NewResponseController(w).Flush() != nil || exchange.Sleep(r.Context(), time.Second) != nil {
						return
					}
				}
				front.ServeHTTP(w, r)
			})
			if _, err := s.client.ExchangeInfo(ctx); err != nil || s.requests(http.MethodGet, path) != wantRequests {
				t.Errorf("%d bytes a second: %v after %d requests, want %d", part, err, s.requests(http.MethodGet, path), wantRequests)
			}
		})
	}
}

func TestFarEntryIsPreparedOnlyOnce(t *testing.T) {
	withFutures(t, func(f *futures) {
		l := line.New(farLine)
		defer l.Close()
		far(&f.config, l)
		f.restart()
		place := func() (time.Duration, error) {
			began, o := time.Now(), entryOf("1")
			o.Deadline = exchange.MicrosOf(began.Add(time.Second))
			_, err := f.client.PlaceOrder(f.ctx, o)
			return time.Since(began), err
		}
		f.must(f.client.Ping(f.ctx))
		took, err := place()
		if !errors.Is(err, exchange.ErrMissedDeadline) || f.requests(http.MethodPost, "/fapi/v1/order") > 0 || took > 8*farLine.RoundTrip {
			t.Fatalf("%v after %s; want no order after a handshake, three rounds of reads and two settings", err, took)
		}
		_, err = place()
		f.must(err)
		if n := f.requests(http.MethodGet, "/fapi/v1/symbolConfig"); n != 1 {
			t.Errorf("the settings were read %d times", n)
		}
	})
}

func TestEntryTrustedAStalledReadOfThePosition(t *testing.T) {
	withFutures(t, func(f *futures) {
		f.config.RecvWindow = 500 * time.Millisecond
		f.restart()
		f.place(entryOf("2")) // so that no setting fails for the user's position
		f.place(exitOf("2"))
		f.inject(http.MethodGet, "/fapi/v3/positionRisk", func(w http.ResponseWriter, r *http.Request, front http.Handler) {
			front.ServeHTTP(w, r) // it is sent when the handler returns
			f.must(f.front.TradeByHand(holder, perpetual, amountOf("-1")))
			time.Sleep(1700 * time.Millisecond)
		})
		_, err := f.client.PlaceOrder(f.ctx, entryOf("2"))
		if size := f.engine.Position(holder, perpetual).Size; !errors.Is(err, exchange.ErrNotFlat) || !size.Equal(amountOf("-1")) {
			f.Errorf("error %v and a position of %s, want ErrNotFlat and the user's", err, size)
		}
	})
}

func TestEntryIsNotSentAfterItsStopHasEnded(t *testing.T) {
	withFutures(t, func(f *futures) {
		f.config.RecvWindow = 500 * time.Millisecond
		f.restart()
		f.stream()
		stop, entry := stopOf("2", "95"), entryOf("2")
		stop.Precedes, entry.Prepared = &exchange.Entry{Quantity: entry.Quantity, Leverage: entry.Leverage}, true
		f.place(stop)
		time.Sleep(2 * time.Second) // so that the position is read again
		f.inject(http.MethodGet, "/fapi/v3/positionRisk", func(w http.ResponseWriter, r *http.Request, front http.Handler) {
			f.tradeAt("90", "10")
			time.Sleep(300 * time.Millisecond)
			front.ServeHTTP(w, r)
		})
		f.refused(entry, exchange.ErrPriceMoved, "its stop order has ended")
	})
}

func TestEntryIsNotSentAfterTheStreamHasShownATradeOfTheUser(t *testing.T) {
	withFutures(t, func(f *futures) {
		f.stream()
		stop, entry := stopOf("2", "95"), entryOf("2")
		stop.Precedes, entry.Prepared = &exchange.Entry{Quantity: entry.Quantity, Leverage: entry.Leverage}, true
		f.inject(http.MethodPost, "/fapi/v1/algoOrder", func(w http.ResponseWriter, r *http.Request, front http.Handler) {
			time.Sleep(100 * time.Millisecond)
			f.must(f.front.TradeByHand(holder, perpetual, amountOf("1")))
			time.Sleep(100 * time.Millisecond)
			front.ServeHTTP(w, r)
		})
		f.place(stop)
		f.refused(entry, exchange.ErrNotFlat, "the account has a position")
	})
}

// No stream runs, so only reads can show what has happened during the stall.
func TestEntryTrustedThePriceAndTheStopFromBeforeAStall(t *testing.T) {
	for name, c := range map[string]struct{ method, path, prices, refusal string }{
		"rise after the price":    {http.MethodGet, "/fapi/v2/ticker/price", "120", "it is now 120"},
		"rise after the leverage": {http.MethodPost, "/fapi/v1/leverage", "120", "it is now 120"},
		"rise after the stop":     {http.MethodPost, "/fapi/v1/algoOrder", "120", "it is now 120"},
		"fall after the stop":     {http.MethodPost, "/fapi/v1/algoOrder", "90", "its stop order has ended"},
		"spike after the stop":    {http.MethodPost, "/fapi/v1/algoOrder", "90 100", "its stop order has ended"},
		"small move":              {http.MethodPost, "/fapi/v1/algoOrder", "100.5", ""},
	} {
		t.Run(name, func(t *testing.T) {
			withFutures(t, func(f *futures) {
				f.config.RecvWindow = 500 * time.Millisecond
				f.restart()
				stop, entry := stopOf("2", "95"), entryOf("2")
				stop.Precedes = &exchange.Entry{Quantity: entry.Quantity, Leverage: entry.Leverage, MaxPrice: amountOf("101")}
				entry.Prepared = true
				f.inject(c.method, c.path, func(w http.ResponseWriter, r *http.Request, front http.Handler) {
					front.ServeHTTP(w, r) // it is sent when the handler returns
					for price := range strings.FieldsSeq(c.prices) {
						f.tradeAt(price, "10")
					}
					time.Sleep(1700 * time.Millisecond)
				})
				f.place(stop)
				if c.refusal == "" {
					f.place(entry)
				} else {
					f.refused(entry, exchange.ErrPriceMoved, c.refusal)
				}
			})
		})
	}
}

func TestBillsNameTheEntryThatTheUserHasOvertaken(t *testing.T) {
	withFutures(t, func(f *futures) {
		l := line.New(farLine)
		defer l.Close()
		far(&f.config, l)
		f.restart()
		f.must(f.client.Ping(f.ctx))
		f.must(f.front.TradeByHand(holder, perpetual, amountOf("1")))
		f.must(f.front.TradeByHand(holder, perpetual, amountOf("-1")))
		f.inject(http.MethodPost, "/fapi/v1/order", func(w http.ResponseWriter, r *http.Request, front http.Handler) {
			f.must(f.front.TradeByHand(holder, perpetual, amountOf("-0.5")))
			front.ServeHTTP(w, r)
		})
		entry := entryOf("2")
		f.place(entry)
		bills, _, err := f.client.Bills(f.ctx, perpetual, exchange.BillCursor{})
		if err != nil || len(bills) != 3 || bills[1].Unchecked != "" || bills[2].Unchecked != entry.ClientID {
			f.Errorf("bills %+v, %v; want three, and only the last one after the check of the entry", bills, err)
		}
	})
}
