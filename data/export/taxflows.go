package export

import (
	"cmp"
	"fmt"

	"hedgehog/exchange/decimal"
)

// flowKind has the names of a kind of cash flow in the tax programs.
type flowKind struct {
	suffix                          string // of the row's id
	koinlyIn, koinlyOut             string
	coinTrackingIn, coinTrackingOut string
}

var (
	profitFlow  = flowKind{"profit", "realized gain", "realized gain", "Derivatives / Futures Profit", "Derivatives / Futures Loss"}
	feeFlow     = flowKind{"fee", "futures fee", "futures fee", "Other Income", "Other Fee"}
	fundingFlow = flowKind{"funding", "funding fee", "funding fee", "Other Income", "Other Fee"}
)

// cashFlow is a change of the wallet by a perpetual. Either sent or received is set.
type cashFlow struct {
	sent, received              coins
	koinlyTag, coinTrackingType string
	id                          string
}

// cashFlows returns the profit, the fee and the funding of a perpetual's fill, unless they are 0. A fee needs its own row, because
// Koinly is reported to ignore one in the row's own currency.
func (f *TaxFill) cashFlows() (flows []cashFlow) {
	id := f.id()
	if f.TradeID == 0 { // as for funding
		id = fmt.Sprintf("%s-%d-%d", f.Symbol, f.OrderID, int64(f.Time))
	}
	add := func(kind flowKind, amount decimal.Decimal, asset string) {
		flow := cashFlow{id: id + "-" + kind.suffix}
		switch {
		case amount.IsZero():
			return
		case amount.IsNegative():
			flow.sent = coins{amount.Neg(), asset}
			flow.koinlyTag, flow.coinTrackingType = kind.koinlyOut, kind.coinTrackingOut
		default:
			flow.received = coins{amount, asset}
			flow.koinlyTag, flow.coinTrackingType = kind.koinlyIn, kind.coinTrackingIn
		}
		flows = append(flows, flow)
	}
	add(profitFlow, f.Profit, f.QuoteAsset)
	add(feeFlow, f.Commission.Neg(), cmp.Or(f.CommissionAsset, f.QuoteAsset))
	add(fundingFlow, f.Funding, f.QuoteAsset)
	return flows
}
