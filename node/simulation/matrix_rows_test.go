package simulation_test

import "time"

// protection is a row of the matrix: what the user sets up, what happens then, and when the oracle expects it to act.
// Every row has its own symbol, whose price starts at 100, and buys 5 coins of it.
type protection struct {
	name  string
	alone bool   // it affects the whole cluster, so it cannot share a run
	quote string // the quote asset; USDT by default

	direction direction // of a perpetual; empty for spot

	script      string     // buys the coins; holdScript by default
	replacement string     // the script's next version; the same rules by default
	exits       string     // the last line of all its versions
	weighted    bool       // a portfolio buys the coins instead
	grid        fields     // the parameters of a grid that buys them instead
	deal        fields     // the parameters of dca, which buys them instead
	scaling     *gridTerms // of a grid on a perpetual, which buys them instead
	settings    fields     // of the book
	limits      fields     // of the cluster
	assetLimits fields     // of the quote asset

	prepare func(*cell)       // after the purchase
	later   func(*cell)       // after the backup, before the faults
	prices  pricePath         // during the faults
	command func(*cell) error // at the trigger; the user repeats it until it succeeds

	// due reports whether the protection has to act. For a limit, the default is that it forbids the user's order.
	due       func(*facts) bool
	keeps     func(*facts) float64 // returns the coins that must stay; nil: all are sold
	rests     bool                 // it is an order at the exchange, so it needs no node
	ends      bool                 // it ends the strategy, which must cancel its buy orders and place no more
	reopens   bool                 // the strategy opens its next position at once
	announced string               // a regular expression for an alert that must follow when it has acted

	// A row with forbids is a limit: from the trigger on, the user keeps trying to buy. All other rows must sell.
	forbids   func(*facts, buyOrder) bool
	refusal   string // a regular expression for the answer that the user gets
	elsewhere bool   // the user buys a second symbol, whose price stays at 100
	cancels   bool   // a buy order is open before the faults, and must be cancelled
	lags      bool   // it depends on prices, so orders may pass until the deadline

	probeAfter time.Duration // from the trigger to the user's first order
}

// pricePath has a symbol's prices during the faults. 0 keeps the price.
type pricePath struct {
	atClose, afterClose float64 // around the next close of a candle
	trigger             float64
	forbidden           float64 // once a limit has refused an order
}

// fields is a JSON object.
type fields = map[string]any

const (
	scriptHeader = "timeframe = \"1m\"\nwarmup = 2\n"
	entryScript  = "entry = close == 100\nsize = 0.5\n"
	holdScript   = entryScript + "exit = False\n"
	exitScript   = entryScript + "exit = close < 98\n"
	lotsScript   = `
def decide(m):
    if m.close[-1] < 98:
        return [sell(lot = n) for n in m.lots]
    return [buy(quantity = q, lot = n) for n, q in enumerate([1, 2, 2])]
`
	swingScript = `
def decide(m):
    if not m.held:
        return buy(quantity = 5)
    if m.held > 4.9:
        return sell(quantity = 4.5, price = 109, leg = 1)
    return buy(quantity = 3, price = 110.01, leg = 1)
`
	failingScript = `
def decide(m):
    return sell(stop = m.memory["missing"]) if m.held else None
`
)

var (
	// wideStop is a stop-loss that no row reaches. Its order holds the coins, so other exits have to cancel it.
	wideStop = fields{"stop_loss": "0.08"}
	// peak ends more than 5 % below its high, but less than that below the next price: a forgotten high sells nothing.
	peak = pricePath{atClose: 110, afterClose: 106, trigger: 103}
	drop = pricePath{trigger: 94}
)

func belowStop(f *facts) bool   { return f.price <= 0.95*f.average }
func closedBelow(f *facts) bool { return f.close < 98 }
func commanded(f *facts) bool   { return f.commanded }
func tightenStop(c *cell)       { c.change(fields{"stop_loss": "0.05"}) }

