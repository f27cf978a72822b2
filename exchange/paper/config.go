package paper

import (
	"context"
	"errors"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// Config configures a Client. Start from DefaultConfig.
type Config struct {
	// Commission is the fee of every spot fill as a fraction of the amount received: 0.001 is 0.1 %.
	Commission decimal.Decimal
	// Slippage is the fraction by which market orders and triggered stops fill worse than the latest trade.
	Slippage decimal.Decimal
	// Wallet has the balances of the account while Balances is nil, by asset. They do not change,
	// and orders are accepted whatever they are.
	Wallet map[string]decimal.Decimal
	// Balances returns the balances of the account.
	Balances func(ctx context.Context) ([]exchange.Balance, error)
	// Lease returns the epoch under which the node trades a symbol now; ok is false if it does not.
	// Nil: it trades all symbols.
	Lease func(symbol string) (epoch uint64, ok bool)
	// Orders returns the orders of a symbol, with their fills, that the node knows when it begins to
	// trade the symbol under another epoch: at least the open ones, and those whose outcome the
	// trader has to ask for. Nil: there are none.
	Orders func(ctx context.Context, symbol string) ([]exchange.OrderUpdate, error)
	// Position returns the position in a perpetual that goes with Orders. Its history must include each position that
	// may still owe funding. Nil: there is none.
	Position func(ctx context.Context, symbol string) (sim.Position, error)
	// Now returns the local time.
	Now func() time.Time
}

// DefaultConfig returns a configuration for a node that trades alone, with a commission of 0.1 % and
// DefaultWallet.
func DefaultConfig() Config {
	return Config{Commission: exchange.DefaultFee, Wallet: DefaultWallet(), Now: time.Now}
}

// DefaultWallet returns play money in the usual quote assets.
func DefaultWallet() map[string]decimal.Decimal {
	wallet := map[string]decimal.Decimal{"BTC": decimal.New(1, -1), "ETH": decimal.New(3, 0), "BNB": decimal.New(15, 0)}
	for _, asset := range []string{"USDT", "USDC", "FDUSD", "EUR"} {
		wallet[asset] = decimal.New(10_000, 0)
	}
	return wallet
}

func (c Config) validate() error {
	if c.Now == nil {
		return errors.New("config field Now: no clock")
	}
	return nil
}
