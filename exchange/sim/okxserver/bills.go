package okxserver

import (
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// cause has OKX's names for the reason of an order.
type cause struct {
	category, billType string
	buy, sell          string // subtypes
	unmatched          bool   // its fills have negative trade ids, and the order shows 0
}

// causes are by sim.Order.Forced.
var causes = map[sim.JournalEvent]cause{
	"":                     {wire.CategoryNormal, wire.BillTrade, wire.SubBuy, wire.SubSell, false},
	sim.JournalLiquidation: {wire.CategoryLiquidation, wire.BillLiquidation, wire.SubLiquidationBuy, wire.SubLiquidationSell, true},
	sim.JournalADL:         {wire.CategoryADL, wire.BillADL, wire.SubADLBuy, wire.SubADLSell, true},
	sim.JournalSettlement:  {wire.CategoryDelivery, wire.BillDelivery, wire.SubDeliveryShort, wire.SubDeliveryLong, false},
}

// billsPerMicro is the number of bill ids for each microsecond. Each symbol has one for a fill, and the next for funding.
const billsPerMicro = 1000

// penaltyOffset is what the bill of a liquidation's penalty adds to the id of its fill.
const penaltyOffset = billsPerMicro / 2

// billOffset returns the symbol's place among the ids of a microsecond.
func (v view) billOffset() int64 {
	i := slices.IndexFunc(v.engine.Info().Symbols, func(s exchange.Symbol) bool { return s.Name == v.symbol.Name })
	return int64(2*max(i, 0)) % billsPerMicro
}

// billedFill is a fill with an id that increases with time.
type billedFill struct {
	exchange.Fill
	id     int64
	profit decimal.Decimal
	view   *view
}

// billedFills returns the fills that lists show, oldest first.
func (v view) billedFills() []billedFill {
	fills := v.faults.LaggingFills(v.engine.Fills(v.account, v.symbol.Name, sim.FillQuery{Limit: all}))
	billed := make([]billedFill, len(fills))
	offset := v.billOffset()
	var at exchange.Micros
	for i, f := range fills {
		at = max(at+1, f.Time)
		billed[i] = billedFill{Fill: f, id: int64(at)*billsPerMicro + offset, view: &v}
	}
	if v.symbol.Perpetual() {
		for i, profit := range sim.Realized(fills) {
			billed[i].profit = profit
		}
	}
	return billed
}

func (b billedFill) order() *sim.Order {
	o, found := b.view.find(b.OrderID, "")
	if !found { // the Engine no longer keeps it
		o.ID = b.OrderID
	}
	return &o
}

func (b billedFill) wire() wire.Fill {
	o := *b.order()
	why := causes[o.Forced()]
	w := wire.Fill{
		InstType: instType(b.view.symbol), InstID: instID(b.view.symbol), OrdID: itoa(ordID(o)), ClOrdID: clOrdID(o), Tag: o.Tag,
		BillID: itoa(b.id), TradeID: itoa(b.TradeID), Side: side(b.Side), SubType: why.buy, Price: b.Price.String(),
		Size: b.view.size(b.Quantity), Profit: b.profit.String(), Fee: tradingFee(o, b.Fill).Neg().String(), FeeCcy: b.CommissionAsset,
		ExecType: execType(b.Fill), Time: millis(b.Time), Recorded: millis(b.Time),
	}
	if b.Side == exchange.Sell {
		w.SubType = why.sell
	}
	if why.unmatched {
		w.TradeID = itoa(-b.TradeID)
	}
	return w
}

// tradingFee returns the fee of an order's fill. That of a liquidation is a penalty, which has its own bill.
func tradingFee(o sim.Order, f exchange.Fill) decimal.Decimal {
	if o.Forced() == sim.JournalLiquidation {
		return decimal.Zero
	}
	return f.Commission
}

// fills returns the handler for the fills within a period, which requires the parameters.
func fills(period time.Duration, required ...string) func(*Server, *request) (any, error) {
	return func(s *Server, r *request) (any, error) {
		r.require(required...)
		var list []billedFill
		wanted := r.number("ordId", 0)
		for _, symbol := range s.symbols(r) {
			v := s.view(r.account, symbol)
			only, found := v.find(engineID(wanted), "")
			if wanted != 0 && (!found || ordID(only) != wanted) {
				continue
			}
			for _, f := range v.billedFills() {
				inPeriod := !s.older(f.Time, period) && r.during(f.Time)
				if inPeriod && (wanted == 0 || f.OrderID == only.ID) {
					list = append(list, f)
				}
			}
		}
		if r.params["subType"] != "" {
			list = slices.DeleteFunc(list, func(f billedFill) bool { return !r.selects("subType", f.wire().SubType) })
		}
		return convert(page(r, r.pagingByID(), list, 100, func(f billedFill) int64 { return f.id }), billedFill.wire), nil
	}
}

// bill is a row of the account's bills.
type bill struct {
	wire.Bill
	id int64
	at exchange.Micros
}

// bills returns the fills, penalties and funding payments of a perpetual.
func (v view) bills() (list []bill) {
	add := func(id int64, at exchange.Micros, w wire.Bill) {
		w.BillID = itoa(id)
		w.Time = millis(at)
		w.InstType = instType(v.symbol)
		w.InstID = instID(v.symbol)
		w.MarginMode = v.tradeMode()
		w.Ccy = v.symbol.QuoteAsset
		list = append(list, bill{w, id, at})
	}
	for _, f := range v.billedFills() {
		w := f.wire()
		add(f.id, f.Time, wire.Bill{
			Type: causes[f.order().Forced()].billType, SubType: w.SubType, OrdID: w.OrdID, ClOrdID: w.ClOrdID, Tag: w.Tag,
			TradeID: w.TradeID, Price: w.Price, Size: w.Size, Profit: w.Profit, Fee: w.Fee, FillTime: w.Time,
		})
		if penalty := f.Commission.Sub(tradingFee(*f.order(), f.Fill)); penalty.IsPositive() {
			add(f.id+penaltyOffset, f.Time, wire.Bill{
				Type: wire.BillLiquidation, SubType: wire.SubLiquidationPenalty, OrdID: w.OrdID,
				Profit: "0", Fee: "0", BalanceChange: "0", MarginChange: penalty.Neg().String(),
			})
		}
	}
	offset := v.billOffset() + 1
	for _, b := range v.engine.Bills(v.account, v.symbol.Name, exchange.BillCursor{}) {
		w := wire.Bill{Type: wire.BillFunding, SubType: wire.SubFundingPaid, Profit: b.Funding.String(), Fee: "0"}
		if b.Funding.IsPositive() {
			w.SubType = wire.SubFundingReceived
		}
		add(int64(b.Time)*billsPerMicro+offset, b.Time, w)
	}
	return list
}

// bills returns the handler for the bills within a period.
func bills(period time.Duration) func(*Server, *request) (any, error) {
	return func(s *Server, r *request) (any, error) {
		faults := s.faults.Current()
		if faults.IncomeRefused {
			return nil, invalid("type")
		}
		newest := exchange.MicrosOf(s.engine.Now().Add(-max(faults.QueryLag, faults.IncomeLag)))
		var list []bill
		for _, symbol := range s.perpetuals(r) {
			for _, b := range s.view(r.account, symbol).bills() {
				listed := b.at <= newest || b.TradeID != "" // the bill of a fill appears with it in the list of fills
				inPeriod := listed && !s.older(b.at, period) && r.during(b.at)
				selected := r.selects("type", b.Type) && r.selects("subType", b.SubType) && r.selects("ccy", b.Ccy)
				if inPeriod && selected {
					list = append(list, b)
				}
			}
		}
		return page(r, r.pagingByTime(), list, 100, func(b bill) int64 { return b.id }), nil
	}
}
