package binance

import (
	"cmp"
	"errors"
	"log/slog"

	"hedgehog/exchange"
)

// The decoders of responses and events, for the fuzz tests.
var (
	DecodeAccount = decodeAccount
	DecodeCandles = decodeCandles
	DecodeFills   = decodeFills
	DecodeOrder   = decodeOrder
	DecodePlaced  = decodePlaced
	DecodeTrades  = decodeTrades
	ParseError    = parseError
)

// DecodeOrderUpdate returns nil for messages other than execution reports.
func DecodeOrderUpdate(message []byte) (*exchange.OrderUpdate, error) {
	u := new(exchange.OrderUpdate)
	if isUpdate, err := decodeOrderUpdate(message, u); err != nil || !isUpdate {
		return nil, err
	}
	return u, nil
}

func DecodeOrders(body []byte) ([]exchange.Order, error) {
	return (&Client{core: &core{log: slog.New(slog.DiscardHandler)}}).decodeOrders(body)
}

// Decode is decode for a frame that must be a trade.
func (d *TradeDecoder) Decode(frame []byte) (*exchange.TradeEvent, error) {
	t, kind, err := d.decode(frame)
	if err == nil && kind != frameTrade {
		err = errors.New("trade frame: not a trade")
	}
	return t, err
}

// DecodeFutures passes a response or an event to all decoders for futures, and returns the orders and fills of those that accept it.
func DecodeFutures(body []byte, symbol string) (orders []exchange.Order, fills []exchange.Fill, accepted []string) {
	note := func(name string, err error) bool {
		if err == nil {
			accepted = append(accepted, name)
		}
		return err == nil
	}
	if o, err := one(ordinaryResponse.ordinary)(body); note("order", err) {
		orders = append(orders, o.Order)
	}
	if s, err := one(stopResponse.stop)(body); note("stop", err) {
		orders = append(orders, s.Order)
	}
	if e, err := decodeAccountEvent(body); err == nil && e.order.ID+e.stop.ID != 0 && note("event", err) {
		orders, fills = append(orders, cmp.Or(e.order.Order, e.stop.Order)), e.fills
	}
	if listed, err := decodeUserTrades(body, symbol, 0); note("fills", err) {
		fills = append(fills, listed...)
	}
	second := func(_ any, err error) error { return err }
	_, _, err := (&TradeDecoder{futures: true}).decode(body)
	note("trade", err)
	note("orders", second(each(ordinaryResponse.ordinary)(body)))
	note("stops", second(each(stopResponse.stop)(body)))
	note("positions", second(each(positionResponse.position)(body)))
	note("incomes", second(decodeJSON[[]income](body)))
	_, _ = decodeSchedule(body)
	note("wallet", second(decodeWallet(body)))
	note("brackets", second(decodeBrackets(body, symbol)))
	note("config", second(decodeSymbolConfig(body, symbol)))
	note("trades", second(decodeAggTrades(body, symbol)))
	note("rates", second(decodeFundingRates(body, symbol, 0)))
	note("info", second(futuresMarket.parseInfo(body)))
	return orders, fills, accepted
}
