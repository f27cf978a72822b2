package exchangetest_test

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim/protocol"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// transcript records the requests of calls. Those that are sent side by side have the same number.
type transcript struct {
	*venue
	text strings.Builder

	mu    sync.Mutex
	began time.Time
	sent  []string // of the current call
}

func (s *transcript) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	target, _, _ := strings.Cut(r.URL.String()+" "+string(body), "&signature=")
	s.mu.Lock()
	s.sent = append(s.sent, fmt.Sprintf("%3d %s %s\n", time.Since(s.began)/latency+1, r.Method, strings.TrimSpace(target)))
	s.mu.Unlock()
	time.Sleep(latency)
	s.server.ServeHTTP(w, r)
}

// note ends a call, and begins the next one.
func (s *transcript) note(name string, err error) {
	must(s.t, err)
	time.Sleep(3 * time.Second)
	s.mu.Lock()
	defer s.mu.Unlock()
	slices.Sort(s.sent)
	s.text.WriteString(name + "\n" + strings.Join(s.sent, ""))
	s.sent = nil
	s.began = time.Now()
}

func failure[T any](_ T, err error) error { return err }

// tradeOnce reads the account, and opens, protects and closes a position.
func (s *transcript) tradeOnce() {
	ctx := s.t.Context()
	client := s.newClient()
	symbol := s.symbol.Name
	s.note("symbols", failure(client.ExchangeInfo(ctx)))
	s.note("prices", failure(client.Prices(ctx)))
	s.note("account", failure(client.Account(ctx)))
	s.note("commission", failure(client.Commission(ctx, symbol)))
	place := func(id string) { s.note(id, failure(call(ctx, client, exchange.OrderRef{}, s.requests(id)))) }
	cancel := func(id string) {
		s.note("cancel "+id, failure(client.CancelOrder(ctx, exchange.OrderRef{Symbol: symbol, ClientID: id})))
	}
	place("limit")
	cancel("limit")
	place("entry")
	place("stop")
	s.note("open orders", failure(client.OpenOrders(ctx, "")))
	cancel("stop")
	place("close")
	if client.Traits().EarlyStops {
		stop := s.requests("stop")[0]
		stop.Precedes = &exchange.Entry{Quantity: dec("20"), Leverage: 3}
		s.note("early stop", failure(client.PlaceOrder(ctx, stop)))
		entry := s.requests("levered")[0]
		entry.Prepared = true
		s.note("its delayed entry", failure(client.PlaceOrder(ctx, entry)))
	} else {
		place("pair")
	}
	s.note("all orders", failure(client.AllOrders(ctx, symbol, 0, 2)))
	s.note("fills", failure(client.RecentFills(ctx, symbol, 2)))
}

// These clients share code with OKX's futures. A simulated exchange can accept a changed request that the real one refuses.
func TestRequestsStayTheSame(t *testing.T) {
	t.Parallel()
	for _, name := range []string{protocol.OKX, protocol.BinanceFutures} {
		synctest.Test(t, func(t *testing.T) {
			p, _ := protocol.Find(name)
			s := new(transcript)
			s.venue = openVenue(t, p, options{line: s, configure: func(_ *protocol.Config, c *exchange.Config) { c.RecvWindow = recvWindow }})
			s.trade("10", "1000")
			s.began = time.Now()
			s.tradeOnce()
			got := strings.NewReplacer(url.QueryEscape(s.symbol.BaseAsset), "COIN", s.symbol.BaseAsset, "COIN").Replace(s.text.String())
			path := "testdata/requests-" + name + ".golden"
			if *update {
				must(t, os.WriteFile(path, []byte(got), 0o644))
			}
			want, err := os.ReadFile(path)
			must(t, err)
			if got != string(want) {
				t.Errorf("the requests differ from %s; use -update if that is intended:\n%s", path, got)
			}
		})
	}
}
