package okxserver

import (
	"cmp"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// The Engine's perpetuals in USDC are X-Perps, and the others linear swaps. They have market data, but accounts cannot trade them.

// xperpSuffix follows the base asset in the id of an X-Perp. Its date is not the expiry, which stays years away on any clock.
const xperpSuffix = "-USD_UM_XPERP-310404"

// contractPower makes each swap's contract 0.01 of its base asset.
const contractPower = -2

// sizeOf formats a quantity of an instrument's base asset, in contracts for a swap.
func sizeOf(instrument string, quantity decimal.Decimal) string {
	if wire.Symbol(instrument) != instrument || strings.HasSuffix(instrument, xperpSuffix) {
		quantity = quantity.Shift(-contractPower)
	}
	return quantity.String()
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

func swapOf(s exchange.Symbol, state string, now time.Time) wire.Instrument {
	f, id := filtersOf(s), instID(s)
	w := wire.Instrument{
		Family: familyOf(s), RuleType: "normal", Category: wire.Crypto,
		InstType: instType(s), InstID: id, State: state, FeeGroup: feeGroup, Generated: string(s.Generated), Delisting: delisting(s),
		ContractType: wire.Linear, ContractValue: decimal.New(1, contractPower).String(), ContractFactor: "1", ContractCcy: s.BaseAsset, SettleCcy: s.QuoteAsset,
		TickSize: f.TickSize.String(), LotSize: sizeOf(id, f.StepSize), MinSize: sizeOf(id, f.MinQuantity), MaxLimitSize: sizeOf(id, f.MaxQuantity),
	}
	if w.InstType == wire.Futures {
		expiry := time.Date(now.Year()+5, time.April, 4, 8, 0, 0, 0, time.UTC)
		w.RuleType = wire.XPerp
		w.SettleCcy = "USD"
		w.Delisting = cmp.Or(w.Delisting, itoa(expiry.UnixMilli()))
	}
	return w
}

// tiers has one tier for each swap, with the rate of its smallest positions.
func (s *Server) tiers(r *request) (any, error) {
	var tiers []wire.Tier
	for _, symbol := range s.symbols(r) {
		family := familyOf(symbol)
		if !r.selects("instFamily", family) {
			continue
		}
		id := instID(symbol)
		rate := symbol.MaintenanceRate(decimal.Zero, decimal.Zero)
		tiers = append(tiers, wire.Tier{Family: family, MaxSize: sizeOf(id, symbol.Filters.MaxQuantity), Rate: rate.String()})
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
	return convert(page(r, times, 400, exchange.Micros.Millis), func(at exchange.Micros) wire.FundingRate {
		return wire.FundingRate{InstID: instID(symbol), Time: millis(at), Rate: rate, Realized: rate}
	}), nil
}
