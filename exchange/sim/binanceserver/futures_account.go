package binanceserver

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// The only bracket of each symbol.
const (
	maxLeverage = 25
	maxNotional = 1_000_000_000
)

// settings are an account's settings of a symbol.
type settings struct {
	leverage int
	isolated bool
}

// settingsOf returns the settings of a symbol. Until they are changed, they are those of a new account or of the open position.
func (f *futures) settingsOf(account, symbol string) settings {
	f.mu.Lock()
	s, changed := f.settings[holding{account, symbol}]
	f.mu.Unlock()
	if changed {
		return s
	}
	if p := f.engine.Position(account, symbol); !p.Size.IsZero() {
		return settings{leverage: p.Leverage}
	}
	return settings{leverage: 20}
}

// Settings returns an account's leverage in a perpetual, and whether its margin is isolated.
func (s *Server) Settings(account, symbol string) (leverage int, isolated bool) {
	current := s.futures.settingsOf(account, symbol)
	return current.leverage, current.isolated
}

func (f *futures) keepSettings(account, symbol string, s settings) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.settings[holding{account, symbol}] = s
}

func (f *futures) setLeverage(r *request) (any, error) {
	r.required("leverage")
	symbol, leverage := r.symbol(f.Server).Name, r.integer("leverage")
	if r.err != nil {
		return nil, r.err
	}
	s := f.settingsOf(r.account, symbol)
	switch {
	case f.faults.Current().SettingsIgnored:
		return plainText("ok"), nil
	case leverage < 1 || leverage > maxLeverage:
		return nil, refuse(codeInvalidLeverage, "Leverage %d is not valid", leverage)
	case s.isolated && int(leverage) < s.leverage && !f.engine.Position(r.account, symbol).Size.IsZero():
		return nil, refuse(codeLowerLeverage, "Leverage reduction is not supported in Isolated Margin Mode with open positions.")
	}
	s.leverage = int(leverage)
	f.keepSettings(r.account, symbol, s)
	return object{"symbol": bare(symbol), "leverage": leverage, "maxNotionalValue": fmt.Sprint(maxNotional)}, nil
}

func (f *futures) setMarginType(r *request) (any, error) {
	symbol, isolated := r.symbol(f.Server).Name, r.choice("marginType", invalid("marginType"), "ISOLATED", "CROSSED") == "ISOLATED"
	if r.err != nil {
		return nil, r.err
	}
	s := f.settingsOf(r.account, symbol)
	switch {
	case f.faults.Current().SettingsIgnored:
		return plainText("ok"), nil
	case s.isolated == isolated:
		return nil, refuse(wire.CodeSameMarginType, "No need to change margin type.")
	case len(f.engine.OpenOrders(r.account, symbol)) > 0:
		return nil, refuse(codeMarginHasOrders, "Margin type cannot be changed if there exists open orders.")
	case !f.engine.Position(r.account, symbol).Size.IsZero():
		return nil, refuse(codeMarginHasSize, "Margin type cannot be changed if there exists position.")
	}
	s.isolated = isolated
	f.keepSettings(r.account, symbol, s)
	return object{"code": 200, "msg": "success"}, nil
}

func (f *futures) symbolConfig(r *request) (any, error) {
	symbols, _ := r.symbols(f.Server)
	if r.err != nil {
		return nil, r.err
	}
	return answers(symbols, func(symbol *exchange.Symbol) object {
		s, marginType := f.settingsOf(r.account, symbol.Name), "CROSSED"
		if s.isolated {
			marginType = "ISOLATED"
		}
		return object{
			"symbol": bare(symbol.Name), "marginType": marginType, "isAutoAddMargin": f.faults.Current().AutoAddMargin,
			"leverage": s.leverage, "maxNotionalValue": fmt.Sprint(maxNotional),
		}
	}), nil
}

func (f *futures) brackets(r *request) (any, error) {
	symbols, _ := r.symbols(f.Server)
	return answers(symbols, func(s *exchange.Symbol) object {
		rate := f.faults.Current().MaintenanceRate
		if rate.IsZero() {
			rate = s.MaintenanceRate(decimal.Zero, decimal.Zero)
		}
		return object{"symbol": bare(s.Name), "brackets": []object{{
			"bracket": 1, "initialLeverage": maxLeverage, "notionalFloor": 0, "notionalCap": maxNotional, "maintMarginRatio": json.Number(rate.String()), "cum": 0,
		}}}
	}), r.err
}

