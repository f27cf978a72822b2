package exchangetest

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/verify"
)

// timeout limits the virtual time of each test.
const timeout = 10 * time.Minute

// Fixture is an exchange for one test. It has an account with Balances, and no orders or
// trades.
type Fixture struct {
	Exchange exchange.Exchange
	// Client is Exchange if that is a client. Otherwise it is nil, and there are no traits.
	Client exchange.Client
	// Symbol is the traded symbol, equal to the result of the function Symbol but for its name, and a perpetual's quote asset.
	Symbol exchange.Symbol
	// Trade makes a trade between other users and returns its id, which is one more than
	// the previous id. It fills the account's orders with a better price, and triggers those
	// whose stop price it reaches. Its price is also that of the next market order.
	Trade func(price, quantity string) (id int64)
	Quirks
	// Verify has the optional fields of the target for package verify.
	Verify verify.Target
}

// Quirks are the differences between exchanges that tests must know. Unlike traits, they have no consequence for a node.
type Quirks struct {
	// AnyBalance says that orders are accepted whatever the balances are.
	AnyBalance bool
	// OwnLimits says that the symbol's filters give only its tick size and its step size.
	OwnLimits bool
	// MaxStops is the number of stop orders that can be open with OwnLimits.
	MaxStops int
	// UncountedTrades says that candles only tell whether they have trades.
	UncountedTrades bool
	// NeverAggregates says that the market data has single trades, although the ids of fills do not show it.
	NeverAggregates bool
	// MakersExpire says that a limit maker that would take expires, instead of being rejected.
	MakersExpire bool
	// StopsStreamApart says that the updates of stop orders have a connection of their own, so they can overtake others.
	StopsStreamApart bool
	// OCOIsOneOrder says that an OCO has only the id of its stop-loss, and places its target when a trade reaches that price.
	OCOIsOneOrder bool
}

func (f Fixture) traits() exchange.Traits {
	if f.Client == nil {
		return exchange.Traits{}
	}
	return f.Client.Traits()
}

// Symbol returns the symbol that the exchange of a Fixture must list. Its name is not
// ASCII, like that of some real symbols.
func Symbol() exchange.Symbol {
	return exchange.Symbol{
		Name:                "币安人生USDT",
		Status:              "TRADING",
		BaseAsset:           "币安人生",
		QuoteAsset:          "USDT",
		BaseAssetPrecision:  8,
		QuoteAssetPrecision: 8,
		Filters: exchange.Filters{
			MinPrice: dec("0.0001"), MaxPrice: dec("1000"), TickSize: dec("0.0001"),
			MinQuantity: dec("0.1"), MaxQuantity: dec("9000000"), StepSize: dec("0.1"),
			MarketMaxQuantity: dec("500"),
			NotionalFilter:    "NOTIONAL", MinNotional: dec("5"), MaxNotional: dec("9000000"), ApplyMinToMarket: true,
			MaxNumOrders: 200, MaxNumAlgoOrders: 5,
		},
	}
}

// Commission returns the commission rate of a Fixture's account. It is deducted from the
// received asset.
func Commission() decimal.Decimal { return dec("0.001") }

// Balances returns the initial balances of a Fixture's account, by asset.
func Balances() map[string]decimal.Decimal {
	return map[string]decimal.Decimal{"币安人生": dec("1000"), "USDT": dec("1000")}
}

// suite is a list of tests.
type suite[F any] []struct {
	name string
	test func(ctx context.Context, t *testing.T, f F)
}

// Run runs the tests for a spot account. It calls open for each test, in virtual time.
func Run(t *testing.T, open func(t *testing.T) Fixture) {
	runCommon(t, open)
	suite[Fixture]{
		{"has no difference that package verify reports", hasNoDifference},
		{"locks the balance of open orders", locksBalance},
		{"rejects orders that exceed the balance", rejectsBeyondBalance},
		{"rejects orders after their deadline", rejectsAfterDeadline},
		{"lists all orders in pages", pagesAllOrders},
		{"fills an order when a trade has a better price", fillsWhenTradedThrough},
		{"deducts the commission from the received asset", deductsCommission},
		{"fills a market order at once", fillsMarketOrders},
		{"fills a marketable limit order at the market price", fillsMarketableLimits},
		{"computes the quantity of a market order for a quote amount", fillsQuoteAmounts},
		{"expires a market order without liquidity", expiresMarketOrders},
		{"rejects market orders that violate a filter", rejectsMarketOrdersByFilter},
		{"rejects orders with fields that their type does not have", rejectsOtherFields},
		{"rejects a limit maker that would take", rejectsTakingLimitMaker},
		{"fills a stop order as a market order when a trade reaches its stop price", triggersStops},
		{"fills a stop order with a limit price as a limit order", triggersStopLimits},
		{"rejects stop orders that would trigger immediately", rejectsTriggeredStops},
		{"limits the number of stop orders", limitsStops},
		{"places both orders of an OCO", placesOCO},
		{"expires one order of an OCO when the other fills or triggers", endsOCO},
		{"rejects invalid OCOs", rejectsOCO},
		{"is safe for concurrent use", isSafeForConcurrentUse},
		{"streams the updates of a triggered stop order", streamsTriggeredStops},
		{"streams the updates of both orders of an OCO", streamsOCO},
	}.run(t, timeout, open)
}

