package sim_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

// randomSession makes random requests and trades. It returns each response with the open orders and balances after it.
func randomSession(t *testing.T, seed uint64, lean bool) (lines []string) {
	cfg := testConfig(t)
	cfg.Lean, cfg.PartialFills, cfg.ShareTrades, cfg.Info.RateLimits = lean, seed%2 == 0, seed%2 == 0, nil
	e, random := mustOpen(t, cfg), rand.New(rand.NewPCG(seed, 1))
	for step := range int64(300) {
		id, price := fmt.Sprint("o", step), fmt.Sprint("0.", 38+random.IntN(25))
		side := []exchange.Side{exchange.Buy, exchange.Sell}[random.IntN(2)]
		var response string
		switch open := e.OpenOrders(alice, symbol); random.IntN(6) {
		case 0:
			response = fmt.Sprint(e.Place(request(alice, id, side, price, "50")))
		case 1:
			response = fmt.Sprint(e.Place(stop(id, side, exchange.StopLoss, price, "0", "50")))
		case 2:
			response = fmt.Sprint(e.PlaceOCO(oco(id)))
		case 3:
			if len(open) > 0 {
				ref := exchange.OrderRef{Symbol: symbol, ID: open[random.IntN(len(open))].ID}
				response = fmt.Sprint(e.Cancel(sim.CancelRequest{Account: alice, Ref: ref}))
			}
		default:
			quantity := exchange.Units(1+random.IntN(90)) * 1e8
			if err := e.Trade(exchange.TradeEvent{Symbol: symbol, ID: step + 1, Price: exchange.MustParseUnits(price), Quantity: quantity}); err != nil {
				t.Fatal(err)
			}
		}
		if lean {
			e.Prune(alice, symbol)
		}
		lines = append(lines, fmt.Sprint(response, e.OpenOrders(alice, symbol), e.Account(alice).Balances))
	}
	return lines
}

func TestLeanEngineWithPruningTradesLikeAFullOne(t *testing.T) {
	for seed := range uint64(20) {
		got := randomSession(t, seed, true)
		for step, want := range randomSession(t, seed, false) {
			if got[step] != want {
				t.Fatalf("seed %d, step %d:\n got %s\nwant %s", seed, step, got[step], want)
			}
		}
	}
}
