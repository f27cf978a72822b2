package binance

import (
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
	return (&Client{&core{log: slog.New(slog.DiscardHandler)}}).decodeOrders(body)
}

// Decode is decode for a frame that must be a trade.
func (d *TradeDecoder) Decode(frame []byte) (*exchange.TradeEvent, error) {
	t, kind, err := d.decode(frame)
	if err == nil && kind != frameTrade {
		err = errors.New("trade frame: not a trade")
	}
	return t, err
}
