package strategy

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Task is what a basket with weights asks of one of its books: to buy or sell at the market price until the book's
// totals have reached an amount. So it is carried out once, however often it is read.
type Task struct {
	// It rises with each task of the book.
	Number int64 `json:"number"`
	// Missing if the task only ends the one before it.
	Side exchange.Side `json:"side,omitempty"`
	// Whether a purchase opens a short position in a perpetual.
	Short bool `json:"short,omitempty"`
	// Whether a purchase reopens the position that the task before it has closed, and so keeps its exits.
	Reopens bool `json:"reopens,omitempty"`
	// A purchase spends until the book's cash has fallen to this amount. That cash is all its sales minus all its purchases.
	Cash decimal.Decimal `json:"cash,omitzero" value:"number"`
	// A sale goes on until the book holds this quantity of the base asset. A perpetual's entry opens at most this quantity, if it is set.
	Held decimal.Decimal `json:"held,omitzero" value:"number"`
}

// Progress is the answer of a book to its latest Task. It is in the same step as the task's order.
type Progress struct {
	Task int64 `json:"task"` // its number
	// Done reports whether no order follows, and the totals of the step have all fills.
	Done bool `json:"done,omitempty"`
	// Waits reports whether a task without an order waits only for unknown orders, and Selling is how much these may sell.
	Waits   bool            `json:"waits,omitempty"`
	Selling decimal.Decimal `json:"selling,omitzero"`
}
