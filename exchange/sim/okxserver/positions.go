package okxserver

import (
	"cmp"
	"slices"
	"strconv"
	"sync"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// The leverage of a new account, the maximum in the public list of instruments, and the lower one of accounts in X-Perps.
const defaultLeverage, publicLeverage, xperpLeverage = 3, 50, 10

// holding names an account's position in a symbol.
type holding struct{ account, symbol string }

// leverageKey names a leverage. OKX keeps one for each margin mode.
type leverageKey struct {
	holding
	mode string
}

// margins has the settings that the Engine does not know. A restart loses them.
type margins struct {
	mu        sync.Mutex
	leverages map[leverageKey]int
	modes     map[holding]string // of the latest entry
}

func (s *Server) marginMode(h holding) string {
	s.margins.mu.Lock()
	defer s.margins.mu.Unlock()
	return cmp.Or(s.margins.modes[h], wire.Isolated)
}

func (s *Server) setMarginMode(h holding, mode string) {
	s.margins.mu.Lock()
	defer s.margins.mu.Unlock()
	s.margins.modes[h] = mode
}

func (s *Server) leverage(h holding, mode string) int {
	latest := s.engine.Position(h.account, h.symbol).Leverage
	s.margins.mu.Lock()
	defer s.margins.mu.Unlock()
	return cmp.Or(s.margins.leverages[leverageKey{h, mode}], latest, defaultLeverage)
}

// Settings returns an account's leverage in one of the Engine's perpetuals, and whether its latest entry was isolated.
func (s *Server) Settings(account, symbol string) (leverage int, isolated bool) {
	h := holding{account, symbol}
	mode := s.marginMode(h)
	return s.leverage(h, mode), mode == wire.Isolated
}

// TradeByHand places a market order for one of the Engine's perpetuals, as the user does on the web site. A negative quantity sells.
func (s *Server) TradeByHand(account, symbol string, quantity decimal.Decimal) error {
	leverage, _ := s.Settings(account, symbol)
	return s.engine.TradeByHand(account, symbol, "", quantity, leverage)
}

// maxLeverage returns the highest leverage that an account may set.
func maxLeverage(symbol exchange.Symbol) int64 {
	if instType(symbol) == wire.Futures {
		return xperpLeverage
	}
	return publicLeverage
}

// requiredLeverage returns the symbol and the setting that a request names.
func (s *Server) requiredLeverage(r *request) (exchange.Symbol, leverageKey) {
	r.require("mgnMode")
	symbol := s.requiredSymbol(r)
	if !symbol.Perpetual() {
		r.fail(invalid("instId"))
	}
	if s.cfg.AccountMode == 1 {
		r.fail(wrongAccountMode())
	}
	return symbol, leverageKey{holding{r.account, symbol.Name}, r.oneOf("mgnMode", wire.Isolated, wire.Cross)}
}

func (s *Server) leverageInfo(r *request) (any, error) {
	symbol, key := s.requiredLeverage(r)
	if r.err != nil {
		return nil, r.err
	}
	leverage := strconv.Itoa(s.leverage(key.holding, key.mode))
	return []wire.Leverage{{InstID: instID(symbol), MarginMode: key.mode, PositionSide: wire.Net, Leverage: leverage}}, nil
}

func (s *Server) setLeverage(r *request) (any, error) {
	symbol, key := s.requiredLeverage(r)
	leverage := r.number("lever", 0)
	switch {
	case r.err != nil:
		return nil, r.err
	case leverage == 0:
		return nil, invalid("lever")
	case leverage > maxLeverage(symbol):
		return nil, refusal(wire.CodeMaxLeverage, "Leverage exceeds the maximum limit.")
	case key.mode == s.marginMode(key.holding) && slices.ContainsFunc(s.engine.OpenOrders(r.account, symbol.Name), isAlgo):
		return nil, refusal(wire.CodeLeverageHasStops, "Cancel TP/SL, trailing, trigger, and chase orders before adjusting your leverage.")
	case !s.faults.Current().SettingsIgnored:
		s.margins.mu.Lock()
		s.margins.leverages[key] = int(leverage)
		s.margins.mu.Unlock()
	}
	return s.leverageInfo(r)
}

// positions lists the open positions, and a closed one if the request names its instrument.
func (s *Server) positions(r *request) (any, error) {
	var list []wire.Position
	for _, symbol := range s.perpetuals(r) {
		p := s.faults.LaggingPosition(r.account, symbol.Name)
		named := r.params["instId"] != "" && p.Since != 0
		if named || !p.Size.IsZero() {
			list = append(list, s.view(r.account, symbol).position(p))
		}
	}
	return list, nil
}

func (v view) position(p sim.Position) wire.Position {
	w := wire.Position{
		InstType: instType(v.symbol), InstID: instID(v.symbol), MarginMode: v.tradeMode(), PositionSide: wire.Net,
		Size: v.size(p.Size), Ccy: v.symbol.QuoteAsset, Leverage: strconv.Itoa(p.Leverage), Created: millis(p.Since),
	}
	if p.Size.IsZero() {
		return w
	}
	mark := v.engine.MarkPrice(v.symbol.Name)
	margin := marginOf(p)
	w.MarkPrice = mark.String()
	w.AvgPrice = exchange.AveragePrice(p.Notional, p.Size.Abs()).String()
	w.Profit = p.Equity(mark).Sub(margin).String()
	if price := p.LiquidationPrice(&v.symbol); price.IsPositive() {
		w.Liquidation = price.String()
	}
	if w.MarginMode == wire.Isolated {
		w.Margin = margin.String()
	}
	return w
}

func marginOf(p sim.Position) decimal.Decimal {
	return exchange.Margin(p.Notional, p.Leverage).Add(p.Funding)
}

// isolatedEquity returns the margins and unrealized profits of an account's positions in an asset, and the profits alone.
func (s *Server) isolatedEquity(account, asset string) (sum, profit decimal.Decimal) {
	for _, symbol := range s.engine.Info().Symbols {
		if symbol.Perpetual() && symbol.QuoteAsset == asset {
			p := s.engine.Position(account, symbol.Name)
			equity := p.Equity(s.engine.MarkPrice(symbol.Name))
			sum = sum.Add(equity)
			profit = profit.Add(equity).Sub(marginOf(p))
		}
	}
	return sum, profit
}

// perpetualTerms completes a new order or stop for a perpetual.
func (s *Server) perpetualTerms(r *request, symbol exchange.Symbol, p *sim.PlaceRequest) {
	faults := s.faults.Current()
	mode := r.oneOf("tdMode", wire.Isolated, wire.Cross)
	r.oneOf("posSide", wire.Net)
	r.oneOf("closeFraction")
	p.Order.ReduceOnly = r.oneOf("reduceOnly", "true", "false") == "true"
	p.Terms.FineCommission = false
	h := holding{r.account, symbol.Name}
	otherMode := mode != s.marginMode(h) && !s.engine.Position(r.account, symbol.Name).Size.IsZero()
	switch {
	case r.err != nil:
		return
	case s.cfg.AccountMode == 1:
		r.fail(wrongAccountMode())
	case faults.HedgeMode:
		r.fail(invalid("posSide"))
	case otherMode && p.Order.ReduceOnly:
		r.fail(noPosition())
	case otherMode, mode == wire.Isolated && faults.IsolatedRefused:
		r.fail(invalid("tdMode"))
	case instType(symbol) == wire.Futures && s.cfg.SettleCurrency != wire.XPerpAsset:
		r.fail(insufficientBalance())
	case !p.Order.ReduceOnly:
		s.setMarginMode(h, mode)
		p.Order.Leverage = s.leverage(h, mode)
	}
	p.Order.Quantity = p.Order.Quantity.Mul(s.contract(symbol))
}

// checkPerpetualOrder applies the rules for a perpetual's orders other than stops.
func (s *Server) checkPerpetualOrder(r *request, p *sim.PlaceRequest) {
	faults := s.faults.Current()
	r.checkQuantity(*p)
	p.Terms.Uncut = p.Order.ReduceOnly
	if faults.OutsidePriceBand && p.Order.Type == exchange.Market {
		p.Expire = exchange.Expired
	}
	if s.faults.BlocksExit(r.account, p.Order) {
		r.fail(exitsPending())
	}
}

// checkPerpetualStop applies the faults of a perpetual's stops, and returns the reason to refuse one.
func (s *Server) checkPerpetualStop(p *sim.PlaceRequest) error {
	faults := s.faults.Current()
	p.Terms.Uncut = faults.OversizedStopsFail
	p.Order.Type = exchange.StopLoss // a perpetual has no other algo orders
	switch {
	case faults.StopsRefused:
		return refusal(wire.CodeTooManyOrders, "Order count exceeds the limit.")
	case s.faults.LacksPosition(p.Account, p.Order):
		return noPosition()
	case s.faults.BlocksExit(p.Account, p.Order):
		return exitsPending()
	default:
		return nil
	}
}
