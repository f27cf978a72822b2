package wire

// AccountConfig describes an account and the API key of the request.
type AccountConfig struct {
	UID         string `json:"uid"`
	MainUID     string `json:"mainUid"`
	Level       string `json:"acctLv"`  // the account mode: 1 spot, 2 futures, 3 and 4 margin
	FeeType     string `json:"feeType"` // 1: fees are always in the quote asset
	KYCLevel    string `json:"kycLv"`   // of the main account's identity verification, 0 to 3
	Label       string `json:"label"`
	Permissions string `json:"perm"` // read_only, trade and withdraw, separated by commas
	Addresses   string `json:"ip"`   // that may use the key, separated by commas; empty: all

	PositionMode string `json:"posMode"`
	SettleCcy    string `json:"settleCcy"` // of contracts in USD, such as X-Perps
}

// Balances are those of the trading account.
type Balances struct {
	Details []Balance `json:"details"`
	Updated string    `json:"uTime"`
}

// Balance is the balance of one asset.
type Balance struct {
	Ccy       string `json:"ccy"`
	Available string `json:"availBal"`
	Frozen    string `json:"frozenBal"`
	Total     string `json:"cashBal"`
	Equity    string `json:"eq"`
	Isolated  string `json:"isoEq,omitempty"` // the part of Equity in isolated positions
	// IsolatedProfit is the unrealized part of Isolated.
	IsolatedProfit string `json:"isoUpl,omitempty"`
}

// Fees are an account's fee rates. Negative is a cost.
type Fees struct {
	InstType string     `json:"instType"`
	Groups   []FeeGroup `json:"feeGroup"`
	Maker    string     `json:"maker"` // replaced by Groups, as Taker
	Taker    string     `json:"taker"`
}

// FeeGroup has the fee rates of the instruments with an Instrument.FeeGroup.
type FeeGroup struct {
	ID    string `json:"groupId"`
	Maker string `json:"maker"`
	Taker string `json:"taker"`
}
