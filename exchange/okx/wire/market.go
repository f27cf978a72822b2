package wire

import (
	"strings"

	"hedgehog/exchange"
)

// The values of instType. Futures are X-Perps and dated futures.
const Spot, Swap, Futures = "SPOT", "SWAP", "FUTURES"

// XPerp is the ruleType of futures that pay funding and expire after five years.
const XPerp = "xperp"

// XPerpAsset is the quote asset of X-Perps. OKX lists them in USD, and each account chooses a currency to settle them in.
const XPerpAsset = "USDC"

// Crypto is the instCategory of coins, as opposed to shares and commodities.
const Crypto = "1"

// Linear is the ctType of swaps that are settled in their quote asset.
const Linear = "linear"

// InstID returns OKX's name for a symbol: BTC-USDT-SWAP for BTC-USDT.P. That of an X-Perp has a date, and must be looked up.
func InstID(symbol string) string {
	if pair, ok := strings.CutSuffix(symbol, exchange.PerpetualSuffix); ok {
		return pair + "-" + Swap
	}
	return symbol
}

// Symbol is the inverse of InstID.
func Symbol(instID string) string {
	if pair, ok := strings.CutSuffix(instID, "-"+Swap); ok {
		return pair + exchange.PerpetualSuffix
	}
	return instID
}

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
	Delisting      string   `json:"expTime,omitempty"`       // the expiry of futures; otherwise empty unless announced
	PriceBand      string   `json:"floatPxLmtPct,omitempty"` // this and the next are fractions of the index price
	MaxPriceBand   string   `json:"maxPxLmtPct,omitempty"`
	Generated      string   `json:"generatedPrices,omitempty"` // only at the simulated exchange

	// A perpetual has these instead of BaseCcy and QuoteCcy. All its sizes are in contracts.
	ContractType   string `json:"ctType,omitempty"`
	ContractValue  string `json:"ctVal,omitempty"`
	ContractFactor string `json:"ctMult,omitempty"`
	ContractCcy    string `json:"ctValCcy,omitempty"`
	SettleCcy      string `json:"settleCcy,omitempty"`
	Family         string `json:"instFamily,omitempty"`
	Underlying     string `json:"uly,omitempty"`
	RuleType       string `json:"ruleType,omitempty"`
	Category       string `json:"instCategory,omitempty"`
	MaxLeverage    string `json:"lever,omitempty"`
}

// Tier is the maintenance margin rate of a swap's positions up to a number of contracts.
type Tier struct {
	Family  string `json:"instFamily"` // such as BTC-USDT
	MaxSize string `json:"maxSz"`
	Rate    string `json:"mmr"`
}

// FundingRate is a past funding rate of a swap.
type FundingRate struct {
	InstID   string `json:"instId"`
	Time     string `json:"fundingTime"`
	Rate     string `json:"fundingRate"` // as predicted
	Realized string `json:"realizedRate"`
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
// asset, and 1 if the candle is closed or else 0. A swap's volumes are in contracts, the base asset and the quote asset.
type Candle [9]string
