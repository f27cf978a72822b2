package binance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// configAge is for how long settings of the account that allow trading are not read again.
const configAge = exchange.Minute

// The obstacles of an account. Its settings also apply to the user's own trading, so the client does not change them.
const (
	hedgeMode   = "The futures account is in hedge mode: change its position mode to one-way at Binance."
	multiAssets = "The futures account is in multi-assets mode, which has no isolated margin: change its asset mode to single-asset at Binance."
	notOpened   = "The futures account is not opened yet: open it at Binance, and then create a new API key."
	creditsMode = "The futures account trades with BNFCR credits, which have no isolated margin: use an account without them."
)

// Account implements exchange.Exchange. The margin of isolated positions is Locked. The commission rates are the usual ones;
// Commission has the account's.
func (c *Futures) Account(ctx context.Context) (exchange.Account, error) {
	canTrade, obstacle, err := c.accountConfig(ctx)
	var a exchange.Account
	if err == nil {
		a, err = fetch(ctx, c.core, endpoint{"/fapi/v3/balance", 5}.signed(url.Values{}), decodeWallet)
	}
	if err == nil {
		a.Positions, err = c.positions(ctx, url.Values{})
	}
	if err != nil {
		return exchange.Account{}, fmt.Errorf("account: %w", err)
	}
	a.CanTrade, a.Obstacle = canTrade && a.Obstacle != notOpened, cmp.Or(a.Obstacle, obstacle)
	return a, nil
}

// Positions implements exchange.Client.
func (c *Futures) Positions(ctx context.Context) ([]exchange.Position, error) {
	positions, err := c.positions(ctx, url.Values{})
	if err != nil {
		return nil, fmt.Errorf("positions: %w", err)
	}
	return positions, nil
}

// isUnopened reports whether all balances are empty strings, as before the user has opened the futures account.
func isUnopened(balances []byte) bool {
	assets, err := decodeJSON[[]map[string]any](balances)
	return err == nil && len(assets) > 0 && !slices.ContainsFunc(assets, func(a map[string]any) bool { return a["balance"] != "" })
}

func decodeWallet(body []byte) (exchange.Account, error) {
	a := exchange.Account{MakerCommission: exchange.DefaultPerpetualFee, TakerCommission: exchange.DefaultPerpetualFee}
	if isUnopened(body) {
		a.Obstacle = notOpened
		return a, nil
	}
	assets, err := decodeJSON[[]struct {
		Alias  string `json:"accountAlias"`
		Asset  string `json:"asset"`
		Wallet amount `json:"balance"`
		Cross  amount `json:"crossWalletBalance"`
	}](body)
	if err != nil {
		return exchange.Account{}, err
	}
	for _, b := range assets {
		if b.Asset == "" {
			return exchange.Account{}, errors.New("balance without an asset")
		}
		if a.ID = b.Alias; b.Asset == "BNFCR" && !b.Wallet.IsZero() {
			a.Obstacle = creditsMode
		}
		if b.Wallet.IsPositive() { // the user's own cross positions can leave a debt
			free := decimal.Min(decimal.Max(b.Cross.Decimal, decimal.Zero), b.Wallet.Decimal)
			a.Balances = append(a.Balances, exchange.Balance{Asset: b.Asset, Free: free, Locked: b.Wallet.Sub(free)})
		}
	}
	return a, nil
}

// accountConfig reports whether the account may trade, and which of its settings prevents entries.
func (c *Futures) accountConfig(ctx context.Context) (canTrade bool, obstacle string, _ error) {
	if c.now()-c.known.lastFit() < configAge {
		return true, "", nil
	}
	config, err := fetch(ctx, c.core, endpoint{"/fapi/v1/accountConfig", 5}.signed(url.Values{}), decodeJSON[struct {
		CanTrade    bool `json:"canTrade"`
		Hedge       bool `json:"dualSidePosition"`
		MultiAssets bool `json:"multiAssetsMargin"`
	}])
	switch {
	case err != nil:
	case config.Hedge:
		obstacle = hedgeMode
	case config.MultiAssets:
		obstacle = multiAssets
	case config.CanTrade:
		c.known.setFit(c.now())
	}
	return config.CanTrade, obstacle, err
}

func (m *memory) lastFit() exchange.Micros {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.fit
}

func (m *memory) setFit(at exchange.Micros) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.fit = at
}

// positions returns the open positions of the symbol in params, or of all.
func (c *Futures) positions(ctx context.Context, params url.Values) ([]exchange.Position, error) {
	positions, err := fetch(ctx, c.core, endpoint{"/fapi/v3/positionRisk", 5}.signed(params), each(positionResponse.position))
	return slices.DeleteFunc(positions, func(p exchange.Position) bool { return p.Size.IsZero() }), err
}

// positionResponse is a position in a response. It usually lacks its margin mode.
type positionResponse struct {
	Symbol      string  `json:"symbol"`
	Size        *amount `json:"positionAmt"`
	Liquidation amount  `json:"liquidationPrice"`
	Isolated    amount  `json:"isolatedWallet"`
	MarginType  string  `json:"marginType"`
	Entry       amount  `json:"entryPrice"`
	Mark        amount  `json:"markPrice"`
	Initial     amount  `json:"positionInitialMargin"` // the value at the mark price, divided by the leverage
}

func (r positionResponse) position() (exchange.Position, error) {
	symbol, err := perpetual(r.Symbol)
	if r.Size == nil {
		return exchange.Position{}, fmt.Errorf("position in %.50q: positionAmt is missing", r.Symbol)
	}
	p := exchange.Position{
		Symbol: symbol, Size: r.Size.Decimal, Liquidation: decimal.Max(r.Liquidation.Decimal, decimal.Zero),
		Cross: r.Isolated.IsZero() && !strings.EqualFold(r.MarginType, "isolated"), Margin: r.Isolated.Decimal,
		Entry: decimal.Max(r.Entry.Decimal, decimal.Zero), Mark: decimal.Max(r.Mark.Decimal, decimal.Zero),
	}
	if r.Initial.IsPositive() {
		p.Leverage = int(p.Size.Abs().Mul(p.Mark).DivRound(r.Initial.Decimal, 0).IntPart())
	}
	return p, err
}

// Commission implements exchange.Exchange. It does not report the discount for paying in BNB.
func (c *Futures) Commission(ctx context.Context, symbol string) (exchange.Commission, error) {
	r := signedRead("/fapi/v1/commissionRate", url.Values{"symbol": {symbol}}, cost{weight: 20})
	commission, err := fetch(ctx, c.core, r, one(func(rates struct {
		Maker *amount `json:"makerCommissionRate"`
		Taker *amount `json:"takerCommissionRate"`
	}) (exchange.Commission, error) {
		if rates.Maker == nil || rates.Taker == nil {
			return exchange.Commission{}, errors.New("want makerCommissionRate and takerCommissionRate")
		}
		found := exchange.Commission{Symbol: symbol, Standard: exchange.CommissionRates{Maker: rates.Maker.Decimal, Taker: rates.Taker.Decimal}}
		return found, found.Validate()
	}))
	if err != nil {
		return exchange.Commission{}, fmt.Errorf("commission of %s: %w", symbol, err)
	}
	return commission, nil
}