// runCommon runs the part of the suite that also applies to perpetuals.
func runCommon(t *testing.T, open func(t *testing.T) Fixture) {
	suite[Fixture]{
		{"returns the rules of its symbol and the commission rates", returnsRules},
		{"returns the latest prices", returnsPrices},
		{"returns candles of all trades", returnsCandles},
		{"returns the error of a trade sink", returnsTradeSinkError},
		{"ends the trade stream with the cause of its context", endsTradesWithCause},
		{"streams the update of a filled order", streamsFill},
		{"returns the error of an order sink", returnsOrderSinkError},
		{"ends the order stream with the cause of its context", endsOrdersWithCause},
	}.run(t, timeout, open)
}

func (s suite[F]) run(t *testing.T, limit time.Duration, open func(t *testing.T) F) {
	for _, tt := range s {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := open(t)
				ctx, cancel := context.WithTimeoutCause(t.Context(), limit, fmt.Errorf("the test takes longer than %s", limit))
				defer cancel()
				tt.test(ctx, t, f)
			})
		})
	}
}

func dec(s string) decimal.Decimal { return decimal.RequireFromString(s) }

// order returns a limit order for the fixture's symbol.
func (f Fixture) order(clientID string, side exchange.Side, price, quantity string) exchange.OrderRequest {
	o := exchange.OrderRequest{Type: exchange.Limit, Symbol: f.Symbol.Name, ClientID: clientID, Side: side, Price: dec(price), Quantity: dec(quantity)}
	if f.Symbol.Perpetual() {
		o.Leverage = 1
	}
	return o
}

// request returns an order without quantity and prices for the fixture's symbol.
func (f Fixture) request(clientID string, side exchange.Side, kind exchange.OrderType) exchange.OrderRequest {
	return exchange.OrderRequest{Symbol: f.Symbol.Name, ClientID: clientID, Side: side, Type: kind}
}

// mustPlace places an order and fails the test if it is rejected.
func (f Fixture) mustPlace(ctx context.Context, tb testing.TB, o exchange.OrderRequest) exchange.OrderUpdate {
	tb.Helper()
	update, err := f.Exchange.PlaceOrder(ctx, o)
	if err != nil {
		tb.Fatalf("place %s: %v", o.ClientID, err)
	}
	if update.ClientID != o.ClientID || update.Symbol != o.Symbol || update.Side != o.Side || update.Type != o.Type || update.ID <= 0 {
		tb.Fatalf("placed %+v for the request %+v", update.Order, o)
	}
	return update
}

// place places a limit order and fails the test if it is rejected.
func (f Fixture) place(ctx context.Context, tb testing.TB, clientID string, side exchange.Side, price, quantity string) exchange.Order {
	tb.Helper()
	return f.mustPlace(ctx, tb, f.order(clientID, side, price, quantity)).Order
}

// state queries an order and fails the test if there is an error.
func (f Fixture) state(ctx context.Context, tb testing.TB, id int64) exchange.Order {
	tb.Helper()
	order, err := f.Exchange.Order(ctx, exchange.OrderRef{Symbol: f.Symbol.Name, ID: id})
	if err != nil {
		tb.Fatalf("query order %d: %v", id, err)
	}
	return order
}

// balance returns the account's balance of asset, 0 if it is not listed.
func (f Fixture) balance(ctx context.Context, tb testing.TB, asset string) exchange.Balance {
	tb.Helper()
	account, err := f.Exchange.Account(ctx)
	if err != nil {
		tb.Fatalf("account: %v", err)
	}
	for _, b := range account.Balances {
		if b.Asset == asset {
			return b
		}
	}
	return exchange.Balance{Asset: asset}
}

func wantError(tb testing.TB, what string, err error, targets ...error) {
	tb.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			tb.Errorf("%s: error %v, want %q", what, err, target)
		}
	}
}

func wantAmount(tb testing.TB, what string, got decimal.Decimal, want string) {
	tb.Helper()
	if !got.Equal(dec(want)) {
		tb.Errorf("%s %s, want %s", what, got, want)
	}
}

func ids(orders []exchange.Order) []int64 {
	var ids []int64
	for _, o := range orders {
		ids = append(ids, o.ID)
	}
	return ids
}
