package trading

import (
	"sync"

	"hedgehog/exchange"
)

// marketPriority is how long limit purchases yield to a market purchase that was delayed. Its book asks again within that time.
const marketPriority = exchange.Second

// orderClaims counts the orders of a node that the exchange's client may not have counted yet. Without it, all books that wait for the
// order limit would find room at the same moment, and commit far more purchases than can be sent. The zero value is ready for use.
type orderClaims struct {
	mu          sync.Mutex
	total       int
	bySymbol    map[string]int
	marketUntil exchange.Micros // until when a market purchase is waiting
}

// orderClaim is one book's part of the orderClaims. A nil claim counts nothing.
type orderClaim struct {
	all    *orderClaims
	symbol string
	delays func(symbol string, ahead, elsewhere int) bool // exchange.Client.DelaysPurchase

	planned int // orders that are not sent yet; only the book's goroutine changes it, under all.mu
	sent    int // purchases without a response; guarded by all.mu
}

// delaysPurchase is trader.LiveConfig.DelaysPurchase. It counts a purchase that need not wait until the next setPlanned.
func (c *orderClaim) delaysPurchase(now exchange.Micros, ahead int, atMarket bool) bool {
	all := c.all
	all.mu.Lock()
	defer all.mu.Unlock()
	if !atMarket && now < all.marketUntil {
		return true
	}
	inSymbol := all.bySymbol[c.symbol]
	ofOtherBooks := inSymbol - c.planned - c.sent
	if c.delays(c.symbol, ahead+ofOtherBooks, all.total-inSymbol) {
		if atMarket {
			all.marketUntil = now + marketPriority
		}
		return true
	}
	c.add(&c.planned, ahead+1-c.planned)
	return false
}

// setPlanned takes the number of the book's orders that are not sent yet.
func (c *orderClaim) setPlanned(n int) {
	if c == nil || n == c.planned {
		return
	}
	c.all.mu.Lock()
	defer c.all.mu.Unlock()
	c.add(&c.planned, n-c.planned)
}

// send counts an order if it is a purchase, until the returned function is called from any goroutine.
func (c *orderClaim) send(o *exchange.OrderRequest) (answered func()) {
	opens := !o.ReduceOnly && (o.Side == exchange.Buy || exchange.IsPerpetual(o.Symbol))
	if c == nil || !opens {
		return func() {}
	}
	change := func(n int) {
		c.all.mu.Lock()
		defer c.all.mu.Unlock()
		c.add(&c.sent, n)
	}
	change(1)
	return func() { change(-1) }
}

// add changes one of the claim's counts. The caller holds all.mu.
func (c *orderClaim) add(count *int, n int) {
	all := c.all
	if all.bySymbol == nil {
		all.bySymbol = make(map[string]int)
	}
	*count += n
	all.total += n
	all.bySymbol[c.symbol] += n
}
