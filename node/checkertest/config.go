package checkertest

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Config configures a Checker. Start from DefaultConfig.
type Config struct {
	// Symbols are the traded symbols with their filters. Orders of other symbols
	// violate OwnOrders.
	Symbols []exchange.Symbol
	// Budget is the budget of every book, in the quote asset. If budgets differ or change
	// during the run, use the largest one.
	Budget decimal.Decimal
	// LogRecorded means that RecordStep and RecordStatus are called. Otherwise the rules that
	// need them are not checked, or only at the end.
	LogRecorded bool
	// OKX means that the nodes trade in OKX's protocol, where stop orders and OCOs lock nothing until they are
	// triggered. The entries of the journal must come from an OKXJournal.
	OKX bool
	// LockingStops means that stop orders and OCOs lock their coins at OKX too.
	LockingStops bool
	// OtherCoins means that the account has coins of the symbols that no book has bought.
	OtherCoins bool
	// ClockUncertainty is the maximum error of the times passed to RecordAssignment. If
	// it is 0, the times are exact and the assignments come in order, so a decreasing
	// epoch is a violation.
	ClockUncertainty time.Duration
	// ParseUserAgent returns the name of the node that sent a request, or false if the
	// request did not come from a node.
	ParseUserAgent func(userAgent string) (node string, ok bool)
}

// DefaultConfig returns a configuration with the default budget of 1000 and exact times.
func DefaultConfig(symbols []exchange.Symbol) Config {
	return Config{Symbols: symbols, Budget: decimal.New(1000, 0), ParseUserAgent: ParseUserAgent}
}

// Validate returns an error that names the first invalid field.
func (c Config) Validate() error {
	switch {
	case len(c.Symbols) == 0:
		return errors.New("config field Symbols is empty")
	case c.Budget.Sign() <= 0:
		return fmt.Errorf("config field Budget %s: want more than 0", c.Budget)
	case c.ClockUncertainty < 0:
		return fmt.Errorf("config field ClockUncertainty %s: want 0 or more", c.ClockUncertainty)
	case c.ParseUserAgent == nil:
		return errors.New("config field ParseUserAgent is nil")
	}
	return nil
}

// ParseUserAgent returns the node's name from the user agent that nodes send:
// hedgehog/VERSION (NODE).
func ParseUserAgent(userAgent string) (node string, ok bool) {
	product, comment, found := strings.Cut(userAgent, " (")
	node, closed := strings.CutSuffix(comment, ")")
	return node, found && closed && node != "" && strings.HasPrefix(product, "hedgehog/")
}
