package backtest

// The trader lets a run skip the retries of purchases that must be refused again. This file has what the trader cannot know: whether
// the refusals depend on the time, and what the other runs of a wallet do.

// maySkipRetries reports whether a refused retry leaves no trace, and the limits that have refused it do not depend on the time.
// In a basket, a retry is also when the book learns of a new share.
func (c *Config) maySkipRetries() bool {
	if c.latency() > 0 || c.Symbol.Perpetual() || c.Settings.Basket {
		return false
	}
	if c.Limits == nil {
		return true
	}
	own := c.Limits.Assets[c.Symbol.QuoteAsset]
	return own.DailyLoss.IsZero() && own.Drawdown.IsZero() && c.Limits.OrdersPerMinute == 0
}

// stopAtSharedRetry keeps the run from skipping past a retry that another run can help before its time.
func (r *run) stopAtSharedRetry() {
	r.skip.until = r.skip.acts
	if r.peers != nil {
		if at, shared := r.book.SkippedRetry(); shared {
			r.skip.until = min(r.skip.until, at)
		}
	}
}

// checkPeers is called at such a stop. It lets the retry take place if any run's orders have changed since the previous one.
func (r *run) checkPeers() {
	dependsOnTime := len(r.peers.keepers) > 0
	if r.peers.changes != r.peerChanges || dependsOnTime {
		r.peerChanges, r.skip.acts = r.peers.changes, 0
		r.book.OthersChanged()
	}
}

// noteChange tells the other runs that an order or the balance has changed.
func (r *run) noteChange() {
	if r.peers != nil {
		r.peers.changes++
	}
}

// noteLastMoney tells a book without positions how much money is left, if no other run can add to it.
func (r *run) noteLastMoney() {
	alone := r.peers == nil && r.member == nil && r.follower == nil
	if !alone || len(r.book.Positions()) > 0 || !r.book.LacksMoney() || r.config.Symbol.Perpetual() {
		return
	}
	if r.wallet != nil {
		r.book.SetLastMoney(r.wallet.free(r))
	} else {
		r.book.SetLastMoney(r.config.Settings.Budget.Add(r.cash()))
	}
}
