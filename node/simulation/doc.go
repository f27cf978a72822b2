// Package simulation tests whole clusters in one process, on a simulated clock and a
// simulated network, while it injects faults. It contains only tests.
//
// A seed determines the number of nodes, the delays of messages, the faults and what the users
// do. So a failure can usually be repeated. The seed does not determine the order of goroutines
// that run at the same instant, and on a machine under load some runs with -busy differ.
//
// # Investigating a failed seed
//
// A failure prints the violated rules and the command that repeats the seed:
//
//	violation: seed 14: one-trader: at 10.850922: SOLUSDT order 229 hh-7ji8htqdnwot-0-B1
//	    BUY 0.332 at 150.36 NEW was accepted from "n3", owners are … "n2" from 00:00:10.684011 …
//	    replay: go test ./node/simulation -run TestSeeds -v -busy=true -seed 14 -logs
//
// Run the command in the root of the repository, and save its output to a file. Keep the
// values of all flags: the same seed gives another run without them. The output is the timeline of
// the run, followed by the violations. Each line starts with the time in seconds, from the
// start of the run. These are the lines that explain the failure above, a deliberate bug in
// the renewal of leases:
//
//	 9.376947  n3 is disconnected from the other nodes, outgoing, for 2.759780874s
//	10.684012  SOLUSDT assigned to "n2", epoch 4
//	10.776694  exchange: order SOLUSDT hh-7ji8htqdnwot-0-B1 BUY 0.332 at 150.48 NEW, from hedgehog/dev (n2)
//	10.850922  exchange: order SOLUSDT hh-7ji8htqdnwot-0-B1 BUY 0.332 at 150.36 NEW, from hedgehog/dev (n3)
//
// To find them:
//
//  1. Look up the violated rule in package checkertest (node/checkertest/rule.go), or in
//     protection_test.go, evidence_test.go, line_rules_test.go and recorder_test.go. Here it is one-trader:
//     only the owner of a symbol may send orders.
//  2. Go to the time of the first violation, and search backwards for the symbol and the
//     client order id.
//  3. Look for the faults before it, such as nodes that are killed, paused or disconnected.
//
// The timeline contains the exchange's journal ("exchange:"), committed changes of a
// symbol's owner ("assigned to"), elections ("raft:"), the members that each node sees
// ("gossip:"), the calls of users ("client", "administrator", "operator"), and with -logs
// the log messages of the nodes ("log:"). Add -messages to see every message on the network.
//
// # What is simulated
//
// The nodes run their production code, including the database, the exchange client and the
// HTTP API. They trade on the simulated exchange (exchange/sim) over Binance's REST and websocket
// protocol, or OKX's with -protocol okx. Time, the network, Raft, gossip, and failures of disks are simulated. Scripts
// run without a process of their own. TLS, the libraries for Raft and gossip, and the operating system are not covered; the fault
// tests with real processes in cmd/hedgehog/e2e cover them.
//
// In every kind of run, the rule next-attempt (due_test.go) looks at each book after each of its events.
//
// In half of the seeds, the account has other coins of each symbol, which no book may sell.
//
// A run counts each rule's checks and exemptions. From 40 seeds on, it fails if a rule never applied; from 100 on, also if stop
// orders were in place less than 99 % of the time.
//
// Every third seed has a basket with more members than places, which a user stops and changes; with -baskets, every
// seed has one.
//
// With -aimed, a run has no users, and repeats one of the faults in aimed_faults_test.go. These hold back single kinds of
// requests, such as renewals or orders, until the moment at which they do the most harm. The exchange accepts some orders late.
//
// # The line to the exchange
//
// Each seed draws a round trip of 2, 80, 150, 250 or 350 ms for requests and streams; -distance fixes it, also for the matrix. That is no
// fault, so every rule applies. Beyond 2 ms, the nodes have the profile lan. A new connection takes two round trips. The seed also chooses
// the bandwidth, and whether requests share one connection. The first line of the timeline has these values.
//
// The faults of the line are in line_test.go: stalls of 1 to 4 seconds after which everything arrives, slow periods, and connections that
// vanish. Stalls and slow periods can begin with an order, a cancellation, a query or a reading of the clock. They have two rules:
//
//   - refusal-counts: an order whose refusal has reached its node is not unknown. It holds in all runs.
//   - catches-up: five seconds after a stall or a slow period, the sales and stop orders that are due have been sent. The matrix and the
//     random owner check it, unless there is another fault.
//
// A rule that counts from an event at the exchange may add the time that the news takes, exchangeLine.most, and nothing else.
//
// # The protection matrix
//
// TestMatrix tests each protection in matrix_rows_test.go under each fault in matrix_columns_test.go, and TestSeeds with -pairs
// under two of them. To add a protection or a fault, add an entry there. This prints the timeline of one cell:
//
//	go test ./node/simulation -run 'TestMatrix$' -v -logs -row 'trailing stop' -fault 'owner killed'
//
// The user buys and sets up the protection ("user:"), the fault begins ("fault:"), and prices move ("market:") until the
// protection is due ("oracle:"). Rows share a run, each with its own symbol, unless they affect the whole cluster. The rules are in
// matrix_oracle_test.go:
//
//   - triggered: the protection became due during the fault, while the coins were held. A limit has refused an order by name,
//     unless the fault stops all orders.
//   - acts: within 30 seconds the coins are sold, or forbidden buy orders are cancelled and refused.
//   - shown: a sale may take a minute longer only if a lost order could sell other coins. The position must then be shown as
//     unprotected, with the end of the wait, and the user warned within 30 seconds.
//   - alerts: if the fault has an excuse, an alert within 60 seconds is enough. A halt and a loss limit are announced.
//   - rests: an exit that can be an order at the exchange is one, and a sale that fails does not take it away.
//   - no-false-alarm: under a harmless fault, no critical alert names the symbol.
//
// # The random owner
//
// With -owner, a seed is a history of commands, price moves and faults ("owner:" in the timeline). A failure prints the actions that
// it needs, and a command with -keep that repeats only these. Every fifth history has three nodes, faults and restores. After a
// sale at the exchange, the rules about single positions end for that symbol. Each history also has three ordinary events
// (owner_events_test.go): a partial fill, a rate limit, new filters, a shutdown, or the owner's trade of other coins. Two of three
// histories have a stall, or a slow period of up to five minutes.
//
// In three of four histories, the owner edits orders at the exchange, sometimes while no node runs (owner_edits_test.go). By the rule
// edits-end, such an order ends within a minute, or a warning names it. The patient owner edits none.
//
// To add a command, add an actionKind to owner_actions_test.go. Its function sends the command, and tells the judge what the owner
// means: usually a change of the book's intent (owner_intent_test.go). While a command is on its way or has no answer, several
// intents may be in force. The judge builds its own positions from the journal (owner_lot_test.go), and applies the rules in
// owner_rules_test.go and owner_orders_test.go. A new command should need no new rule. Beside these, no-busy-loop watches how fast a
// book writes to the log. In all kinds of runs, it also fails if a book reaches the default brake.
//
// The budget of bought-as-asked is what losses have left (owner_budget_test.go). By the rule loses-at-most-its-budget, no strategy or
// basket loses more than its budget and its added funds.
//
// An alert excuses only the kind of difference that it reports, in the book that it names; owner_excuses_test.go lists these alerts.
//
// With -control, a history has the protocol of -protocol, and five more actions from owner_control_test.go: parts and their repetitions,
// own prices, and signals with either. It combines with -patient and -moving. The same rules apply, with what each position may and must
// sell (owner_parts_test.go) and the prices that it may have (owner_prices_test.go). A run counts the histories that have carried them out.
//
// With -deals, the first strategy is dca with a trail, a base order, an RSI or many safety orders (owner_deals_test.go). The judge
// computes the trail from the owner's parameters and the journal, as it does a script's.
//
// During any deal of dca, the owner changes parameters and the budget, adds and withdraws funds, and finishes, also before or after a
// stop or a halt. The patient owner only changes and finishes. The judge keeps each deal's plan (owner_plans_test.go):
//
//   - plan-holds: a deal's orders have the prices and amounts of the parameters at its first purchase, or are funds that were added to it.
//   - orders-stay: its buy orders return as long as it may buy, which includes finishing.
//   - bought-as-asked: it keeps to its first budget and the added funds, and buys nothing after a stop, even if it then finishes.
//
// With -grids, the first strategy is a grid with buy_above, spacing and trail_up, or else dca or naive. It gets a stop price and a
// take-profit price, and the market passes one, often while no node runs (owner_grids_test.go). The rule end-holds says which orders
// may still buy then.
//
// With -own, the first strategy is a manual holding, dca, a grid or a portfolio on spot, and begins with the owner's coins
// (owner_coins_test.go). It combines with -deals, -grids, -control and -patient. The coins become a lot with the stated cost, so the
// usual rules apply. The rules given-as-asked and earlier-loss-is-free are in owner_gifts_test.go.
//
// # Forecasts
//
// The judge compares the effects in the owner's answers with the journal. A comparison begins with a command while the books are at
// rest, and ends when nothing has happened for 15 seconds. Under a budget limit it also awaits the retry of a refused purchase. The rules
// are in owner_forecast_test.go and owner_patient_test.go:
//
//   - forecast-holds: each listed book has traded its quantities within 1 %, and has its coins, stop, target and numbers of limit
//     orders. Any other book has the same orders as before. Afterwards, nothing happens without a new cause.
//   - concerns-complete: a sale, a looser stop order, a larger perpetual and coins that lose their stream or node have their concern.
//     A book that starts again without its concern breaks bought-as-asked.
//   - dry-run-is-dry: a dry run adds nothing to the journal, and only routine entries to the log. Its answer is that of the change.
//
// A command that follows at once joins the comparison. What it changes must happen; what it leaves alone may be as before or as
// after the earlier command. A price move, a candle, a maximum age, a fault, a refused order, or a further command that has no
// forecast or precedes the first one's orders exempts the whole comparison. A run counts each kind, and prints the share of the commands
// that were compared. A note exempts only the strategy that it names, unless there is a risk limit.
//
// The usual owner seldom waits that long. With -patient, a history has no faults but restarts, and the owner waits for rest before
// a command, and for its comparison after it. Half of the commands follow their dry run. A third are followed by another while their
// orders are in flight. From 40 seeds on, 80 % of the commands must have been compared. Add a new command to patientKinds too.
//
// # Faults that last
//
// The faults of a usual run end within seconds, so no rule about time can fail because of them.
// With -lasting, all books have a stop-loss, and a run has these phases:
//
//  1. Two seconds of the usual faults, without users.
//  2. The faults that stay ("lasting fault:" in the timeline): none, one, or two of those in
//     lasting_faults_test.go. Thirteen consecutive seeds have each of them.
//  3. A dip of the prices, which fills buy orders, and some seconds later a crash of 40 %.
//
// The rules in evidence_test.go compare the exchange's journal with /overview and /positions:
//
//   - sold-or-told: 30 seconds after the crash, the coins beyond their stop are sold, or every
//     node has a critical problem that names their symbol. No fault is an excuse.
//   - sold: they are sold if the faults allow that, such as a silent stream.
//   - shown-unprotected: 30 seconds after the exchange has become unreadable, all positions are
//     unprotected. This replaces the two rules above.
//   - no-buy-orders: 30 seconds after a limit was lowered, the older buy orders fit in it, and 30
//     seconds after a stop-loss, its book has none. After a restore, the time counts from the end
//     of the minute in which books send nothing.
//   - no-false-alarm: while orders and fills arrive in time and sales succeed, there is no problem
//     with positions. This also holds in usual runs once the faults have ended.
//
// A restore uses a real backup, but the new cluster has one node, and the rules of package
// checkertest end with the former cluster's log.
//
// # A crash during a failover
//
// With -crash 100, odd seeds have 100 deals with 30 safety orders each, and even ones 30 grids of 100 levels. The exchange has its real
// rate limits. Once all orders rest, an owner is killed, and all prices fall through all orders and stops. Pairs of seeds take turns:
// three nodes that share the symbols, a single node that returns after five seconds, and three nodes of which one has all symbols.
//
// The rules of package checkertest apply, with sales-begin, sales-end and no-limit-exceeded in its crash.go. So does sold-or-told,
// 30 seconds after the takeover. Each seed prints how long its orders and its sales have taken.
//
// # Signals
//
// With -signals, all books belong to a basket with weights, and no market data is stored. Two senders give it signals during
// the faults: new ones, repetitions at other nodes, and ones that they have held back. Afterwards, stop-losses get time to
// sell, an old signal arrives, and at the end all are sent again. The rules in signal_rules_test.go compare the exchange's
// journal with the commands in the log:
//
//   - executed-once: a signal leads to one trade in a symbol, and its repetition to none.
//   - signal-ends: every signal that was answered is stored, and gets a fate that stays.
//   - within-cash: no purchase spends more than the budget and the sales before it.
//   - stays-out: after an exit, only a later signal buys the symbol again.
//   - reaches-weights, traded-adds-up: a signal that is done has reached its weights, and the quantities of all add up to the fills.
//
// The rules leave out an order that the exchange accepts over a minute after its deadline, as those for budgets do.
//
// # Charts
//
// With -chart, a portfolio follows the webhooks of two charts, on spot or with -protocol binance-futures. Each chart has its own
// position, and up to three orders in a second: entries, additions, partial exits, exits and reversals. Its alerts swap within that
// second, repeat, get lost, or come again with the next second's time. Prices move between them, and trigger stops. Odd seeds have three
// nodes, and the owner of the symbols changes or is killed. The rules in chart_rules_test.go compare the journal with the chart's orders:
//
//   - follows-chart: the account has the chart's direction, where short means flat on spot. After a stop, it stays flat until the
//     chart changes its direction. An entry in the direction that a stop has just closed may be left out. If an exit is lost,
//     a partial exit or an addition in another direction closes the position.
//   - opens-on-turns: only a change of direction opens a position. A partial exit, an addition or a copy does not.
//   - stop-of-trade: a position has the own_stop of its trade, or else the stop-loss from the price at which that trade began.
//   - no-order-alarm: no alert doubts the order of signals, or says that one was refused or has expired.
//
// If lost alerts leave the chart's direction unknown, the account must be flat or have a direction that an alert of that second enters.
//
// The seed also chooses a purse: ample money, an account or a risk limit as large as the budget, both, a withdrawal after the start, or
// a symbol whose smallest order takes nearly all of its share. Only an entry for which the journal shows less money than that order
// needs may be missing. By the rule names-minimum, a warning then says so.
//
// In every fifth seed, the messages lack prev_market_position. The account must then have a direction of the last second. By the rule
// names-field, an alert names that field if one second has had several. Half of these seeds are indicators, which send actions, and
// reverse in the second of a stop.
//
// In two of five seeds, the charts begin long. Nothing tells a new portfolio that, so links arrive complete and in order until a second
// has changed the chart's direction.
//
// Every third seed has a second run, in which the charts begin and end the deals of a basket with --on-signal. Their alerts swap, repeat,
// come seconds late, or come again with the next second's time. The rules are in chart_deals_test.go:
//
//   - one-deal-per-entry: the journal has no more deals than the chart has entries.
//   - exit-sells: the account is flat unless the chart has the direction of the deals.
//   - entry-buys: a round's only entry begins a deal, if it is the last change of direction and the only one of its second.
//
// # Perpetuals
//
// With -protocol paper-okx, the nodes trade on the simulated exchange's market data. There is no journal, so the oracles check
// the cluster's orders against the market's trades. TestMatrix then has the long and short rows in matrix_perpetuals_test.go.
// Three faults do not apply, since no order leaves the node: the price band, refused sales and the order stream.
//
// In TestSeeds, a script and three portfolios keep reversing positions around a funding time, while prices gap and owners fail.
// Rates can be late or missing. In every eighth seed, all nodes are down for two hours. The rules are in perpetuals_oracle_test.go:
//
//   - reduce-only: a position has one entry, and one exit of the same quantity.
//   - market-price, stop-fills: a market order gets a price of the last four seconds, and a stop the first trade that reaches it.
//   - funded-once: a position's funding is the sum of the payments that were due while it was open.
//   - liquidated-once: the first trade beyond the liquidation price takes exactly the margin, unless the exit had an earlier price.
//   - profit, wallet: every node shows the computed amounts.
//
// From 40 seeds on, both kinds of bills must have occurred before, during and after a failover.
//
// # Futures
//
// With -protocol binance-futures or okx-futures, the same runs, the matrix and the random owner use an account there. The matrix has all
// columns, and two more: the user adds contracts, and exits are refused beside a stop. The seeds add late and hidden orders, and the
// user's own trades. Seeds and histories also draw the faults in futures_faults_test.go: a mark price apart from the last price, stops
// that do not trigger, late and unreadable bills, funding on the hour, forced closings, delistings, -4131 and ignored settings.
//
// The rules in futures_oracle_test.go and futures_stops_test.go compute positions and the wallet from the journal:
//
//   - stop-first: when an entry is accepted, its stop is open, unless the exchange has ended that before the node could know,
//     or accepts the entry over a minute late. At OKX, each entry carries its stop, and seeds let that fail or appear late.
//   - own-contracts: no order closes the user's contracts, except in a race that is alerted. If the user opens some while an entry is
//     awaited, futures_yield_test.go decides for both rules: the stop yields, and is back once those are gone or the entry is filled.
//   - enters-flat, exit-reduces: an entry finds no position and no other order, and an exit only reduces.
//   - enters-listed: a node that has read the announcement of a delisting sends no entry.
//
// Seeds and histories have further ones:
//
//   - stop-ends: a stop ends within 30 seconds of its position or its failed entry. An entry of which the exchange has no record ends
//     70 seconds after its stop was accepted. Outages restart these times.
//   - passed-exits: a last or mark price that stays beyond the stop for 15 seconds closes the position, unless an order has just failed.
//   - asked-leverage: each entry has the leverage that the user has asked for.
//   - profit: at the end, all positions are closed, and the profit is what the wallet has gained, unless the user has traded too.
//
// Each history has four more actions (owner_futures_test.go), such as a lower weight, budget or leverage after a large gain or loss.
// By the rule less-is-less, the position then never grows, and its stop never loosens. An exit message with a further field means
// the weight 0 unless it is refused, so bought-as-asked fails if it opens a position.
//
// TestBurstsEndLikeSlowSignals compares signals that are less than a second apart with the same ones sent slowly; -bursts runs more seeds.
// Some exits in them have an ignored field. An entry with one must be refused.
//
// # Ladders
//
// With -deals and a futures account, dca and dca-short trade. A seed draws their safety orders, trails, base orders, RSIs and leverages.
// Prices follow trends, and gap beyond safety orders, stops and liquidation prices. After the faults, each price passes its stop. Every
// third seed has a wallet for little more than one of its four budgets, and every sixth such a budget limit. In a third of the seeds,
// a resting sale makes the exchange refuse the triggered stop and other exits; in others, the exchange ends or refuses that sale.
//
// With -owner, the first strategy is one of the two. TestMatrix has the rows and the further columns in matrix_ladders_test.go.
//
// The rules for futures apply, but an addition has adds-to-own instead of enters-flat. The further ones are in ladder_rules_test.go:
//
//   - adds-once, adds-at-level, adds-to-own: each leg adds once, after its price, and only to exactly the cluster's contracts.
//   - within-budget, asked-direction: the margin is at most the budget, and each entry has the strategy's direction.
//   - entries-never-rest: each entry is a market order, so none can open a position while no node runs.
//   - all-covered, stop-stays: every contract has a stop, and a node cancels one only if others cover the position. The exceptions are
//     an exchange that refuses all exits beside a stop, and the seconds after the user has closed contracts.
//   - stop-closes: a price that stays beyond the stop for 15 seconds closes the position, even if the stop has failed.
//   - fees: the positions' fees are those of the journal.
//
// From 40 seeds on, additions in both directions, resting sales and stops must have filled.
//
// # Grids on perpetuals
//
// With -grids and a futures account, grid-long and grid-short trade. A seed draws their ranges, levels, budgets, leverages and ending
// prices. During the faults, prices swing through the ranges, and gap beyond several lines, the ends and liquidation prices. Afterwards
// they move without faults, and then pass an end. In every eighth seed, a position begins the faults with nearly all of its 50 entries.
//
// With -owner, the user also changes budgets, ranges, leverages and stop prices, and stops, finishes and starts grids, during the faults
// and after them (grid_owner_test.go). Such a history does not shrink. TestMatrix has the rows in matrix_grids_test.go.
//
// The rules for ladders apply, except adds-at-level. The further ones are in grid_rules_test.go and grids_test.go:
//
//   - within-range, lots-once: an entry leaves no more lots than there are levels, or lines that a recent trade has passed.
//   - adds-while-on: a grid adds nothing after a stop, a finish or its stop price, until it is started.
//   - sells-at-line, stop-at-price: a resting sale has the price of a line, and no stop is looser than the stop price.
//   - follows-price: once the faults have ended, a position has the size that its price asks for. It may be smaller only with tight
//     money, or in the hour after OKX has refused its stop.
//   - ends-at-price: the stop price and the take-profit price close the position for good. Otherwise, only the user ends a grid.
//
// From 40 seeds on, grids must have added several lots at once, sold parts in both ways, and reached both ends. They must also have
// closed a position after 50 entries, or with -owner have got each command during a position.
//
// # Mutants
//
// A mutant is a deliberate bug that shows that a rule can fail. The lists are in mutants_list_test.go and the files whose names end
// in _mutants_test.go. Add a mutant for a new rule, and make it blunt enough for a seed up to 100. A single fix gets an ordinary
// test instead.
//
// testdata/mutants.tsv has the kind of run, the seed and the broken rule of each mutant outside the matrix. TestEveryMutantIsFound
// tries that run first. If it does not break the rule any more, the test searches the seeds up to 100 for one that does. With
// -update, it records what it has found:
//
//	go test ./node/simulation -run TestEveryMutantIsFound -v -mutants lease -update
//
// To let a mutant break another rule, delete its line first. Check that the former rule keeps a mutant.
//
// # Changing the simulation
//
// Time comes from testing/synctest, with a separate clock for each machine. Goroutines that
// are ready at the same instant run in any order, which must not change the result. So take
// random numbers from world.randomInt and world.randomDuration: they depend only on the
// seed, the virtual time, and a text that says what the number is for. To change such a text
// changes the runs of all seeds. Where the order does matter, as with the outcomes of a trader's
// calls, world.turns fixes it. While nodes run, call its awaitIdle instead of synctest.Wait.
//
// The main types are world (the whole run), machine and incarnation (a computer, and each
// run of the node on it), faultInjector, recorder (passes events to the checker), inspector
// (watches stop-losses and buy orders), lastingRun (the end of a run with -lasting), ledger (the
// positions according to the journal), venue (the exchange), and raftGroup and gossipNet (the
// models of Raft and gossip).
package simulation
