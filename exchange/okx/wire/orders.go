package wire

import "encoding/json"

// Envelope surrounds every REST answer. Data is an array.
type Envelope struct {
	Code    string          `json:"code"`
	Message string          `json:"msg"`
	Data    json.RawMessage `json:"data"`
}

// Result is the answer to a request that places or cancels an order. Its code counts, not that of the Envelope.
type Result struct {
	OrdID       string `json:"ordId,omitempty"`
	ClOrdID     string `json:"clOrdId"`
	AlgoID      string `json:"algoId,omitempty"`
	AlgoClOrdID string `json:"algoClOrdId,omitempty"`
	Tag         string `json:"tag"`
	RequestID   string `json:"reqId,omitempty"` // of an amendment
	Time        string `json:"ts,omitempty"`
	Code        string `json:"sCode"`
	Message     string `json:"sMsg"`
}

// The values of ordType. TypeConditional and TypeOCO are those of algo orders.
const (
	TypeLimit       = "limit"
	TypePostOnly    = "post_only"
	TypeMarket      = "market"
	TypeIOC         = "ioc"
	TypeFOK         = "fok"
	TypeConditional = "conditional"
	TypeOCO         = "oco"
	TypeTrigger     = "trigger"
	TypeTrailing    = "move_order_stop"
)

// The values of state. StateLive and StateCanceled are those of both kinds of orders.
const (
	StateLive            = "live"
	StateCanceled        = "canceled"
	StatePartiallyFilled = "partially_filled"
	StateFilled          = "filled"
	StateEffective       = "effective"    // an algo order has placed its order, which may still be open
	StateOrderFailed     = "order_failed" // an algo order could not place its order; see Algo.FailCode
)

// The values of tgtCcy: the asset of a market order's size. The default is TargetQuote for a buy.
const (
	TargetBase  = "base_ccy"
	TargetQuote = "quote_ccy"
)

// AtMarket is the order price of an algo order that places a market order.
const AtMarket = "-1"

// AmendPrice is the pxAmendType with which OKX moves a limit price into its price band, instead of refusing the order.
const AmendPrice = "1"

// SourceStop is the source of an order that a stop-loss or take-profit has placed.
const SourceStop = "7"

// CancelSelfTrade is the cancelSource of an order that would have traded with another one of the account.
const CancelSelfTrade = "32"

// CancelRisk is the cancelSource of an order that OKX has ended for lack of margin.
const CancelRisk = "3"

// The cancelSource of a reduce-only order that exceeds its position: of a new one, and of one that has rested.
const (
	CancelReduceOnly = "22"
	CancelDisplaced  = "23"
)

// CancelPostOnly is the cancelSource of a post-only order that would have taken liquidity.
const CancelPostOnly = "31"

// Cash is the trade mode of all spot orders without margin, also of algo orders, in the account modes 1 and 2. In mode 2,
// an order with the trade mode cross would borrow.
const Cash = "cash"

// Order is an order in answers and in the channel "orders". The fields of a fill are those of the latest one in
// answers. In the channel they are those of the fill that has caused the frame, if there is one.
type Order struct {
	InstType     string `json:"instType"`
	InstID       string `json:"instId"`
	OrdID        string `json:"ordId"`
	ClOrdID      string `json:"clOrdId"`
	AlgoID       string `json:"algoId"` // of the algo order that has placed this one
	AlgoClOrdID  string `json:"algoClOrdId"`
	Source       string `json:"source"`
	Tag          string `json:"tag"`
	TradeMode    string `json:"tdMode"`
	Side         string `json:"side"`
	OrdType      string `json:"ordType"`
	State        string `json:"state"`
	Price        string `json:"px"`
	Size         string `json:"sz"`
	TargetCcy    string `json:"tgtCcy"`
	AccFillSize  string `json:"accFillSz"`
	AvgPrice     string `json:"avgPx"`
	Fee          string `json:"fee"` // of all fills; negative is a cost
	FeeCcy       string `json:"feeCcy"`
	TradeID      string `json:"tradeId"`
	FillPrice    string `json:"fillPx"`
	FillSize     string `json:"fillSz"`
	FillTime     string `json:"fillTime"`
	FillFee      string `json:"fillFee,omitempty"` // only in the channel, as the next two
	FillFeeCcy   string `json:"fillFeeCcy,omitempty"`
	ExecType     string `json:"execType,omitempty"` // M: maker, T: taker
	CancelSource string `json:"cancelSource"`
	Created      string `json:"cTime"`
	Updated      string `json:"uTime"`

	// The following fields matter only for perpetuals.
	PositionSide string         `json:"posSide,omitempty"`
	ReduceOnly   string         `json:"reduceOnly,omitempty"` // true or false
	Category     string         `json:"category,omitempty"`
	Attached     []AttachedAlgo `json:"attachAlgoOrds,omitempty"`
}

// Algo is an algo order in answers and in the channel "orders-algo". It waits for a trigger price, and then
// places an Order.
type Algo struct {
	InstType          string   `json:"instType"`
	InstID            string   `json:"instId"`
	AlgoID            string   `json:"algoId"`
	AlgoClOrdID       string   `json:"algoClOrdId"`
	OrdIDs            []string `json:"ordIdList"` // of the orders that it has placed
	OrdID             string   `json:"ordId"`     // the latest of them
	Tag               string   `json:"tag"`
	TradeMode         string   `json:"tdMode"`
	Side              string   `json:"side"`
	OrdType           string   `json:"ordType"`
	State             string   `json:"state"`
	Size              string   `json:"sz"`
	TargetCcy         string   `json:"tgtCcy"`
	StopLossTrigger   string   `json:"slTriggerPx"`
	StopLossPrice     string   `json:"slOrdPx"`
	TakeProfitTrigger string   `json:"tpTriggerPx"`
	TakeProfitPrice   string   `json:"tpOrdPx"`
	ActualSide        string   `json:"actualSide"` // what was triggered: sl or tp
	ActualSize        string   `json:"actualSz"`
	ActualPrice       string   `json:"actualPx"`
	FailCode          string   `json:"failCode"`
	ReduceOnly        string   `json:"reduceOnly,omitempty"`
	Triggered         string   `json:"triggerTime"`
	Created           string   `json:"cTime"`
	Updated           string   `json:"uTime"`
}

// Fill is a fill in answers.
type Fill struct {
	InstType string `json:"instType"`
	InstID   string `json:"instId"`
	OrdID    string `json:"ordId"`
	ClOrdID  string `json:"clOrdId"`
	Tag      string `json:"tag"`
	BillID   string `json:"billId"` // for pages
	TradeID  string `json:"tradeId"`
	Side     string `json:"side"`
	Price    string `json:"fillPx"`
	Size     string `json:"fillSz"`
	Fee      string `json:"fee"` // negative is a cost
	FeeCcy   string `json:"feeCcy"`
	ExecType string `json:"execType"` // M: maker, T: taker
	Time     string `json:"fillTime"`
	SubType  string `json:"subType,omitempty"`
	Profit   string `json:"fillPnl,omitempty"`
	Recorded string `json:"ts"`
}
