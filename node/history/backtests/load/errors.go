package load

import (
	"errors"
	"fmt"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
)

// InvalidError is returned for settings, scripts and options that are invalid.
type InvalidError struct{ Err error }

func (e *InvalidError) Error() string { return e.Err.Error() }
func (e *InvalidError) Unwrap() error { return e.Err }

// BookError is returned if a symbol lacks the book of the request, or if it has several and the request names none.
type BookError struct {
	Symbol string
	Book   string              // of the request
	Books  []strategy.Settings // of the symbol
}

func (e *BookError) Error() string {
	if e.Book == "" {
		return e.Symbol + " has several strategies"
	}
	return e.Symbol + " has no such strategy"
}

// ErrNotCandles is the reason of a FileError if the request asks for candles and the file has trades.
var ErrNotCandles = errors.New("it has trades")

// FileError is returned if the files do not fit the request.
type FileError struct {
	Path string // empty if a file is missing
	Err  error
}

func (e *FileError) Error() string {
	if e.Path == "" {
		return e.Err.Error()
	}
	return e.Path + ": " + e.Err.Error()
}

func (e *FileError) Unwrap() error { return e.Err }

// ErrNoPair is the reason of a RulesError for a name that has neither a known quote asset nor prices.
var ErrNoPair = errors.New("its name ends with no known quote asset, and it has no prices")

// RulesError is returned if there are no rules for a symbol: the request's lack it, or if it has none, they cannot be
// found or guessed.
type RulesError struct {
	Symbol string
	Err    error
}

func (e *RulesError) Error() string {
	return fmt.Sprintf("the rules of %s are not known: %v", e.Symbol, e.Err)
}

func (e *RulesError) Unwrap() error { return e.Err }

// NoTradesError is returned if a symbol has no trades in the period. It wraps backtest.ErrNoTrades.
type NoTradesError struct {
	Symbol  string
	Candles bool // stored candles are missing
	// First and Last are the times of the trades or candles that there are, regardless of the period. They are 0 if there are none,
	// and for Options.Candles.
	First, Last exchange.Micros
}

func (e *NoTradesError) Error() string {
	if e.Candles {
		return fmt.Sprintf("there are no candles of %s in this period", e.Symbol)
	}
	return fmt.Sprintf("%v of %s in this period", backtest.ErrNoTrades, e.Symbol)
}

func (e *NoTradesError) Unwrap() error { return backtest.ErrNoTrades }

// NoMembersError is returned if a basket has nothing to trade.
type NoMembersError struct {
	Quote      string
	Candidates int
}

func (e *NoMembersError) Error() string {
	return fmt.Sprintf("of %s in %s with daily candles, none was chosen and has candles in the period", human.Count(e.Candidates, "symbol"), e.Quote)
}
