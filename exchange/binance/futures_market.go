package binance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/link"
)

const (
	// pageSize is the most items that a list of the futures API returns at once.
	pageSize = 1000
	// tradesKept is how far back the exchange has aggregate trades, less a margin.
	tradesKept = 48*exchange.Hour - exchange.Minute
	// maxFundingRates is ten years of hourly rates.
	maxFundingRates = 10 * 365 * 24
)

// TradesFrom implements exchange.Exchange with aggregate trades. The exchange keeps them for 48 hours.
func (c *Futures) TradesFrom(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	if err := link.CheckPage(symbol, limit); err != nil {
		return nil, fmt.Errorf("trades: %w", err)
	}
	params := url.Values{"symbol": {symbol}, "limit": {strconv.Itoa(limit)}}
	if fromID != 0 {
		params.Set("fromId", strconv.FormatInt(max(fromID, 0), 10))
	}
	r := request{method: http.MethodGet, path: "/fapi/v1/aggTrades", params: params, cost: cost{weight: 20}}
	decode := func(body []byte) ([]exchange.TradeEvent, error) { return decodeAggTrades(body, symbol) }
	trades, err := fetch(ctx, c.core, r, decode)
	if hasCode(err, wire.CodeTradesTooOld) {
		params.Del("fromId")
		params.Set("startTime", millis(c.now()-tradesKept))
		trades, err = fetch(ctx, c.core, r, decode)
	}
	if err == nil {
		trades, err = c.link.PlausibleTrades(ctx, trades)
	}
	if err != nil {
		return nil, fmt.Errorf("trades %s from %d: %w", symbol, fromID, err)
	}
	return trades, nil
}

func decodeAggTrades(body []byte, symbol string) ([]exchange.TradeEvent, error) {
	var items []struct {
		ID           *int64         `json:"a"`
		Price        exchange.Units `json:"p"`
		Qty          exchange.Units `json:"q"`
		Time         int64          `json:"T"`
		IsBuyerMaker bool           `json:"m"`
	}
	if err := json.Unmarshal(body, &items); err != nil {
		return nil, err
	}
	trades := make([]tradeResponse, len(items))
	for i, item := range items {
		trades[i] = tradeResponse(item)
	}
	return tradeEvents(trades, symbol)
}

// FundingRates implements exchange.FundingSource.
func (c *Futures) FundingRates(ctx context.Context, symbol string, from exchange.Micros) (rates []exchange.FundingRate, _ error) {
	for next := max(from, exchange.Second); ; next = rates[len(rates)-1].Time + exchange.Minute { // the time 0 would mean the latest rates
		r := request{method: http.MethodGet, path: "/fapi/v1/fundingRate", cost: cost{weight: 1},
			params: url.Values{"symbol": {symbol}, "startTime": {millis(next)}, "limit": {strconv.Itoa(pageSize)}}}
		page, err := fetch(ctx, c.core, r, func(body []byte) ([]exchange.FundingRate, error) { return decodeFundingRates(body, symbol, next) })
		if err != nil {
			return nil, fmt.Errorf("funding rates of %s: %w", symbol, err)
		}
		if rates = append(rates, page...); len(page) < pageSize || len(rates) >= maxFundingRates {
			return slices.DeleteFunc(rates, func(r exchange.FundingRate) bool { return r.Time < from }), nil
		}
	}
}

// decodeFundingRates decodes the rates from a time on. It rounds their times, which can be milliseconds late, down to the minute.
func decodeFundingRates(body []byte, symbol string, from exchange.Micros) ([]exchange.FundingRate, error) {
	var items []struct {
		Symbol string  `json:"symbol"`
		Time   int64   `json:"fundingTime"`
		Rate   *amount `json:"fundingRate"`
	}
	if err := json.Unmarshal(body, &items); err != nil {
		return nil, err
	}
	rates := make([]exchange.FundingRate, len(items))
	from = exchange.CandleStart(from, 1)
	for i, item := range items {
		at := exchange.CandleStart(exchange.MicrosOfTimestamp(item.Time), 1)
		switch {
		case futuresMarket.symbol(item.Symbol) != symbol:
			return nil, fmt.Errorf("symbol %.50q: want the requested one", item.Symbol)
		case item.Time <= 0 || at < from:
			return nil, fmt.Errorf("fundingTime %d: want %d or later", item.Time, from.Millis())
		case item.Rate == nil || item.Rate.Abs().GreaterThan(decimal.New(1, -1)):
			return nil, fmt.Errorf("fundingRate at %d: want a fraction from -0.1 to 0.1", item.Time)
		}
		rates[i], from = exchange.FundingRate{Time: at, Rate: item.Rate.Decimal}, at+exchange.Minute
	}
	return rates, nil
}

// LowestSale implements exchange.Client. Perpetuals have no such price.
func (c *Futures) LowestSale(context.Context, string) (decimal.Decimal, error) {
	return decimal.Zero, nil
}

// now returns the estimated time of the exchange's clock.
func (c *Futures) now() exchange.Micros { return exchange.MicrosOf(c.link.Clock.Now()) }

// millis formats a time for a parameter.
func millis(t exchange.Micros) string { return strconv.FormatInt(t.Millis(), 10) }

// hasCode reports whether err is an error response with the code.
func hasCode(err error, code wire.Code) bool {
	rejected, ok := errors.AsType[*wire.Error](err)
	return ok && rejected.Code == code
}