var protections = []protection{
	{name: "stop-loss", settings: wideStop, later: tightenStop, prices: drop, due: belowStop, rests: true},
	{name: "stop-loss with a far target", settings: fields{"stop_loss": "0.05", "take_profit": "1.2"}, prices: drop, due: belowStop, rests: true},
	{name: "trailing stop", settings: fields{"trailing_stop": "0.05", "stop_loss": "0.08"}, prices: peak,
		due: func(f *facts) bool { return f.price <= 0.95*f.high }},
	{name: "trailing stop alone", settings: fields{"trailing_stop": "0.05"}, prices: drop, due: belowStop, rests: true},
	{name: "take-profit", settings: fields{"take_profit": "0.05"}, prices: pricePath{trigger: 106}, rests: true,
		due: func(f *facts) bool { return f.price >= 1.05*f.average }},
	{name: "take-profit table", settings: fields{"take_profit_table": "0s=20%,45s=5%", "stop_loss": "0.08"}, prices: pricePath{trigger: 106},
		due: func(f *facts) bool { return f.now-f.opened >= 45*time.Second-clockError && f.price >= 1.05*f.average }},
	{name: "resting table step", exits: `exits(take_profit = {"0s": 0.2, "1s": 0.05}, stop_loss = 0.08)`, prices: pricePath{trigger: 106}, rests: true,
		due: func(f *facts) bool { return f.price >= 1.05*f.average }},
	{name: "trailing from a profit", exits: "exits(trailing_stop = 0.05, trailing_from = 0.08, stop_loss = 0.08)", prices: peak,
		prepare: func(c *cell) { c.move(94) }, // a stop that trails from the start would sell here
		due:     func(f *facts) bool { return f.high >= 1.08*f.average && f.price <= 0.95*f.high }},
	{name: "max age", settings: fields{"max_age": "45s", "stop_loss": "0.08"},
		due: func(f *facts) bool { return f.now-f.opened >= 45*time.Second-clockError }},
	{name: "script stop", script: holdScript + "stop = close * 0.95\n", replacement: holdScript, prices: drop, due: belowStop, rests: true},
	{name: "script trail", script: holdScript + "trail = close * 0.95\n", prices: peak,
		due: func(f *facts) bool { return f.price <= 0.95*f.highestClose }},
	{name: "script exit", script: exitScript, settings: wideStop, prices: pricePath{atClose: 97}, due: closedBelow},
	{name: "script exit of several lots", script: lotsScript, replacement: exitScript, settings: wideStop, prices: pricePath{atClose: 97}, due: closedBelow},
	{name: "partial sale and purchase", script: swingScript, settings: fields{"stop_loss": "0.05"}, prices: pricePath{trigger: 101}, due: belowStop, rests: true,
		later: func(c *cell) { c.move(110); c.awaitHolding(3.5) }},
	{name: "portfolio stop", weighted: true, later: tightenStop, prices: drop, due: belowStop, rests: true},
	{name: "flat signal", weighted: true, settings: wideStop, command: (*cell).signalFlat, due: commanded},

	{name: "budget", quote: "USDC", assetLimits: fields{"budget": "510"}, elsewhere: true, refusal: "budget: ",
		forbids: func(f *facts, o buyOrder) bool { return f.committed()+o.value > 510 }},
	{name: "symbol budget", quote: "TUSD", assetLimits: fields{"symbol_budget": "510"}, refusal: "symbol budget: ",
		forbids: func(f *facts, o buyOrder) bool { return f.committed()+o.value > 510 }},
	{name: "daily loss", quote: "EUR", assetLimits: fields{"daily_loss": "25"}, prices: drop,
		elsewhere: true, cancels: true, lags: true, refusal: "daily loss: ", announced: "limit EUR.*was reached",
		forbids: func(f *facts, _ buyOrder) bool { return f.profit() <= -25 }},
	{name: "drawdown", quote: "TRY", assetLimits: fields{"drawdown": "25"}, prepare: func(c *cell) { c.buyMore(110) }, prices: pricePath{trigger: 103},
		elsewhere: true, cancels: true, lags: true, refusal: "drawdown: ", announced: "limit TRY.*was reached",
		forbids: func(f *facts, _ buyOrder) bool { return f.highestProfit-f.profit() >= 25 }},
	{name: "reserve", quote: "FDUSD", assetLimits: fields{"reserve": "99490"}, refusal: "reserve: ",
		forbids: func(f *facts, o buyOrder) bool { return initialBalance-f.committed()-o.value < 99490 }},
	{name: "distance", limits: fields{"distance": "0.05"}, prices: pricePath{trigger: 106}, lags: true, refusal: "distance: ",
		forbids: func(f *facts, o buyOrder) bool { return o.price < 0.95*f.price }},

	{name: "stop price", settings: fields{"stop_price": "92"}, later: func(c *cell) { c.change(fields{"stop_price": "95"}) }, prices: drop,
		due: func(f *facts) bool { return f.price <= 95 }, rests: true, ends: true},
	// Each grid buys two levels at once, and bids for two that the price does not reach.
	{name: "grid stop price", grid: fields{"lower": "91", "upper": "111", "levels": "4", "buy_above": "true"},
		settings: fields{"stop_price": "97", "pause": "0s"}, prices: pricePath{trigger: 96.5},
		due: func(f *facts) bool { return f.price <= 97 }, rests: true, ends: true},
	{name: "grid take-profit price",
		grid:     fields{"lower": "83", "upper": "121", "levels": "4", "buy_above": "true", "spacing": "geometric", "trail_up": "true"},
		settings: fields{"stop_price": "92", "take_profit_price": "105", "pause": "0s"}, prices: pricePath{trigger: 106},
		due: func(f *facts) bool { return f.price >= 105 }, ends: true},

	{name: "positions", alone: true, limits: fields{"positions": 1}, elsewhere: true, refusal: "positions: ",
		forbids: func(f *facts, _ buyOrder) bool { return f.holds() }},
	{name: "orders per minute", alone: true, limits: fields{"orders_per_minute": 1}, refusal: "orders a minute: ",
		due:     func(f *facts) bool { return f.inThisMinute(f.attempts)+f.inThisMinute(f.accepted) > 1 },
		forbids: func(f *facts, _ buyOrder) bool { return f.inThisMinute(f.accepted) >= 1 }},
	{name: "price age", alone: true, limits: fields{"price_age": "8s"}, prepare: func(c *cell) { c.buyMore(100) },
		command: (*cell).endTrades, lags: true, refusal: "price age: ",
		forbids: func(f *facts, _ buyOrder) bool { return f.now-f.traded > 8*time.Second }},

	{name: "halt", alone: true, command: func(c *cell) error { return c.halt("halt") }, due: commanded,
		cancels: true, refusal: "halted", announced: "^critical: halted",
		forbids: func(f *facts, _ buyOrder) bool { return f.confirmed }},
	{name: "halt --sell", alone: true, settings: wideStop, command: func(c *cell) error { return c.halt("sell") }, due: commanded},
}
