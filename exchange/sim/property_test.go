package sim_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// TestRandomOperationsKeepInvariants places and cancels orders and makes trades at random. It
// checks balances and fills after each step.
func TestRandomOperationsKeepInvariants(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(t)
		t.Repeat(map[string]func(*rapid.T){
			"place":  m.place,
			"oco":    m.placeOCO,
			"cancel": m.cancel,
			"trade":  m.trade,
			"":       m.check,
		})
	})
}

// model records the requests to an Engine and its reports. It does not know how the Engine
// works.
type model struct {
	engine  *sim.Engine
	partial bool
	tradeID int64
	fills   []exchange.Fill
	ids     int
	price   decimal.Decimal // of the last trade
	rested  map[int64]bool  // the executable orders whose limit the market has not been through at some time
}

var accounts = []string{alice, bob}

func newModel(t *rapid.T) *model {
	rules, err := sim.SymbolFor(symbol)
	if err != nil {
		t.Fatal(err)
	}
	info := sim.InfoFor([]exchange.Symbol{rules})
	info.RateLimits = nil
	cfg := sim.DefaultConfig(info)
	cfg.Now = newClock().Now
	cfg.Balances = map[string]decimal.Decimal{"XRP": dec("1000"), "USDT": dec("1000")}
	cfg.PartialFills = rapid.Bool().Draw(t, "partial fills")
	cfg.ShareTrades = true
	m := &model{partial: cfg.PartialFills, rested: make(map[int64]bool)}
	if m.engine, err = sim.New(cfg); err != nil {
		t.Fatal(err)
	}
	for _, account := range accounts {
		m.engine.SubscribeReports(account, func(r sim.Report) { m.fills = append(m.fills, r.Update.Fills...) })
	}
	return m
}

func (m *model) place(t *rapid.T) {
	m.ids++
	_, err := m.engine.Place(sim.PlaceRequest{
		Account: rapid.SampledFrom(accounts).Draw(t, "account"),
		Order:   drawOrder(t, fmt.Sprint("order-", m.ids), 4950, 5050, anyType...),
	})
	if err != nil {
		t.Logf("not placed: %v", err)
	}
}

func (m *model) placeOCO(t *rapid.T) {
	m.ids++
	high, low := []exchange.OrderType{exchange.LimitMaker, exchange.TakeProfit, exchange.TakeProfitLimit}, []exchange.OrderType{exchange.StopLoss, exchange.StopLossLimit}
	side := rapid.SampledFrom([]exchange.Side{exchange.Buy, exchange.Sell}).Draw(t, "side of both")
	if side == exchange.Buy {
		high, low = low, high
	}
	above := drawOrder(t, fmt.Sprint("above-", m.ids), 5000, 5050, high...)
	below := drawOrder(t, fmt.Sprint("below-", m.ids), 4950, 5000, low...)
	above.Side, below.Side, below.Quantity = side, side, above.Quantity
	_, err := m.engine.PlaceOCO(sim.OCORequest{
		Account: rapid.SampledFrom(accounts).Draw(t, "account"),
		OCO:     exchange.OCORequest{ClientID: fmt.Sprint("list-", m.ids), Above: above, Below: below},
	})
	if err != nil {
		t.Logf("OCO not placed: %v", err)
	}
}

// anyType lists all types of orders, those of limit orders more often.
var anyType = []exchange.OrderType{exchange.Limit, exchange.Limit, exchange.Limit, exchange.LimitMaker, exchange.Market,
	exchange.StopLoss, exchange.StopLossLimit, exchange.TakeProfit, exchange.TakeProfitLimit}

