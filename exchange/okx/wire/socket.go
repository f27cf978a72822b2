package wire

import "encoding/json"

// The channels of websockets, with the path that has each.
const (
	ChannelTrades = "trades-all"  // /ws/v5/business
	ChannelOrders = "orders"      // /ws/v5/private, after a login
	ChannelAlgos  = "orders-algo" // /ws/v5/business, after a login
)

// Request is a message to the exchange. Op is login, subscribe or unsubscribe.
type Request struct {
	ID   string `json:"id,omitempty"`
	Op   string `json:"op"`
	Args []Arg  `json:"args"`
}

// Arg is an argument of a Request: a channel, or the credentials of a login.
type Arg struct {
	Channel  string `json:"channel,omitempty"`
	InstType string `json:"instType,omitempty"`
	InstID   string `json:"instId,omitempty"`

	APIKey     string `json:"apiKey,omitempty"`
	Passphrase string `json:"passphrase,omitempty"`
	Timestamp  string `json:"timestamp,omitempty"` // seconds since the Unix epoch
	Sign       string `json:"sign,omitempty"`
}

// Frame is a message of the exchange. It has either an Event (login, subscribe, unsubscribe, error, notice or
// channel-conn-count), or Data, an array from the channel in Arg.
type Frame struct {
	ID      string          `json:"id,omitempty"` // of the Request
	Event   string          `json:"event,omitempty"`
	Code    string          `json:"code,omitempty"`
	Message string          `json:"msg,omitempty"`
	Arg     Arg             `json:"arg,omitzero"`
	Data    json.RawMessage `json:"data,omitempty"`
	ConnID  string          `json:"connId,omitempty"`
}
