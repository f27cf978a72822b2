package okxserver

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// The Engine's perpetuals in USDC are X-Perps, and the others linear swaps.

// xperpSuffix follows the base asset in the id of an X-Perp. Its date is not the expiry, which stays years away on any clock.
const xperpSuffix = "-USD_UM_XPERP-310404"

// contract returns the base asset in one contract of a perpetual.
func (s *Server) contract(symbol exchange.Symbol) decimal.Decimal {
	if size := s.cfg.Contracts[symbol.BaseAsset]; size.IsPositive() {
		return size
	}
	return decimal.New(1, -2)
}

// sizeOf formats a quantity of a symbol's base asset, in contracts for a perpetual.
func (s *Server) sizeOf(symbol exchange.Symbol, quantity decimal.Decimal) string {
	if symbol.Perpetual() {
		quantity = quantity.Div(s.contract(symbol))
	}
	return quantity.String()
}

// perpetuals is symbols without those of the spot market.
func (s *Server) perpetuals(r *request) []exchange.Symbol {
	return slices.DeleteFunc(s.symbols(r), func(symbol exchange.Symbol) bool { return !symbol.Perpetual() })
}

func instType(s exchange.Symbol) string {
	switch {
	case !s.Perpetual():
		return wire.Spot
	case s.QuoteAsset == wire.XPerpAsset:
		return wire.Futures
	default:
		return wire.Swap
	}
}

// familyOf returns the instFamily of a perpetual.
func familyOf(s exchange.Symbol) string {
	id := instID(s)
	return id[:strings.LastIndex(id, "-")]
}

// perpetualOf returns a perpetual's instrument, as the public list or that of an account has it.
func (s *Server) perpetualOf(r *request, symbol exchange.Symbol, state string) wire.Instrument {
	f := filtersOf(symbol)
	w := wire.Instrument{
		InstType: instType(symbol), InstID: instID(symbol), Family: familyOf(symbol), RuleType: "normal", Category: wire.Crypto,
		State: state, FeeGroup: feeGroup, Generated: string(symbol.Generated), Delisting: delisting(symbol),
		ContractType: wire.Linear, ContractValue: s.contract(symbol).String(), ContractFactor: "1", ContractCcy: symbol.BaseAsset,
		Underlying: familyOf(symbol), SettleCcy: symbol.QuoteAsset, MaxLeverage: itoa(publicLeverage), TickSize: f.TickSize.String(),
		LotSize: s.sizeOf(symbol, f.StepSize), MinSize: s.sizeOf(symbol, f.MinQuantity), MaxLimitSize: s.sizeOf(symbol, f.MaxQuantity),
	}
	if f.MarketMaxQuantity.IsPositive() {
		w.MaxMarketSize = s.sizeOf(symbol, f.MarketMaxQuantity)
	}
	if w.InstType == wire.Swap {
		return w
	}
	expiry := time.Date(s.engine.Now().Year()+5, time.April, 4, 8, 0, 0, 0, time.UTC)
	w.RuleType = wire.XPerp
	w.Underlying = symbol.BaseAsset + "-USD"
	w.SettleCcy = "USD"
	w.Delisting = cmp.Or(w.Delisting, itoa(expiry.UnixMilli()))
	if r.account != "" {
		w.SettleCcy = s.cfg.SettleCurrency
		w.MaxLeverage = itoa(xperpLeverage)
	}
	return w
}

// tiers has one tier for each swap, with the rate of its smallest positions.
func (s *Server) tiers(r *request) (any, error) {
	var tiers []wire.Tier
	for _, symbol := range s.perpetuals(r) {
		family := familyOf(symbol)
		if !r.selects("instFamily", family) {
			continue
		}
		rate := symbol.MaintenanceRate(decimal.Zero, decimal.Zero)
		if published := s.faults.Current().MaintenanceRate; !published.IsZero() {
			rate = published
		}
		tiers = append(tiers, wire.Tier{Family: family, MaxSize: s.sizeOf(symbol, symbol.Filters.MaxQuantity), Rate: rate.String()})
	}
	return tiers, nil
}

// fundingRates has sim.DefaultFundingRate at each regular funding time.
func (s *Server) fundingRates(r *request) (any, error) {
	symbol, now, rate := s.requiredSymbol(r), s.engine.Now(), sim.DefaultFundingRate.String()
	if !symbol.Perpetual() {
		return nil, invalid("instId")
	}
	var times []exchange.Micros
	oldest := exchange.MicrosOf(now.Add(-keepHistory))
	for at := oldest - oldest%sim.FundingInterval; at <= exchange.MicrosOf(now); at += sim.FundingInterval {
		times = append(times, at)
	}
	return convert(page(r, r.pagingByID(), times, 400, exchange.Micros.Millis), func(at exchange.Micros) wire.FundingRate {
		return wire.FundingRate{InstID: instID(symbol), Time: millis(at), Rate: rate, Realized: rate}
	}), nil
}