func (f *futures) accountConfig(*request) (any, error) {
	faults := f.faults.Current()
	return object{
		"feeTier": 0, "canTrade": true, "canDeposit": true, "canWithdraw": true, "updateTime": 0, "tradeGroupId": -1,
		"dualSidePosition": faults.HedgeMode, "multiAssetsMargin": faults.MultiAssets,
	}, nil
}

func (f *futures) positionMode(*request) (any, error) {
	return object{"dualSidePosition": f.faults.Current().HedgeMode}, nil
}

func (f *futures) commissionRate(r *request) (any, error) {
	symbol := r.symbol(f.Server).Name
	if r.err != nil {
		return nil, r.err
	}
	c, err := f.engine.Commission(symbol)
	return object{"symbol": bare(symbol), "makerCommissionRate": fixed{c.Standard.Maker}, "takerCommissionRate": fixed{c.Standard.Taker}}, err
}

// position is a position at the mark price.
type position struct {
	sim.Position
	symbol              exchange.Symbol
	mark, entry         decimal.Decimal
	initial, wallet     decimal.Decimal // margin at the mark price; margin at the entry price, with funding
	profit, maintenance decimal.Decimal
}

// positionOf returns a position with the size that it had Faults.PositionLag ago, if lagging is true.
func (f *futures) positionOf(account string, symbol exchange.Symbol, lagging bool) position {
	p := position{Position: f.engine.Position(account, symbol.Name), symbol: symbol, mark: f.engine.MarkPrice(symbol.Name)}
	if lagging {
		p.Position = f.faults.LaggingPosition(account, symbol.Name)
	}
	if !p.Size.IsZero() {
		p.entry, p.initial = exchange.AveragePrice(p.Notional, p.Size.Abs()), exchange.Margin(p.Size.Abs().Mul(p.mark), p.Leverage)
		p.wallet = exchange.Margin(p.Notional, p.Leverage).Add(p.Funding)
		p.profit, p.maintenance = p.Equity(p.mark).Sub(p.wallet), p.Size.Abs().Mul(p.mark).Mul(p.MaintenanceRate(&symbol))
	}
	return p
}

// rounded returns an amount with the decimal places of answers.
func rounded(d decimal.Decimal) fixed { return fixed{d.Round(places)} }

// positions returns the answers for those of the symbols that have a position or an open order.
func (f *futures) positions(account string, symbols []exchange.Symbol) []object {
	all, open := []object{}, f.engine.OpenOrders(account, "")
	for _, symbol := range symbols {
		p := f.positionOf(account, symbol, true)
		if p.Size.IsZero() && !slices.ContainsFunc(open, func(o sim.Order) bool { return o.Symbol == symbol.Name }) {
			continue
		}
		var isolated, wallet fixed
		if f.settingsOf(account, symbol.Name).isolated {
			isolated, wallet = rounded(p.wallet.Add(p.profit)), rounded(p.wallet)
		}
		all = append(all, object{
			"symbol": bare(symbol.Name), "positionSide": "BOTH", "positionAmt": fixed{p.Size}, "entryPrice": fixed{p.entry}, "breakEvenPrice": fixed{p.entry},
			"markPrice": fixed{p.mark}, "unRealizedProfit": rounded(p.profit), "liquidationPrice": rounded(p.LiquidationPrice(&symbol)),
			"isolatedMargin": isolated, "isolatedWallet": wallet, "notional": rounded(p.Size.Mul(p.mark)), "marginAsset": symbol.QuoteAsset,
			"initialMargin": fixed{p.initial}, "positionInitialMargin": fixed{p.initial}, "maintMargin": rounded(p.maintenance),
			"openOrderInitialMargin": "0", "adl": 0, "bidNotional": "0", "askNotional": "0", "updateTime": p.Since.Millis(),
		})
	}
	return all
}

func (f *futures) positionRisk(r *request) (any, error) {
	symbols, _ := r.symbols(f.Server)
	if r.err != nil {
		return nil, r.err
	}
	return f.positions(r.account, symbols), nil
}

