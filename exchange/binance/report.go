package binance

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/buger/jsonparser"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// errSubscriptionEnded is returned when the exchange has ended the subscription to the
// user data stream.
var errSubscriptionEnded = errors.New("the exchange ended the subscription")

// executionReport is the event that describes a change of an order. It is decoded by
// hand, because encoding/json ignores the case of field names and many of them differ
// only in case.
type executionReport struct {
	symbol             string
	clientID           string // c: of the order, or of the request that cancelled it
	originalClientID   string // C: of the order, if it was cancelled
	side, kind, status string
	listID             int64
	executionType      string
	commissionAsset    string
	orderID, tradeID   int64
	allocationID       int64 // a: of a fill by smart order routing, which has no trade id
	time, created      int64
	price, stopPrice   decimal.Decimal
	quantity           decimal.Decimal
	executed, quote    decimal.Decimal
	lastPrice, lastQty decimal.Decimal
	commission         decimal.Decimal
	maker              bool
	expiryReason       string // eR
}

// decodeOrderUpdate decodes a message of the WebSocket API. If it is an execution report,
// decodeOrderUpdate fills u and returns true. It returns errServerShutdown and
// errSubscriptionEnded for these events, and false for all other messages. Errors name
// the invalid field and value. The error for an invalid symbol name is an errSymbolName.
func decodeOrderUpdate(message []byte, u *exchange.OrderUpdate) (bool, error) {
	event, kind, _, err := jsonparser.Get(message, "event")
	switch {
	case errors.Is(err, jsonparser.KeyPathNotFoundError):
		return false, nil // the response to a request
	case err != nil || kind != jsonparser.Object:
		return false, fmt.Errorf("event %.100q: want an object", event)
	}
	name, err := jsonparser.GetUnsafeString(event, "e")
	if err != nil {
		return false, fmt.Errorf("event: e: %w", err)
	}
	switch name {
	case "eventStreamTerminated":
		return false, errSubscriptionEnded
	case "serverShutdown":
		return false, errServerShutdown
	case "executionReport":
	default:
		return false, nil
	}
	r := executionReport{listID: exchange.NoList}
	if err := jsonparser.ObjectEach(event, r.field); err != nil {
		return false, fmt.Errorf("execution report: %w", err)
	}
	if err := r.update(u); err != nil {
		return false, fmt.Errorf("execution report: %w", err)
	}
	return true, nil
}

// field decodes one field. It is called by jsonparser.ObjectEach.
func (r *executionReport) field(key, value []byte, kind jsonparser.ValueType, _ int) error {
	if string(key) == "eR" {
		r.expiryReason = string(value)
	}
	if len(key) != 1 || kind == jsonparser.Null {
		return nil
	}
	var err error
	switch key[0] {
	case 's':
		r.symbol = string(value)
	case 'c':
		r.clientID = string(value)
	case 'C':
		r.originalClientID = string(value)
	case 'S':
		r.side = string(value)
	case 'o':
		r.kind = string(value)
	case 'x':
		r.executionType = string(value)
	case 'X':
		r.status = string(value)
	case 'N':
		r.commissionAsset = string(value)
	case 'i':
		r.orderID, err = jsonparser.ParseInt(value)
	case 'g':
		r.listID, err = jsonparser.ParseInt(value)
	case 'a':
		r.allocationID, err = jsonparser.ParseInt(value)
	case 't':
		r.tradeID, err = jsonparser.ParseInt(value)
	case 'T':
		r.time, err = jsonparser.ParseInt(value)
	case 'O':
		r.created, err = jsonparser.ParseInt(value)
	case 'p':
		r.price, err = exchange.ParseAmount(value)
	case 'P':
		r.stopPrice, err = exchange.ParseAmount(value)
	case 'q':
		r.quantity, err = exchange.ParseAmount(value)
	case 'z':
		r.executed, err = exchange.ParseAmount(value)
	case 'Z':
		r.quote, err = exchange.ParseAmount(value)
	case 'L':
		r.lastPrice, err = exchange.ParseAmount(value)
	case 'l':
		r.lastQty, err = exchange.ParseAmount(value)
	case 'n':
		r.commission, err = exchange.ParseAmount(value)
	case 'm':
		r.maker = string(value) == "true"
	}
	if err != nil {
		return fmt.Errorf("%s %.50q: %w", key, value, err)
	}
	return nil
}

// update validates the report and converts it to an order update, which has a fill if the
// report is about a trade.
func (r *executionReport) update(u *exchange.OrderUpdate) error {
	if r.symbol == "" {
		return fmt.Errorf("order %d: s is missing", r.orderID)
	}
	if !exchange.ValidSymbolName(r.symbol) {
		return fmt.Errorf("order %d: s: %w: %.60q", r.orderID, errSymbolName, r.symbol)
	}
	side, err := exchange.ParseSide(r.side)
	if err != nil {
		return fmt.Errorf("side (S): %w", err)
	}
	kind, err := exchange.ParseOrderType(r.kind)
	if err != nil {
		return fmt.Errorf("type (o): %w", err)
	}
	status, err := exchange.ParseStatus(r.status)
	if err != nil {
		return fmt.Errorf("status (X): %w", err)
	}
	updated, err := microsOf("T", r.time)
	if err != nil {
		return err
	}
	created, err := microsOf("O", r.created)
	if err != nil {
		return err
	}
	u.Order = exchange.Order{
		Symbol:           r.symbol,
		ID:               r.orderID,
		ClientID:         cmp.Or(r.originalClientID, r.clientID),
		ListID:           r.listID,
		Side:             side,
		Type:             kind,
		Status:           status,
		Price:            r.price,
		StopPrice:        r.stopPrice,
		OriginalQuantity: r.quantity,
		ExecutedQuantity: r.executed,
		QuoteQuantity:    r.quote,
		Time:             created,
		UpdateTime:       updated,
		ExpiryReason:     r.expiryReason,
	}
	if err := checkOrder(u.Order); err != nil {
		return err
	}
	if r.executionType != "TRADE" {
		return nil
	}
	fill := exchange.Fill{
		Symbol:          r.symbol,
		OrderID:         r.orderID,
		TradeID:         fillID(r.tradeID, r.allocationID),
		Side:            side,
		Price:           r.lastPrice,
		Quantity:        r.lastQty,
		Commission:      r.commission,
		CommissionAsset: r.commissionAsset,
		Maker:           r.maker,
		Time:            updated,
	}
	u.Fills = []exchange.Fill{fill}
	return checkFill(fill)
}

// errServerShutdown is returned for the event with which the exchange announces that it
// will close the connection.
var errServerShutdown = errors.New("the exchange will close the connection")