// drawOrder returns an order of one of the types, whose prices are low to high ten-thousandths.
func drawOrder(t *rapid.T, clientID string, low, high int64, types ...exchange.OrderType) exchange.OrderRequest {
	o := exchange.OrderRequest{
		Symbol:   symbol,
		ClientID: clientID,
		Side:     rapid.SampledFrom([]exchange.Side{exchange.Buy, exchange.Sell}).Draw(t, "side"),
		Type:     rapid.SampledFrom(types).Draw(t, "type"),
		Quantity: decimal.New(rapid.Int64Range(100, 5000).Draw(t, "quantity"), -1),
	}
	if o.Type.HasPrice() {
		o.Price = decimal.New(rapid.Int64Range(low, high).Draw(t, "price"), -4)
	}
	if o.Type.HasStopPrice() {
		o.StopPrice = decimal.New(rapid.Int64Range(low, high).Draw(t, "stop price"), -4)
	}
	return o
}

func (m *model) cancel(t *rapid.T) {
	account := rapid.SampledFrom(accounts).Draw(t, "account")
	open := m.engine.OpenOrders(account, symbol)
	if len(open) == 0 {
		t.Skip("nothing to cancel")
	}
	o := rapid.SampledFrom(open).Draw(t, "order")
	if _, err := m.engine.Cancel(sim.CancelRequest{Account: account, Ref: exchange.OrderRef{Symbol: symbol, ID: o.ID}}); err != nil {
		t.Fatal(err)
	}
}

// trade makes a trade and checks its fills against the orders that were open.
func (m *model) trade(t *rapid.T) {
	trade := exchange.TradeEvent{
		Symbol: symbol, ID: m.tradeID + 1,
		Price:    exchange.Units(rapid.Int64Range(4940, 5060).Draw(t, "price")) * 1e4,
		Quantity: exchange.Units(rapid.Int64Range(1, 20000).Draw(t, "quantity")) * 1e6,
	}
	price, quantity := trade.Price.Decimal(), trade.Quantity.Decimal()
	before := m.open()
	m.fills, m.price = nil, price
	m.tradeID++
	if err := m.engine.Trade(trade); err != nil {
		t.Fatal(err)
	}
	for _, side := range []exchange.Side{exchange.Buy, exchange.Sell} {
		m.checkFills(t, side, before, price, quantity)
	}
	for _, f := range m.fills {
		if !f.Maker && !f.Price.Equal(price) {
			t.Fatalf("trade at %s fills the triggered order %d at %s", price, f.OrderID, f.Price)
		}
	}
	for _, o := range m.open() {
		if stop := o.Side == exchange.Buy == (o.Type == exchange.StopLoss || o.Type == exchange.StopLossLimit); o.WorkingTime == 0 &&
			(stop && price.GreaterThanOrEqual(o.StopPrice) || !stop && price.LessThanOrEqual(o.StopPrice)) {
			t.Fatalf("trade at %s does not trigger %+v", price, o)
		}
	}
}

// checkFills checks the fills of the limit orders on one side: they follow price-time priority, each order but the
// last is filled completely, each that has rested as maker at its own price, and with partial fills all fills together do not exceed the
// quantity of the trade.
func (m *model) checkFills(t *rapid.T, side exchange.Side, before []sim.Order, price, quantity decimal.Decimal) {
	queue := slices.DeleteFunc(slices.Clone(before), func(o sim.Order) bool { return o.Side != side || o.WorkingTime == 0 })
	slices.SortFunc(queue, func(a, b sim.Order) int {
		c := a.Price.Cmp(b.Price)
		if side == exchange.Buy {
			c = -c
		}
		return cmp.Or(c, cmp.Compare(a.ID, b.ID))
	})
	fills := slices.DeleteFunc(slices.Clone(m.fills), func(f exchange.Fill) bool {
		return f.Side != side || slices.ContainsFunc(before, func(o sim.Order) bool { return o.ID == f.OrderID && o.WorkingTime == 0 })
	})
	for i, f := range fills {
		o := queue[i]
		if f.OrderID != o.ID {
			t.Fatalf("fill %d is of order %d, want %d", i, f.OrderID, o.ID)
		}
		if f.Maker != m.rested[o.ID] || f.Maker && !f.Price.Equal(o.Price) || !m.through(o) {
			t.Fatalf("trade at %s fills order %d of limit %s at %s", price, o.ID, o.Price, f.Price)
		}
		left := o.OriginalQuantity.Sub(o.ExecutedQuantity)
		if f.Quantity.Sign() <= 0 || f.Quantity.GreaterThan(left) || i < len(fills)-1 && !f.Quantity.Equal(left) {
			t.Fatalf("fill %d of %s, where %s is left of order %d", i, f.Quantity, left, o.ID)
		}
	}
	total := decimal.Zero
	for _, f := range m.fills {
		total = total.Add(f.Quantity)
	}
	limit := quantity.Truncate(1)
	if m.partial && total.GreaterThan(limit) {
		t.Fatalf("%s filled by a trade of %s", total, quantity)
	}
	// The next order is not filled because the price does not reach it or no quantity is left.
	if len(fills) < len(queue) {
		next := queue[len(fills)]
		reached := side == exchange.Buy && price.LessThan(next.Price) || side == exchange.Sell && price.GreaterThan(next.Price)
		if reached && !(m.partial && total.Equal(limit)) {
			t.Fatalf("trade at %s of %s does not fill order %d of limit %s", price, quantity, next.ID, next.Price)
		}
	}
}

