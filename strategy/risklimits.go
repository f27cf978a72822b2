package strategy

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Limits are limits on the risk of all books together. They refuse only orders that open or enlarge a position. 0
// disables a limit.
//
// The replicated log applies them to each step before its orders are sent. Exits and cancellations always pass.
type Limits struct {
	// Limits of amounts, by quote asset.
	Assets    map[string]AssetLimits `json:"assets,omitempty"`
	Positions int                    `json:"positions" value:"count"` // maximum number of open positions
	// Maximum number of orders in a minute, sell orders included.
	//
	// The minutes are those of the exchange's clock.
	OrdersPerMinute int `json:"orders_per_minute" value:"count"`
	// Maximum difference between the price of a buy order and the last price, as a fraction of the last price.
	Distance decimal.Decimal `json:"distance" value:"fraction"`
	PriceAge Duration        `json:"price_age" value:"duration"` // maximum age of the last price at a buy order, such as 5m
	// Number of losing round trips within an hour at which a strategy stops buying, unless its other trades make up for them.
	//
	// A request without it leaves it as it is.
	Brake *int `json:"brake,omitempty" value:"count"`
	// Maximum leverage of a perpetual's entry.
	//
	// A request without it leaves it as it is. Until it is set, it is 3 with real money, and other money has no limit.
	Leverage *int `json:"leverage,omitempty" value:"count"`
	// Number of the latest change. A request with an earlier one fails with status 409. Without a revision it
	// replaces the limits whatever they are.
	Revision int64 `json:"revision,omitempty"`
}

// AssetLimits are limits for all symbols with the same quote asset, in that asset. 0 disables a limit.
type AssetLimits struct {
	Budget       decimal.Decimal `json:"budget" value:"number"`        // maximum cost of open positions and buy orders together
	SymbolBudget decimal.Decimal `json:"symbol_budget" value:"number"` // the same for each symbol
	// Loss since midnight UTC at which nothing more is bought, unrealized losses included.
	DailyLoss decimal.Decimal `json:"daily_loss" value:"number"`
	// Loss since the highest profit at which nothing more is bought, unrealized losses included.
	Drawdown decimal.Decimal `json:"drawdown" value:"number"`
	Reserve  decimal.Decimal `json:"reserve" value:"number"` // amount that stays free on the account
}

// DefaultLimits returns the limits of a new cluster. They stop mistakes, not strategies.
func DefaultLimits() Limits {
	return Limits{Distance: decimal.New(5, -1), PriceAge: 5 * Minute}
}

// DefaultBrake is the value of Limits.Brake unless a user has set one.
const DefaultBrake = 20

// BrakeWindow is the time in which round trips count towards Limits.Brake.
const BrakeWindow = exchange.Hour

// BrakeAt returns Brake or its default.
func (l *Limits) BrakeAt() int {
	if l.Brake == nil {
		return DefaultBrake
	}
	return *l.Brake
}

// RoundTrips are what the brake counts of a book's sales. Each sale is compared with the latest purchase of its position, since an
// average price would hide a loop within a position that has gained.
type RoundTrips struct {
	// Lost is the number of sales with a loss. Those without a purchase between them count once.
	Lost int `json:"lost,omitempty"`
	// Profit is the total of all sales, in the quote asset. Fees count at the symbol's rate, in whichever asset they are paid.
	Profit decimal.Decimal `json:"profit"`
}

// IsZero reports whether there is nothing to count.
func (t *RoundTrips) IsZero() bool { return t.Lost == 0 && t.Profit.IsZero() }

// maxLimit is the maximum of the limits that count something.
const maxLimit = 1_000_000

// Validate returns an error that names every invalid limit and its value.
func (l Limits) Validate() error {
	var errs []error
	for _, n := range []struct {
		name  string
		value int
	}{{"positions", l.Positions}, {"orders_per_minute", l.OrdersPerMinute}, {"brake", l.BrakeAt()}} {
		if n.value < 0 || n.value > maxLimit {
			errs = append(errs, fmt.Errorf("%s %d: want 1 to %d, or 0 for no limit", n.name, n.value, maxLimit))
		}
	}
	if n := l.LeverageAt(NoMoney); n < 0 || n > MaxLeverage {
		errs = append(errs, fmt.Errorf("leverage %d: want 1 to %d, or 0 for no limit", n, MaxLeverage))
	}
	amount := func(name string, v decimal.Decimal) {
		if err := exchange.CheckAmount(name, v); err != nil {
			errs = append(errs, err)
		} else if v.IsNegative() {
			errs = append(errs, fmt.Errorf("%s %s: want more than 0, or 0 for no limit", name, v))
		}
	}
	amount("distance", l.Distance)
	if l.PriceAge < 0 || l.PriceAge > maxDuration {
		errs = append(errs, fmt.Errorf("price_age %s: want 0 to %s", l.PriceAge, maxDuration))
	}
	if len(l.Assets) > maxParams {
		errs = append(errs, fmt.Errorf("limits for %d assets: want at most %d", len(l.Assets), maxParams))
	}
	for _, asset := range slices.Sorted(maps.Keys(l.Assets)) {
		if !exchange.ValidSymbolName(asset) {
			errs = append(errs, fmt.Errorf("asset %.50q: not the name of an asset", asset))
			continue
		}
		a := l.Assets[asset]
		amount("budget of "+asset, a.Budget)
		amount("symbol_budget of "+asset, a.SymbolBudget)
		amount("daily_loss of "+asset, a.DailyLoss)
		amount("drawdown of "+asset, a.Drawdown)
		amount("reserve of "+asset, a.Reserve)
	}
	return errors.Join(errs...)
}

// HaltLevel says how much the cluster has stopped. Each level includes the ones before it. Exits
// stay active at every level.
type HaltLevel string

// The levels of a halt.
const (
	NotHalted  HaltLevel = ""       // trading is allowed
	HaltBuying HaltLevel = "halt"   // no order opens or enlarges a position
	HaltCancel HaltLevel = "cancel" // also, open buy orders are cancelled
	HaltSell   HaltLevel = "sell"   // also, all positions are closed at the market price
)

// Cancels reports whether buy orders are cancelled.
func (l HaltLevel) Cancels() bool { return l == HaltCancel || l == HaltSell }

// Money says what kind of money an account has.
type Money string

// The kinds of money.
const (
	NoMoney   Money = ""          // no account yet
	Simulated Money = "simulated" // generated prices and play money
	Paper     Money = "paper"     // real prices and play money
	TestMoney Money = "test"      // a demo or test account
	RealMoney Money = "real"      // real money
)

// Label returns the words that the page, the commands and alerts show, such as "REAL MONEY".
func (m Money) Label() string {
	switch m {
	case Simulated:
		return "SIMULATED"
	case Paper:
		return "PAPER"
	case TestMoney:
		return "TEST MONEY"
	case RealMoney:
		return "REAL MONEY"
	default:
		return "NO ACCOUNT"
	}
}

// LimitsLosses reports whether there is a loss limit.
func (l AssetLimits) LimitsLosses() bool { return l.DailyLoss.Sign() > 0 || l.Drawdown.Sign() > 0 }
