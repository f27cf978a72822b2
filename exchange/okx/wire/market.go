package wire

// Spot is the instType of the spot market.
const Spot = "SPOT"

// Time is the exchange's clock.
type Time struct {
	Time string `json:"ts"`
}

// Instrument is a symbol.
type Instrument struct {
	InstType       string   `json:"instType"`
	InstID         string   `json:"instId"`
	BaseCcy        string   `json:"baseCcy"`
	QuoteCcy       string   `json:"quoteCcy"`
	TradeQuoteCcys []string `json:"tradeQuoteCcyList"`
	State          string   `json:"state"` // live, suspend, preopen or test
	TickSize       string   `json:"tickSz"`
	LotSize        string   `json:"lotSz"`
	MinSize        string   `json:"minSz"`
	MaxLimitSize   string   `json:"maxLmtSz"`
	MaxLimitValue  string   `json:"maxLmtAmt"` // this and the next three are values in US dollars, and can be empty
	MaxMarketSize  string   `json:"maxMktSz"`
	MaxMarketValue string   `json:"maxMktAmt"`
	MaxStopSize    string   `json:"maxStopSz"`
	FeeGroup       string   `json:"groupId"`
	Listed         string   `json:"listTime"`
	Generated      string   `json:"generatedPrices,omitempty"` // only at the simulated exchange
}

// Ticker has the latest price of a symbol.
type Ticker struct {
	InstID string `json:"instId"`
	Last   string `json:"last"` // empty before the first trade
}

// Trade is a public trade in answers and in the channel "trades-all".
type Trade struct {
	InstID  string `json:"instId"`
	TradeID string `json:"tradeId"`
	Price   string `json:"px"`
	Size    string `json:"sz"`
	Side    string `json:"side"` // of the taker
	Time    string `json:"ts"`
}

// Candle has the start time, open, high, low, close, the volume in the base asset, twice that in the quote
// asset, and 1 if the candle is closed or else 0.
type Candle [9]string
