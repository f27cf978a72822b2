package trader_test

import "hedgehog/strategy/trader"

// Book has the methods of all owners.
type Book struct {
	*trader.Book
	trader.Live
	trader.Control
	trader.Backtest
}

func newBook(c trader.Config) *Book {
	b := trader.New(c)
	return &Book{Book: b, Live: trader.Live{Book: b}, Control: trader.Control{Book: b}, Backtest: trader.Backtest{Book: b}}
}