// wallet is the balance of an asset, with the sums of the positions that have their margin in it.
type wallet struct {
	asset                                     string
	free, total, initial, profit, maintenance decimal.Decimal
}

// wallets returns the balances of the assets that can be margin or pay fees.
func (f *futures) wallets(account string) (all []wallet) {
	symbols := f.listed()
	for _, b := range f.engine.Account(account).Balances {
		w, shown := wallet{asset: b.Asset, free: b.Free, total: b.Free}, b.Asset == "BNB" || b.Asset == "BNFCR"
		for _, symbol := range symbols {
			if symbol.QuoteAsset == b.Asset {
				p := f.positionOf(account, symbol, false)
				w.total, w.initial, w.profit, w.maintenance = w.total.Add(p.wallet), w.initial.Add(p.initial), w.profit.Add(p.profit), w.maintenance.Add(p.maintenance)
				shown = true
			}
		}
		if shown {
			all = append(all, w)
		}
	}
	return all
}

func (f *futures) balances(r *request) (any, error) {
	alias := f.engine.Account(r.account).ID
	return answers(f.wallets(r.account), func(w *wallet) object {
		return object{
			"accountAlias": alias, "asset": w.asset, "balance": rounded(w.total), "crossWalletBalance": rounded(w.free), "crossUnPnl": "0",
			"availableBalance": rounded(w.free), "maxWithdrawAmount": rounded(w.free), "marginAvailable": true, "updateTime": f.stamp(millis),
		}
	}), nil
}

func (f *futures) account(r *request) (any, error) {
	var usdt wallet // the totals count only USDT
	assets := answers(f.wallets(r.account), func(w *wallet) object {
		if w.asset == "USDT" {
			usdt = *w
		}
		return object{
			"asset": w.asset, "walletBalance": rounded(w.total), "unrealizedProfit": rounded(w.profit), "marginBalance": rounded(w.total.Add(w.profit)),
			"maintMargin": rounded(w.maintenance), "initialMargin": fixed{w.initial}, "positionInitialMargin": fixed{w.initial}, "openOrderInitialMargin": "0",
			"crossWalletBalance": rounded(w.free), "crossUnPnl": "0", "availableBalance": rounded(w.free), "maxWithdrawAmount": rounded(w.free), "updateTime": f.stamp(millis),
		}
	})
	positions := answers(f.positions(r.account, f.listed()), func(p *object) object {
		short := object{"unrealizedProfit": (*p)["unRealizedProfit"]}
		for _, name := range []string{"symbol", "positionSide", "positionAmt", "isolatedMargin", "notional", "isolatedWallet", "initialMargin", "maintMargin", "updateTime"} {
			short[name] = (*p)[name]
		}
		return short
	})
	return object{
		"totalInitialMargin": fixed{usdt.initial}, "totalMaintMargin": rounded(usdt.maintenance), "totalWalletBalance": rounded(usdt.total),
		"totalUnrealizedProfit": rounded(usdt.profit), "totalMarginBalance": rounded(usdt.total.Add(usdt.profit)),
		"availableBalance": rounded(usdt.free), "maxWithdrawAmount": rounded(usdt.free), "assets": assets, "positions": positions,
	}, nil
}

// userTrade is a fill as the protocol shows it.
type userTrade struct {
	exchange.Fill
	profit    decimal.Decimal
	clearance decimal.Decimal // the fee of a liquidation, which is not a commission
}

// tradesOf returns all of an account's fills in a symbol.
func (f *futures) tradesOf(account, symbol string) []userTrade {
	fills := f.engine.Fills(account, symbol, sim.FillQuery{Limit: math.MaxInt})
	trades := make([]userTrade, len(fills))
	for i, profit := range sim.Realized(fills) {
		t := userTrade{Fill: fills[i], profit: profit}
		if o, err := f.engine.Order(account, exchange.OrderRef{Symbol: symbol, ID: t.OrderID}); err == nil && o.Origin != nil {
			t.OrderID = cmp.Or(o.Origin.TriggeredID, o.ID)
			if o.Forced() == sim.JournalLiquidation {
				t.clearance, t.Commission = t.Commission, decimal.Zero
			}
		}
		trades[i] = t
	}
	return trades
}

