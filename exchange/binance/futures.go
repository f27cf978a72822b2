package binance

import (
	"log/slog"

	"hedgehog/exchange"
)

// Futures is the client for the market data of USDⓈ-M perpetuals. It is safe for concurrent use.
type Futures struct{ *Client }

// NewFutures returns a client. It ignores the API key, so it cannot place orders.
func NewFutures(cfg exchange.Config, log *slog.Logger) (*Futures, error) {
	cfg.APIKey, cfg.Secret = "", ""
	c, err := newCore(cfg, &futuresMarket, log)
	if err != nil {
		return nil, err
	}
	return &Futures{&Client{c}}, nil
}
