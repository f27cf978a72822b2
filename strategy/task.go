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
	// Whether a sale is that of a part. held is then what the position keeps.
	Part bool `json:"part,omitempty"`
	// They can change while the task keeps its number.
	Prices TaskPrices `json:"prices,omitzero"`
}

// Same reports whether a book that has one of two tasks learns nothing from the other.
func (t *Task) Same(other *Task) bool {
	return t.Number == other.Number && t.Prices.Number() == other.Prices.Number()
}

// TaskPrices are the stop and the target that signals have sent for a book's position, or for the one that it is about to open.
type TaskPrices struct {
	Stop   TaskPrice `json:"own_stop,omitzero"`
	Target TaskPrice `json:"own_target,omitzero"`
	// Whether they are for a short position.
	Short bool `json:"short,omitempty"`
}

// Number returns the number of the later price, or 0 if there is none.
func (p *TaskPrices) Number() int64 { return max(p.Stop.Number, p.Target.Number) }

// TaskPrice is a price that a position takes once, so that a user can change it afterwards.
type TaskPrice struct {
	// It rises with each signal that has prices.
	Number int64           `json:"number"`
	Price  decimal.Decimal `json:"price" value:"number"`
}

// After returns the price if its number is above taken, and otherwise nil.
func (p TaskPrice) After(taken int64) *decimal.Decimal {
	if p.Number <= taken {
		return nil
	}
	return &p.Price
}

// Progress is the answer of a book to its latest Task. It is in the same step as the task's order.
type Progress struct {
	Task int64 `json:"task"` // its number
	// Done reports whether no order follows, and the totals of the step have all fills.
	Done bool `json:"done,omitempty"`
	// Waits reports whether a task without an order waits only for unknown orders, and Selling is how much these may sell.
	Waits   bool            `json:"waits,omitempty"`
	Selling decimal.Decimal `json:"selling,omitzero"`
	// Prices is the number of the latest TaskPrices that a position has taken.
	Prices int64 `json:"prices,omitempty"`
}
