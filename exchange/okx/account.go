package okx

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
)

// keyIdleTime is how long the exchange keeps a key without IP addresses that is not used.
const keyIdleTime = 14 * 24 * time.Hour

// Account implements exchange.Exchange. It has the balances of the trading account, not those of the funding account.
func (c *Client) Account(ctx context.Context) (exchange.Account, error) {
	config, err := c.accountConfig(ctx, memoAge)
	if err != nil {
		return exchange.Account{}, fmt.Errorf("account: %w", err)
	}
	a := exchange.Account{ID: config.UID, CanTrade: config.Level == "1" || config.Level == "2"}
	if !a.CanTrade { // spot orders would borrow
		a.Obstacle = "The account is in a margin mode, in which Hedgehog does not trade: choose the account mode Spot in the trading settings at OKX."
	} else if config.KYCLevel == "0" || config.KYCLevel == "1" { // only orders show whether the rule applies to this account
		a.Obstacle = fmt.Sprintf("The account has KYC level %s, and can get error %s: %s.", config.KYCLevel, wire.CodeKYC, kycAdvice)
	}
	if a.Balances, err = first(fetch(ctx, c, getBalances, nil, parseBalances)); err != nil {
		return exchange.Account{}, fmt.Errorf("account: balances: %w", err)
	}
	rates, err := c.feeRates(ctx, instrument{})
	if err != nil {
		return exchange.Account{}, fmt.Errorf("account: fees: %w", err)
	}
	a.MakerCommission, a.TakerCommission = rates.Maker, rates.Taker
	return a, nil
}

// KeyRights implements exchange.Client.
func (c *Client) KeyRights(ctx context.Context) (exchange.KeyRights, error) {
	config, err := c.accountConfig(ctx, 0)
	if err == nil && config.Permissions == "" {
		err = getConfig.badResponse(errors.New("no perm"))
	}
	if err != nil {
		return exchange.KeyRights{}, fmt.Errorf("rights of the API key: %w", err)
	}
	may := func(right string) bool { return slices.Contains(strings.Split(config.Permissions, ","), right) }
	rights := exchange.KeyRights{Read: true, Trade: may("trade"), Withdraw: may("withdraw"), IPRestricted: config.Addresses != ""}
	if !rights.IPRestricted {
		rights.ExpiresUnused = keyIdleTime
	}
	return rights, nil
}

// Commission implements exchange.Exchange. An account that pays all fees in the quote asset has that as its discount asset,
// without a discount.
func (c *Client) Commission(ctx context.Context, symbol string) (exchange.Commission, error) {
	fail := func(err error) (exchange.Commission, error) {
		return exchange.Commission{}, fmt.Errorf("commission of %s: %w", symbol, err)
	}
	in, err := c.instrument(ctx, symbol)
	if err != nil {
		return fail(err)
	}
	config, err := c.accountConfig(ctx, memoAge)
	if err != nil {
		return fail(err)
	}
	commission := exchange.Commission{Symbol: symbol}
	if commission.Standard, err = c.feeRates(ctx, in); err != nil {
		return fail(err)
	}
	if config.FeeType == "1" && !in.Perpetual() {
		commission.DiscountAsset, commission.DiscountFactor = in.QuoteAsset, decimal.NewFromInt(1)
	}
	if err := commission.Validate(); err != nil {
		return fail(getFees.badResponse(err))
	}
	return commission, nil
}

// accountConfig returns the settings of the account, which may be as old as age.
func (c *Client) accountConfig(ctx context.Context, age time.Duration) (wire.AccountConfig, error) {
	return c.configs.get(ctx, "", time.Now().Add(-age), func() (wire.AccountConfig, error) { return c.queryConfig(ctx) })
}

func (c *Client) queryConfig(ctx context.Context) (wire.AccountConfig, error) {
	return first(fetch(ctx, c, getConfig, nil, func(w wire.AccountConfig) (wire.AccountConfig, error) {
		var p parser
		p.check(w.UID != "" && wire.ValidID(w.UID, 40), "uid", w.UID, "an id")
		return w, p.err
	}))
}

// feeRates returns the rates of an instrument, or the account's usual ones for the zero value.
func (c *Client) feeRates(ctx context.Context, in instrument) (exchange.CommissionRates, error) {
	key := in.Name
	if in.feeGroup != "" {
		key = in.instType + " group " + in.feeGroup
	}
	return c.fees.get(ctx, key, time.Now().Add(-memoAge), func() (exchange.CommissionRates, error) { return c.queryFees(ctx, in) })
}

func (c *Client) queryFees(ctx context.Context, in instrument) (exchange.CommissionRates, error) {
	params := inSpot(in.Name)
	if in.Perpetual() {
		params = url.Values{"instType": {in.instType}, "instFamily": {in.family}}
	}
	return first(fetch(ctx, c, getFees, params, func(w wire.Fees) (exchange.CommissionRates, error) {
		group := wire.FeeGroup{Maker: w.Maker, Taker: w.Taker}
		if len(w.Groups) > 0 {
			group = w.Groups[max(0, slices.IndexFunc(w.Groups, func(g wire.FeeGroup) bool { return g.ID == in.feeGroup }))]
		}
		var p parser
		rate := func(field, text string) decimal.Decimal {
			d := p.signed(field, text)
			p.check(text != "" && d.Abs().LessThan(decimal.NewFromInt(1)), field, text, "a rate between -1 and 1")
			return d.Neg()
		}
		rates := exchange.CommissionRates{Maker: rate("maker", group.Maker), Taker: rate("taker", group.Taker)}
		return rates, p.err
	}))
}

// parseBalances returns the balances that are not 0.
func parseBalances(w wire.Balances) ([]exchange.Balance, error) {
	return convertAll(w.Details, func(w wire.Balance) (exchange.Balance, error) {
		var p parser
		b := exchange.Balance{Asset: w.Ccy, Free: p.signed("availBal", w.Available), Locked: p.amount("frozenBal", w.Frozen)}
		if !exchange.ValidSymbolName(b.Asset) || p.err == nil && b.Free.IsZero() && b.Locked.IsZero() {
			return b, errSkip
		}
		return b, p.err
	})
}
