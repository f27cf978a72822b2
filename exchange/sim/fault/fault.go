// Package fault has the faults that the servers of the simulated exchange cause on request, apart from how each
// protocol shows them.
package fault

import (
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// Set has documented ways in which real exchanges fail their clients. The zero value has none. Times
// are those of the exchange's clock. Engine.SetSymbol changes the status and filters of a symbol.
type Set struct {
	// BlockedUntil is the time until which all requests are refused, as after too many or suspicious
	// requests. Open websockets are not affected.
	BlockedUntil time.Time
	// KeysRejected refuses all API keys, as after they were deleted. Open websockets are not affected.
	KeysRejected bool
	// OrdersRefusedUntil is the time until which new orders are refused, as after too many orders.
	OrdersRefusedUntil time.Time
	// AcceptLate returns how long after its answer an order or an order list is accepted, 0 for one
	// without this fault. For a list, clientID is that of the order above the price, or that of OKX's algo order.
	// The answer is that the outcome is unknown. Until it is accepted, the order does not exist.
	AcceptLate func(clientID string) time.Duration
	// Hide returns how long after its acceptance queries deny that an order exists, 0 for an order
	// without this fault. Order updates and fills are not hidden.
	Hide func(clientID string) time.Duration
	// Expire returns how an order ends as soon as it is accepted, see sim.PlaceRequest; "" for an
	// order without this fault.
	Expire func(clientID string) exchange.Status
	// QueryLag is the age of the data in answers about all orders and fills of an account, which
	// come from a database. Answers about single and open orders are up to date.
	QueryLag time.Duration

	// Only OKX has the following faults.

	// CancelLate returns how long after its answer a cancellation is executed, 0 for one without this fault.
	// The order can fill meanwhile. For the order of an algo order, clientID is that of the latter.
	CancelLate func(clientID string) time.Duration
	// ForgetCanceled is the time after which queries no longer find a cancelled order without fills.
	// 0 means two hours, as at OKX.
	ForgetCanceled time.Duration
	// RepeatFrames sends each update of an order twice.
	RepeatFrames bool
	// AttachedStopsFail fills an entry, and then fails to place the stop that it carries.
	AttachedStopsFail bool
	// AttachLate returns how long after its entry's fill an attached stop is placed, 0 for one without this fault.
	AttachLate func(clientID string) time.Duration
	// OversizedStopsFail makes new stops fail if they exceed the position when they are triggered. Otherwise they close it.
	OversizedStopsFail bool
	// IsolatedRefused refuses orders with isolated margin.
	IsolatedRefused bool
	// MarketForbidden refuses new orders, as for an API key that is older than the account's access to their market. Reads pass.
	MarketForbidden bool

	// The futures of both exchanges have the following faults. OKX's list of income is its bills.

	// StopsRefused refuses all stops.
	StopsRefused bool
	// StopsNeedPosition refuses a stop that has no position to reduce.
	StopsNeedPosition bool
	// OutsidePriceBand refuses market orders of any size, as when the book's best price is far from the mark price. OKX cancels them.
	OutsidePriceBand bool
	// SettingsIgnored answers changes of the leverage and the margin type with status 200 and a text that is not JSON. They
	// have no effect. OKX answers with the former leverage.
	SettingsIgnored bool
	// IncomeLag is how long the list of income lacks an entry, such as a funding payment or the fee of a liquidation.
	IncomeLag time.Duration
	// IncomeRefused refuses the list of income.
	IncomeRefused bool
	// ExitsBlocked refuses a reduce-only order while another one or a stop is open.
	ExitsBlocked bool
	// LimitExits is how a resting reduce-only limit order gets along with other exits. It is a rule of the Engine, so it holds
	// for all servers of that Engine.
	LimitExits sim.LimitExits
	// LossesFromMargin takes the loss of a partial exit from the margin of the rest. It is a rule of the Engine too.
	LossesFromMargin bool
	// LaterExitRefused refuses a stop beside a resting reduce-only limit order, and such an order beside a stop.
	LaterExitRefused bool
	// HedgeMode and Binance's MultiAssets are settings of all accounts. Orders are refused in hedge mode.
	HedgeMode, MultiAssets bool
	// PositionLag is the age of the sizes in answers about positions.
	PositionLag time.Duration
	// MaintenanceRate is the rate in the published brackets; 0 means that of the symbol's smallest positions.
	MaintenanceRate decimal.Decimal

	// Only Binance's futures have the following faults. There, a stop that Hide denies cannot be cancelled either.

	// StopsForgotten has queries deny all stops, as after 90 days. They still find the order of a triggered one.
	StopsForgotten bool
	// ReadsBannedUntil is the time until which reads get status 418, as in the demo account. Other requests pass.
	ReadsBannedUntil time.Time
	// AutoAddMargin reports that isolated margin is topped up from the wallet. The Engine does not do that.
	AutoAddMargin bool
	// IncomeInSeconds cuts the times in that list down to whole seconds, and gives funding the time at which it was due.
	IncomeInSeconds bool
	// FillFirst reports the fill of a triggered stop before the trigger.
	FillFirst bool
	// RenameTriggered gives the order of a triggered stop a client id of its own.
	RenameTriggered bool
	// FundingInterval is the time between funding payments, in whole hours; 0 means sim.FundingInterval.
	FundingInterval time.Duration
	// FundingDelay is how long after the hour funding is paid.
	FundingDelay time.Duration
	// FundingRate is the rate of the next payments; 0 means sim.DefaultFundingRate.
	FundingRate decimal.Decimal
}

// Injector has the present faults of a server, and does the work that they delay. It is safe for concurrent use.
type Injector struct {
	engine  *sim.Engine
	now     func() time.Time
	closing chan struct{}
	delayed sync.WaitGroup

	mu     sync.Mutex
	faults Set  // guarded by mu
	closed bool // guarded by mu
}

// NewInjector returns an Injector without faults. The caller must close it.
func NewInjector(engine *sim.Engine, now func() time.Time) *Injector {
	return &Injector{engine: engine, now: now, closing: make(chan struct{})}
}

// Close drops delayed work, and waits for running work to finish.
func (i *Injector) Close() {
	i.mu.Lock()
	if !i.closed {
		i.closed = true
		close(i.closing)
	}
	i.mu.Unlock()
	i.delayed.Wait()
}

// Change calls change with the present faults.
func (i *Injector) Change(change func(*Set)) {
	i.mu.Lock()
	before := i.faults
	change(&i.faults)
	after := i.faults
	i.mu.Unlock() // the Engine may be locked before i.mu, never after
	if after.LimitExits != before.LimitExits {
		i.engine.SetLimitExits(after.LimitExits)
	}
	if after.LossesFromMargin != before.LossesFromMargin {
		i.engine.SetLossesFromMargin(after.LossesFromMargin)
	}
}

// Current returns the present faults.
func (i *Injector) Current() Set {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.faults
}

// AcceptLate reports whether an order is accepted late. If so, it calls accept then.
func (i *Injector) AcceptLate(clientID string, accept func()) bool {
	return i.delay(i.Current().AcceptLate, clientID, accept)
}

// CancelLate reports whether an order is cancelled late. If so, it calls cancel then.
func (i *Injector) CancelLate(clientID string, cancel func()) bool {
	return i.delay(i.Current().CancelLate, clientID, cancel)
}

// AttachLate reports whether an attached stop is placed late. If so, it calls place then.
func (i *Injector) AttachLate(clientID string, place func()) bool {
	return i.delay(i.Current().AttachLate, clientID, place)
}

func (i *Injector) delay(lateness func(string) time.Duration, clientID string, work func()) bool {
	if lateness == nil {
		return false
	}
	late := lateness(clientID)
	if late <= 0 {
		return false
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if !i.closed {
		i.delayed.Go(func() {
			select {
			case <-time.After(late):
				work()
			case <-i.closing:
			}
		})
	}
	return true
}

// Hidden reports whether queries deny that the order exists.
func (i *Injector) Hidden(o sim.Order) bool {
	hide := i.Current().Hide
	return hide != nil && i.now().Before(o.Time.Time().Add(hide(o.ClientID)))
}

// LaggingOrders returns the orders as they were QueryLag ago. Their fills tell the earlier state.
func (i *Injector) LaggingOrders(account string, orders []sim.Order) []sim.Order {
	lag := i.Current().QueryLag
	if lag <= 0 {
		return orders
	}
	then := exchange.MicrosOf(i.now().Add(-lag))
	var visible []sim.Order
	for _, o := range orders {
		if o.Time > then {
			continue
		}
		if o.UpdateTime > then {
			o.Status, o.ExpiryReason, o.UpdateTime = exchange.New, "", o.Time
			o.ExecutedQuantity, o.QuoteQuantity = decimal.Zero, decimal.Zero
			if o.WorkingTime > then {
				o.WorkingTime = 0
			}
			for _, f := range i.LaggingFills(i.engine.Fills(account, o.Symbol, sim.FillQuery{OrderID: o.ID})) {
				o.Status, o.UpdateTime = exchange.PartiallyFilled, f.Time
				o.ExecutedQuantity, o.QuoteQuantity = o.ExecutedQuantity.Add(f.Quantity), o.QuoteQuantity.Add(f.Price.Mul(f.Quantity))
			}
		}
		visible = append(visible, o)
	}
	return visible
}

// LaggingFills returns the fills that are older than QueryLag.
func (i *Injector) LaggingFills(fills []exchange.Fill) []exchange.Fill {
	lag := i.Current().QueryLag
	if lag <= 0 {
		return fills
	}
	then := exchange.MicrosOf(i.now().Add(-lag))
	return slices.DeleteFunc(fills, func(f exchange.Fill) bool { return f.Time > then })
}

// LaggingPosition returns a position with the size that it had PositionLag ago.
func (i *Injector) LaggingPosition(account, symbol string) sim.Position {
	p := i.engine.Position(account, symbol)
	lag := i.Current().PositionLag
	size := p.SizeBefore(exchange.MicrosOf(i.now().Add(-lag)))
	if lag > 0 && !size.Equal(p.Size) {
		p.Size = size
		p.Notional = size.Abs().Mul(i.engine.MarkPrice(symbol))
		p.Funding = decimal.Zero
	}
	return p
}

// BlocksExit reports whether ExitsBlocked or LaterExitRefused refuses a new order now.
func (i *Injector) BlocksExit(account string, o exchange.OrderRequest) bool {
	faults := i.Current()
	blocks := func(open sim.Order) bool {
		if !open.ReduceOnly {
			return false
		}
		if o.Type.HasStopPrice() {
			return faults.LaterExitRefused && open.Type.HasPrice()
		}
		limitBesideStop := o.Type.HasPrice() && open.Type.HasStopPrice()
		return faults.ExitsBlocked || faults.LaterExitRefused && limitBesideStop
	}
	return o.ReduceOnly && slices.ContainsFunc(i.engine.OpenOrders(account, o.Symbol), blocks)
}

// LacksPosition reports whether StopsNeedPosition refuses a stop.
func (i *Injector) LacksPosition(account string, stop exchange.OrderRequest) bool {
	if !i.Current().StopsNeedPosition {
		return false
	}
	size := i.engine.Position(account, stop.Symbol).Size
	return size.IsZero() || size.IsNegative() != (stop.Side == exchange.Buy)
}
