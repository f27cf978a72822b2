package binance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
)

// KeyRights implements exchange.Client. The demo mode and the testnet do not report the rights.
func (c *Client) KeyRights(ctx context.Context) (exchange.KeyRights, error) {
	if !c.hasWalletAPI() {
		return exchange.KeyRights{}, fmt.Errorf("rights of the API key: %w", exchange.ErrNotSupported)
	}
	return c.keyRights(ctx, false)
}

// hasWalletAPI reports whether the paths below /sapi exist. The demo mode and the testnet lack them, and their answers to an
// unknown path are not documented. A status 403 would pause all requests.
func (c *Client) hasWalletAPI() bool {
	return c.cfg.RESTURL != Demo().RESTURL && c.cfg.RESTURL != Testnet().RESTURL
}

// keyRights reads the rights from the spot API. With futures, Trade is the right to trade those.
func (c *core) keyRights(ctx context.Context, futures bool) (exchange.KeyRights, error) {
	r := signedRead("/sapi/v1/account/apiRestrictions", url.Values{}, cost{weight: 1})
	r.wholeMillis = true
	rights, err := fetch(ctx, c, r, func(body []byte) (exchange.KeyRights, error) { return decodeKeyRights(body, futures) })
	var rejected *wire.Error
	if errors.As(err, &rejected) && rejected.Status == http.StatusNotFound {
		err = fmt.Errorf("%w: %w", exchange.ErrNotSupported, err)
	}
	if err != nil {
		return exchange.KeyRights{}, fmt.Errorf("rights of the API key: %w", err)
	}
	return rights, nil
}

func decodeKeyRights(body []byte, futures bool) (exchange.KeyRights, error) {
	var a struct {
		IPRestrict                     *bool `json:"ipRestrict"`
		EnableReading                  *bool `json:"enableReading"`
		EnableSpotAndMarginTrading     *bool `json:"enableSpotAndMarginTrading"`
		EnableWithdrawals              *bool `json:"enableWithdrawals"`
		EnableFutures                  bool  `json:"enableFutures"`
		CreateTime                     int64 `json:"createTime"`
		TradingAuthorityExpirationTime int64 `json:"tradingAuthorityExpirationTime"`
	}
	if err := json.Unmarshal(body, &a); err != nil {
		return exchange.KeyRights{}, err
	}
	if a.IPRestrict == nil || a.EnableReading == nil || a.EnableSpotAndMarginTrading == nil || a.EnableWithdrawals == nil {
		return exchange.KeyRights{}, errors.New("want ipRestrict, enableReading, enableSpotAndMarginTrading and enableWithdrawals")
	}
	created, err := microsOf("createTime", a.CreateTime)
	if err != nil {
		return exchange.KeyRights{}, err
	}
	until, err := microsOf("tradingAuthorityExpirationTime", a.TradingAuthorityExpirationTime)
	if err != nil {
		return exchange.KeyRights{}, err
	}
	if futures {
		a.EnableSpotAndMarginTrading, until = &a.EnableFutures, 0 // only the right for spot expires
	}
	return exchange.KeyRights{
		Read: *a.EnableReading, Trade: *a.EnableSpotAndMarginTrading, Withdraw: *a.EnableWithdrawals,
		IPRestricted: *a.IPRestrict, Created: created, TradeUntil: until,
	}, nil
}
