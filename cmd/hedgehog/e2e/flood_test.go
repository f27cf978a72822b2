package e2e_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptrace"
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

const (
	// floodClients is more than the connections for reading that any request could take.
	floodClients = 12
	// floodPatience is less than the time for which a change waits for a leader, and an exit for its alert.
	floodPatience = 8 * time.Second
)

// flood has clients request an address again and again, until stop is called. It returns when each has sent a request.
func (n *agedNode) flood(address string) (stop func()) {
	ctx, cancel := context.WithCancel(n.t.Context())
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: floodClients}}
	var clients, sent sync.WaitGroup
	sent.Add(floodClients)
	for range floodClients {
		hasSent := sync.OnceFunc(sent.Done)
		trace := &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { hasSent() }}
		request, err := http.NewRequestWithContext(httptrace.WithClientTrace(ctx, trace), http.MethodGet, n.url+address, nil)
		check(n.t, err)
		clients.Go(func() {
			defer hasSent()
			for {
				response, err := client.Do(request)
				if err != nil {
					if ctx.Err() == nil {
						n.t.Errorf("GET %s: %v", address, err)
					}
					return
				}
				_, _ = io.Copy(io.Discard, response.Body)
				_ = response.Body.Close()
			}
		})
	}
	sent.Wait()
	return func() {
		cancel()
		clients.Wait()
		client.CloseIdleConnections()
	}
}

// tradeInFlood fails unless a halt succeeds and a position is sold while an address is flooded.
func (n *agedNode) tradeInFlood(address string) {
	var p api.Position
	n.await("a purchase", func() bool {
		var err error
		p, err = n.client.PlaceOrder(n.t.Context(), api.ManualOrder{Symbol: agedSymbols[0], Side: exchange.Buy, Spend: decimal.New(20, 0)})
		return err == nil
	})
	id := api.PositionRequest{Symbol: p.Symbol, Book: p.Book, Number: p.Number}

	stop := n.flood(address)
	defer stop()
	ctx, cancel := context.WithTimeout(n.t.Context(), floodPatience)
	defer cancel()
	if _, err := n.client.Halt(ctx, api.Halt{Level: strategy.HaltBuying}); err != nil {
		n.t.Fatalf("a halt in a flood of GET %s: %v", address, err)
	}
	eventuallyWithin(n.t, floodPatience, 10*time.Millisecond, "an exit in a flood of GET "+address, func() bool {
		_, _ = n.client.ClosePosition(n.t.Context(), id) // fails before the purchase is booked, and after the sale
		open, err := n.client.Positions(n.t.Context(), p.Symbol, false)
		return err == nil && !slices.ContainsFunc(open, func(o *api.Position) bool { return o.Book == p.Book && o.Number == p.Number })
	})
	stop()

	n.await("the sold position", func() bool {
		sold, err := n.client.Position(n.t.Context(), id)
		return err == nil && sold != nil && sold.End != 0 && sold.Sold.Sign() > 0
	})
	_, err := n.client.Halt(n.t.Context(), api.Halt{})
	check(n.t, err)
}
