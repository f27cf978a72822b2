package exchange

import "time"

// KeyRights is what an API key may do.
type KeyRights struct {
	Read     bool `json:"read"`
	Trade    bool `json:"trade"` // in the client's market: spot or futures
	Withdraw bool `json:"withdraw"`
	// IPRestricted reports whether only some IP addresses may use the key.
	IPRestricted bool   `json:"ip_restricted"`
	Created      Micros `json:"created_us,omitempty"` // 0: unknown
	// TradeUntil is when the right to trade ends; 0: never, or unknown.
	TradeUntil Micros `json:"trade_until_us,omitempty"`
	// ExpiresUnused is how long the exchange keeps the key while it is not used; 0: forever, or unknown.
	ExpiresUnused time.Duration `json:"-"`
}
