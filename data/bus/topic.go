package bus

import (
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange"
)

// Topic is a kind of event and a symbol, for example "TRADE_EVENTS:XRPETH".
type Topic string

// The kinds of topics, with the type of their events.
const (
	KindTradeEvents = "TRADE_EVENTS" // *exchange.TradeEvent
	KindOrders      = "ORDERS"       // *exchange.OrderUpdate
	KindOHLC        = "OHLC"         // *exchange.Candle
	KindPositions   = "POSITIONS"    // *naive.Position, whenever one changes
	KindSettings    = "SETTINGS"     // *naive.Settings, whenever a user changes them
	KindRules       = "RULES"        // *exchange.Symbol, whenever the exchange changes its status or filters
)

// These kinds are only used within a node.
const (
	kindTradeHistory = "TRADE_HISTORY" // *exchange.TradeEvent
	kindConditions   = "CONDITIONS"    // *strategy.Conditions
)

// AccountOrders is the topic of the order updates of all symbols: streamed ones, and the final states that traders
// have seen. It is only used within a node.
const AccountOrders Topic = "ACCOUNT_ORDERS" // *exchange.OrderUpdate

// Kinds returns the kinds of topics that can be watched.
func Kinds() []string {
	return []string{KindTradeEvents, KindOrders, KindOHLC, KindPositions, KindSettings, KindRules}
}

// TradeEvents returns the topic of the symbol's trades, each published when it arrives.
func TradeEvents(symbol string) Topic { return Topic(KindTradeEvents + ":" + symbol) }

// TradeHistory returns the topic of the symbol's trades in order of id and without gaps.
// It lags behind TradeEvents while missed trades are fetched.
func TradeHistory(symbol string) Topic { return Topic(kindTradeHistory + ":" + symbol) }

// Orders returns the topic of updates of the account's orders for the symbol.
func Orders(symbol string) Topic { return Topic(KindOrders + ":" + symbol) }

// OHLC returns the topic of the symbol's completed candles, of all lengths.
func OHLC(symbol string) Topic { return Topic(KindOHLC + ":" + symbol) }

// Positions returns the topic of changes of the trader's positions in the symbol.
func Positions(symbol string) Topic { return Topic(KindPositions + ":" + symbol) }

// Settings returns the topic of changes of the symbol's trading settings.
func Settings(symbol string) Topic { return Topic(KindSettings + ":" + symbol) }

// Conditions returns the topic of changes of a book's conditions, such as a halt.
func Conditions(symbol, book string) Topic { return Topic(kindConditions + "/" + book + ":" + symbol) }

// Rules returns the topic of changes of the symbol's status and filters at the exchange.
func Rules(symbol string) Topic { return Topic(KindRules + ":" + symbol) }

// ParseTopic returns s as a Topic, or an error that says what is wrong with it.
func ParseTopic(s string) (Topic, error) {
	kind, symbol, found := strings.Cut(s, ":")
	switch {
	case !found || !slices.Contains(Kinds(), kind):
		return "", fmt.Errorf("topic %q: want KIND:SYMBOL with one of the kinds %s", s, strings.Join(Kinds(), ", "))
	case !exchange.ValidSymbolName(symbol):
		return "", fmt.Errorf("topic %q: %q is not a valid symbol", s, symbol)
	}
	return Topic(s), nil
}

// Symbol returns the part after the colon.
func (t Topic) Symbol() string {
	_, symbol, _ := strings.Cut(string(t), ":")
	return symbol
}