// through reports whether the last trade was through the order's limit price.
func (m *model) through(o sim.Order) bool {
	if o.Side == exchange.Buy {
		return m.price.Sign() > 0 && m.price.LessThan(o.Price)
	}
	return m.price.GreaterThan(o.Price)
}

func (m *model) open() []sim.Order {
	var open []sim.Order
	for _, account := range accounts {
		open = append(open, m.engine.OpenOrders(account, symbol)...)
	}
	return open
}

// check compares the balances of every account with the sum of its orders and fills.
func (m *model) check(t *rapid.T) {
	for _, o := range m.open() {
		switch {
		case o.WorkingTime == 0:
		case !m.through(o):
			m.rested[o.ID] = true
		case !m.partial:
			t.Fatalf("%+v is open at the price %s", o, m.price)
		}
	}
	for _, account := range accounts {
		free := map[string]decimal.Decimal{"XRP": dec("1000"), "USDT": dec("1000")}
		locked := make(map[string]decimal.Decimal)
		lists := make(map[int64]decimal.Decimal) // locked by the first order of each list
		for _, o := range m.engine.AllOrders(account, symbol, sim.OrderQuery{Limit: 1 << 20}) {
			if o.ExecutedQuantity.GreaterThan(o.OriginalQuantity) || o.ExecutedQuantity.IsNegative() {
				t.Fatalf("order %d: %s of %s executed", o.ID, o.ExecutedQuantity, o.OriginalQuantity)
			}
			if o.Status.Done() {
				continue
			}
			left := o.OriginalQuantity.Sub(o.ExecutedQuantity)
			asset, amount := "XRP", left
			if o.Side == exchange.Buy {
				asset, amount = "USDT", left.Mul(o.Price)
				if o.Price.IsZero() {
					amount = left.Mul(o.StopPrice)
				}
			}
			if o.ListID != exchange.NoList { // the orders of a list lock the higher amount together
				first := lists[o.ListID]
				lists[o.ListID] = amount
				amount = decimal.Max(first, amount).Sub(first)
			}
			locked[asset] = locked[asset].Add(amount)
			free[asset] = free[asset].Sub(amount)
		}
		for _, f := range m.engine.Fills(account, symbol, sim.FillQuery{Limit: 1 << 20}) {
			base, quote := f.Quantity, f.Quantity.Mul(f.Price).Neg()
			if f.Side == exchange.Sell {
				base, quote = base.Neg(), quote.Neg()
			}
			free["XRP"] = free["XRP"].Add(base)
			free["USDT"] = free["USDT"].Add(quote)
			free[f.CommissionAsset] = free[f.CommissionAsset].Sub(f.Commission)
		}
		for _, b := range m.engine.Account(account).Balances {
			if b.Free.IsNegative() || !b.Free.Equal(free[b.Asset]) || !b.Locked.Equal(locked[b.Asset]) {
				t.Fatalf("%s has %s %s free and %s locked, want %s and %s", account, b.Free, b.Asset, b.Locked, free[b.Asset], locked[b.Asset])
			}
		}
	}
}