func (f *futures) userTrades(r *request) (any, error) {
	symbol, orderID, p := r.symbol(f.Server), r.integer("orderId"), f.page(r, "fromId", week, r.limit())
	if r.has("fromId") && (r.has("startTime") || r.has("endTime")) {
		r.fail(refuse(codeParameterCombination, "Combination of optional parameters invalid."))
	}
	if r.err != nil {
		return nil, r.err
	}
	p.end = min(p.end, f.ago(f.faults.Current().QueryLag)+1)
	trades := slices.DeleteFunc(f.tradesOf(r.account, symbol.Name), func(t userTrade) bool { return orderID != 0 && t.OrderID != orderID })
	return pageOf(p, trades, func(t *userTrade) (int64, exchange.Micros) { return t.TradeID, t.Time }, func(t *userTrade) object {
		return object{
			"symbol": bare(t.Symbol), "id": t.TradeID, "orderId": t.OrderID, "side": t.Side, "positionSide": "BOTH", "buyer": t.Side == exchange.Buy,
			"price": fixed{t.Price}, "qty": fixed{t.Quantity}, "quoteQty": rounded(t.Price.Mul(t.Quantity)), "realizedPnl": rounded(t.profit),
			"commission": fixed{t.Commission}, "commissionAsset": t.CommissionAsset, "marginAsset": symbol.QuoteAsset, "maker": t.Maker, "time": t.Time.Millis(),
		}
	}), nil
}

// income is a change of the wallet.
type income struct {
	symbol, kind, asset string
	amount              decimal.Decimal
	time                exchange.Micros
	id                  int64 // unique within the kind
	tradeID             string
}

func (f *futures) income(r *request) (any, error) {
	symbols, _ := r.symbols(f.Server)
	span := week
	if r.has("startTime") {
		span = 200 * exchange.Day
	}
	p := f.page(r, "", span, r.limitUpTo(100, 1000))
	faults := f.faults.Current()
	if faults.IncomeRefused {
		r.fail(invalid("incomeType"))
	}
	if r.err != nil {
		return nil, r.err
	}
	var all []income
	for n, s := range f.listed() {
		if !slices.ContainsFunc(symbols, func(wanted exchange.Symbol) bool { return wanted.Name == s.Name }) {
			continue
		}
		for _, t := range f.tradesOf(r.account, s.Name) {
			id := fmt.Sprint(t.TradeID)
			all = append(all,
				income{s.Name, "REALIZED_PNL", s.QuoteAsset, t.profit, t.Time, t.TradeID, id},
				income{s.Name, "COMMISSION", t.CommissionAsset, t.Commission.Neg(), t.Time, t.TradeID, id},
				income{s.Name, "INSURANCE_CLEAR", s.QuoteAsset, t.clearance.Neg(), t.Time, t.TradeID, id})
		}
		for _, b := range f.engine.Bills(r.account, s.Name, exchange.BillCursor{}) {
			all = append(all, income{s.Name, "FUNDING_FEE", s.QuoteAsset, b.Funding, b.Time, b.ID + int64(n), ""})
		}
	}
	listed := f.ago(max(faults.QueryLag, faults.IncomeLag))
	all = slices.DeleteFunc(all, func(i income) bool {
		return i.amount.IsZero() || i.time > listed || i.kind != cmp.Or(r.params["incomeType"], i.kind)
	})
	if faults.IncomeInSeconds {
		for n, i := range all {
			if i.kind == "FUNDING_FEE" {
				i.time = f.dueTime(i.symbol, i.time)
			}
			all[n].time = i.time - i.time%exchange.Second
		}
	}
	slices.SortStableFunc(all, func(a, b income) int { return cmp.Compare(a.time, b.time) })
	return pageOf(p, all, func(i *income) (int64, exchange.Micros) { return 0, i.time }, func(i *income) object {
		return object{
			"symbol": bare(i.symbol), "incomeType": i.kind, "income": rounded(i.amount), "asset": i.asset, "info": cmp.Or(i.tradeID, i.kind),
			"time": i.time.Millis(), "tranId": i.id, "tradeId": i.tradeID,
		}
	}), nil
}
