package binance

// sharing is the number of clients that share the rate limits; see Client.ShareLimits.
type sharing struct{ account, address int }

// ShareLimits implements exchange.Client. Each client uses at most an equal share of the order
// limits of its account and, when half of that is used, of the request weight of its IP address.
//
// When the number of clients falls, the shares grow with the next interval, because what the
// missing clients have used still counts. When it rises, the shares shrink immediately, but
// the clients may already have used more: they can exceed a limit in that interval.
//
// Of other programs, the client knows only the counts in the exchange's responses. The order
// limit of a day is not divided; only the exchange enforces it. A client can always send one
// request per interval, even if that is more than its share.
func (c *core) ShareLimits(account, address int) { c.limits.setSharing(sharing{account, address}) }

// DelaysPurchase implements exchange.Client. A pause of all requests, such as a ban, does not count: its error tells the user the cause.
func (c *core) DelaysPurchase(_ string, ahead, elsewhere int) bool {
	return c.limits.delaysPurchase(ahead + elsewhere)
}

// delaysPurchase reports whether a purchase would wait for an order limit after a number of other orders.
func (l *limiter) delaysPurchase(ahead int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.roll()
	for _, w := range l.windows {
		after := *w
		after.pending += ahead * w.costOf(cost{orders: 1})
		if after.delay(cost{orders: 1, buys: true}, now) > 0 {
			return true
		}
	}
	return false
}

// clients returns the number of clients among which the limit of w is divided.
func (s sharing) clients(w *window) int {
	switch {
	case w.ordersOfADay():
		return 1
	case w.limit.Type == "ORDERS":
		return max(s.account, 1)
	default:
		return max(s.address, 1)
	}
}

// common returns how much of the limit the clients do not divide: half of the request weight. A node that takes over symbols
// needs much at once, while the others need little. Each response tells how much all of them have used.
//
// Such a node is then beyond its share. Its exits and cancellations weigh little, and must not wait for the next minute.
func (w *window) common(c cost) int {
	exits := c.protects || c.orders > 0 && !c.buys
	switch {
	case w.limit.Type != "REQUEST_WEIGHT":
		return 0
	case exits && c.weight <= 1:
		return w.total()
	default:
		return w.limit.Limit / 2
	}
}

// total returns how much of the limit all clients may use. Of a shared weight they leave half a percent: each knows the
// count of its latest response, which lacks the requests that the others have on their way.
func (w *window) total() int {
	if w.limit.Type == "REQUEST_WEIGHT" && w.clients > 1 {
		return w.limit.Limit - w.limit.Limit/200
	}
	return w.limit.Limit
}

// share returns how much of the limit this client may use, if more than the common part is used.
func (w *window) share() int { return max(w.limit.Limit/w.clients, 1) }

// setSharing replaces the number of clients. In the current interval, the higher one applies.
func (l *limiter) setSharing(s sharing) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.roll()
	l.sharing = s
	for _, w := range l.windows {
		w.clients = max(w.clients, s.clients(w))
	}
}
