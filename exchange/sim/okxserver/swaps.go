package okxserver

import (
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// The Engine's perpetuals are linear swaps. They have market data, but accounts cannot trade them.

// contractPower makes each swap's contract 0.01 of its base asset.
const contractPower = -2

// sizeOf formats a quantity of an instrument's base asset, in contracts for a swap.
func sizeOf(instrument string, quantity decimal.Decimal) string {
	if wire.Symbol(instrument) != instrument {
		quantity = quantity.Shift(-contractPower)
	}
	return quantity.String()
}

func instType(s exchange.Symbol) string {
	if s.Perpetual() {
		return wire.Swap
	}
	return wire.Spot
}

func swapOf(s exchange.Symbol, state string) wire.Instrument {
	f, id := filtersOf(s), instID(s)
	return wire.Instrument{
		InstType: wire.Swap, InstID: id, State: state, FeeGroup: feeGroup, Generated: string(s.Generated), Delisting: delisting(s),
		ContractType: wire.Linear, ContractValue: decimal.New(1, contractPower).String(), ContractFactor: "1", ContractCcy: s.BaseAsset, SettleCcy: s.QuoteAsset,
		TickSize: f.TickSize.String(), LotSize: sizeOf(id, f.StepSize), MinSize: sizeOf(id, f.MinQuantity), MaxLimitSize: sizeOf(id, f.MaxQuantity),
	}
}

// tiers has one tier for each swap, with the rate of its smallest positions.
func (s *Server) tiers(r *request) (any, error) {
	var tiers []wire.Tier
	for family := range strings.SplitSeq(r.params["instFamily"], ",") {
		id := family + "-" + wire.Swap
		symbol, err := s.symbol(id)
		if err != nil {
			return nil, err
		}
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
