package backtest

import "hedgehog/exchange"

// orderLog calls emit for each order, in the order of creation, when the order is done or the run ends.
type orderLog struct {
	emit    func(exchange.Order) error
	placed  int
	lastID  int64  // of the latest order
	expired string // client id of the latest order that has expired
	// waiting has the orders that were not emitted yet. The first one is still open; later ones may be done.
	waiting []exchange.Order
}

func (l *orderLog) record(o *exchange.Order) {
	if o.ID > l.lastID { // a stop order is reported as new again when it is triggered
		l.placed, l.lastID = l.placed+1, o.ID
	}
	if o.Status == exchange.Expired {
		l.expired = o.ClientID
	}
	if l.emit == nil {
		return
	}
	for i := len(l.waiting) - 1; i >= 0; i-- {
		if l.waiting[i].ID == o.ID {
			l.waiting[i] = *o
			return
		}
	}
	l.waiting = append(l.waiting, *o)
}

// flush emits orders up to the first that is still open, or all of them.
func (l *orderLog) flush(all bool) error {
	n := 0
	for n < len(l.waiting) && (all || l.waiting[n].Status.Done()) {
		if err := l.emit(l.waiting[n]); err != nil {
			return err
		}
		n++
	}
	if n > 0 {
		l.waiting = append(l.waiting[:0], l.waiting[n:]...)
	}
	return nil
}
