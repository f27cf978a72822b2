package integration_test

import (
	"cmp"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/storage"
	"hedgehog/storage/storagetest"
)

// Since release 0.14, the data has a book in BTCUSDT whose purchase a reserve has cut. Its script always asks for the whole budget.
const (
	cutBook   = "eager"
	cutBudget = 10_000
	cutScript = "timeframe = \"1m\"\nwarmup = 1\nentry = close > 0\nexit = False\ntarget = close * 1.01\n"
)

// recordCutPurchase starts cutBook with a reserve that leaves it about 3,000 USDT, and ends that after the purchase.
func (s *solitaryNode) recordCutPurchase(t *testing.T, token string) {
	t.Helper()
	s.setLimits(t, token, 95_000)
	s.change(t, token, http.MethodPost, "/api/v1/strategies", `{"name":"eager","source":`+strconv.Quote(cutScript)+`}`)
	s.change(t, token, http.MethodPatch, "/api/v1/symbols/BTCUSDT",
		`{"book":"`+cutBook+`","trading":{"strategy":"eager","status":"on","budget":"`+strconv.Itoa(cutBudget)+`"}}`)
	for range 3 { // a script needs candles
		s.tradeAt(t, map[string]exchange.Units{"BTCUSDT": exchange.MustParseUnits("1010")})
		time.Sleep(time.Minute)
	}
	s.checkShortfall(t, token)
	s.setLimits(t, token, 0)
}

// checkShortfall checks that the node reports a cut purchase.
func (s *solitaryNode) checkShortfall(t *testing.T, token string) {
	t.Helper()
	if overview := s.change(t, token, http.MethodGet, "/api/v1/overview", ""); !strings.Contains(overview, api.IssueShortfall) {
		t.Fatalf("no purchase was cut: %s", overview)
	}
}

// checkCutBook checks at the exchange that cutBook has sold its cut position, and has then spent its whole budget.
func (s *solitaryNode) checkCutBook(t *testing.T, db *storage.DB) {
	t.Helper()
	var filled []sim.Order
	for _, p := range storagetest.Positions(t, db, "BTCUSDT") {
		if p.Book != cutBook {
			continue
		}
		for _, o := range p.Orders {
			placed, err := s.engine.Order("hedgehog", exchange.OrderRef{Symbol: p.Symbol, ClientID: o.ClientID})
			if err == nil && placed.Status == exchange.Filled { // the exchange does not know a refused order
				filled = append(filled, placed)
			}
		}
	}
	slices.SortFunc(filled, func(a, b sim.Order) int { return cmp.Compare(a.ID, b.ID) })
	if len(filled) != 3 {
		t.Fatalf("filled orders %+v, want a purchase, a sale and a purchase", filled)
	}
	cut, sale, next := filled[0], filled[1], filled[2]
	if spent := cut.QuoteQuantity.InexactFloat64(); cut.Side != exchange.Buy || spent > cutBudget/2 {
		t.Errorf("the first order is %+v, want a purchase for at most half of the budget", cut)
	}
	if share := sale.ExecutedQuantity.InexactFloat64() / cut.ExecutedQuantity.InexactFloat64(); sale.Side != exchange.Sell || share < 0.998 {
		t.Errorf("the second order is %+v, want a sale of %s less the fee", sale, cut.ExecutedQuantity)
	}
	if spent := next.QuoteQuantity.InexactFloat64(); next.Side != exchange.Buy || math.Abs(spent-cutBudget) > cutBudget/100 {
		t.Errorf("the third order is %+v, want a purchase for the whole budget", next)
	}
}
