// Package portfolio makes a basket hold weights: shares of its value that a user or signals have set.
//
// State turns weights into tasks, one market order each. It has no I/O and no clock: the replicated log runs it for
// signals, steps and prices, and a backtest runs the same code. The strategy of Definition carries out the task of its
// book. The basket's start, drift, calendar and exits are signals that it sends itself, so it has one history.
//
// # Use
//
// With applies settings, and Start has them take effect. Then pass on what happens with Receive, Mark, Tick, Step and
// SetStatus. After each of these, call Advance, give each book its Member.Task, and store what TakeChanged returns.
//
// # Stages
//
// A signal sends each member that it concerns through these stages, and has its fate when all are idle again:
//
//	settling  its book ends the task of an earlier signal
//	due       it waits for recent prices
//	selling   its book sells the excess, or
//	wanting   it waits for the sales of the others, and then
//	buying    its book spends a part of the cash that is really there
//
// If a sale is overdue, buyers spend the available cash. If that is too little, they return to wanting until the sale is done.
//
// # Perpetuals
//
// A weight is margin, and negative for a short position. Buying opens a position and selling closes it. Positions are never
// resized: a member with a changed weight closes its position and is then due again. The new position continues the exits of the old
// one (see strategy.Origin), unless the weight was 0 or reversed meanwhile. If a sale is overdue and cash is short, buyers keep waiting.
// An entry is sized before its fill price is known, so slippage and funding can make cash negative.
//
// # Lower weights and budgets
//
// A member keeps a Basis while it works: what it held before, and for which weight and budget. If the product of these two has
// fallen, State.most limits its purchase to that quantity, reduced in proportion to the weight. Signals are judged by
// State.heldWeight, since the weight of a member that is behind says little about its position. But a change that lowers that
// weight or the budget is always limited. If a stop or a timeout interrupts the work, the basis and Member.Reopens remain for the
// next signal. A weight of 0 ends both. A perpetual that holds the position of Member.Entry for its present weight is not behind.
//
// # Parts and own prices
//
// A part is queued until its member is idle, and then sold in the stage reducing. Only an exit, another weight or a stop interrupts that.
// Member.Sold is computed from the fills in PartLeg, so it is also right after a refusal or a restore. New money lowers that share.
//
// A signal's stop and target travel with all tasks of their member, but have their own numbers. So the book takes them once, whether
// it is trading, halted or stopped.
//
// # Links
//
// A chart's alerts can swap, repeat and get lost, and their times have whole seconds. So a signal can be a Link, which names its sender's
// direction before and after the order. No link waits for another:
//
//   - One that keeps its direction is a partial exit or an addition. It opens nothing.
//   - Those with the same time are a set. At each arrival, the member takes the direction that more of them enter than leave.
//   - One that changes the direction begins a new trade, even if that direction is held, unless it is a copy.
//   - A round trip ends where the sender was before, also according to a refused link. If that is unknown, the order of arrival decides.
//
// An exit outdates only signals for the direction that it has closed, whether they are links or not.
//
// # Invariants
//
// Task numbers only rise, and a task's progress is in the same step as its order. A book gets a task with an order only
// after it has reported the previous task done; to end one early, it gets a task without an order. Only a sale that is
// needed in any case can follow while the book waits for an unknown order. The log refuses a
// purchase unless it is for the present task and within the cash set aside, and the exits of a step apply before that
// check. So cash is never negative, except after a withdrawal or an order that was accepted after it was given up.
package portfolio
