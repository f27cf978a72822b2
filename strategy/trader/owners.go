package trader

// Live is a Book on a node. It adds what follows from a real exchange and a replicated log: delays, outages, reconciliation,
// recovery and handovers.
type Live struct{ *Book }

// Control is a Book as users change it: manual orders, and the sale, release or exits of one position.
type Control struct{ *Book }

// Backtest is a Book in a backtest. It adds shortcuts that are right only if the owner knows all trades and all money.
type Backtest struct{ *Book }
