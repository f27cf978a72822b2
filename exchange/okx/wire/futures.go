package wire

// The margin modes of positions, which are also the trade modes of their orders.
const Isolated, Cross = "isolated", "cross"

// FuturesMode is the AccountConfig.Level that OKX calls Futures.
const FuturesMode = "2"

// The values of AccountConfig.PositionMode.
const NetMode, HedgeMode = "net_mode", "long_short_mode"

// Net is the posSide in NetMode.
const Net = "net"

// The categories of orders. OKX itself places all but normal ones.
const (
	CategoryNormal      = "normal"
	CategoryLiquidation = "full_liquidation"
	CategoryADL         = "adl"
	CategoryDelivery    = "delivery"
)

// The types of bills.
const (
	BillTrade       = "2"
	BillDelivery    = "3"
	BillLiquidation = "5"
	BillFunding     = "8"
	BillADL         = "9"
)

// Subtypes of bills and fills. Those from 100 to 107 are all liquidations, and those from 125 to 128 auto-deleveraging.
const (
	SubBuy                = "1"
	SubSell               = "2"
	SubLiquidationBuy     = "106"
	SubLiquidationSell    = "107"
	SubLiquidationPenalty = "109"
	SubDeliveryLong       = "112"
	SubDeliveryShort      = "113"
	SubADLBuy             = "127"
	SubADLSell            = "128"
	SubFundingPaid        = "173"
	SubFundingReceived    = "174"
)

// AttachedAlgo is a stop that OKX places when its order has filled completely.
type AttachedAlgo struct {
	AlgoClOrdID     string `json:"attachAlgoClOrdId"`
	StopLossTrigger string `json:"slTriggerPx"`
	StopLossPrice   string `json:"slOrdPx"`
	FailCode        string `json:"failCode,omitempty"` // why OKX could not place it
	FailReason      string `json:"failReason,omitempty"`
}

// Position is a position in a perpetual. A closed one can stay in the list, with the size 0 and empty prices.
type Position struct {
	InstType     string `json:"instType"`
	InstID       string `json:"instId"`
	MarginMode   string `json:"mgnMode"`
	PositionSide string `json:"posSide"`
	Size         string `json:"pos"` // in contracts; negative for a short position in NetMode
	Ccy          string `json:"ccy"`
	Leverage     string `json:"lever"`
	Margin       string `json:"margin"` // only if it is isolated
	AvgPrice     string `json:"avgPx"`
	MarkPrice    string `json:"markPx"`
	Liquidation  string `json:"liqPx"`
	Profit       string `json:"upl"`
	Created      string `json:"cTime"`
}

// Leverage is an account's setting for an instrument and a margin mode.
type Leverage struct {
	InstID       string `json:"instId"`
	MarginMode   string `json:"mgnMode"`
	PositionSide string `json:"posSide"`
	Leverage     string `json:"lever"`
}

// Bill is a change of the balance or of a position's margin.
type Bill struct {
	BillID     string `json:"billId"`
	Type       string `json:"type"`
	SubType    string `json:"subType"`
	InstType   string `json:"instType"`
	InstID     string `json:"instId"`
	MarginMode string `json:"mgnMode"`
	Ccy        string `json:"ccy"`
	OrdID      string `json:"ordId"`
	ClOrdID    string `json:"clOrdId"`
	Tag        string `json:"tag"`
	TradeID    string `json:"tradeId"`
	Price      string `json:"px"`
	Size       string `json:"sz"`  // in contracts
	Profit     string `json:"pnl"` // also the amount of funding
	Fee        string `json:"fee"` // negative is a cost
	FillTime   string `json:"fillTime,omitempty"`
	Time       string `json:"ts"`

	// BalanceChange and MarginChange add up to the change of the wallet.
	BalanceChange string `json:"balChg,omitempty"`
	MarginChange  string `json:"posBalChg,omitempty"`
}
