package freqtrade

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/freqtrade/symbolic"
)

// roiStep is a row of minimal_roi.
type roiStep struct {
	minutes int
	profit  *formula.Expr
}

func (t *translation) readROI() (steps []roiStep) {
	const name, mostSteps, mostMinutes = "minimal_roi", 32, 3650 * 24 * 60
	v := t.strategy.Get(name)
	if v == nil {
		t.note(name, "The strategy sets no minimal_roi, so the script has no take-profit.", "")
		return nil
	}
	table, isTable := v.(*symbolic.Dict)
	keys, known := t.Items(v)
	if !isTable || !known || len(keys) > mostSteps {
		t.block(name, fmt.Sprintf("minimal_roi is not a fixed table of up to %d rows.", mostSteps), "Set take_profit in exits(…).")
		return nil
	}
	for _, key := range keys {
		minutes, err := strconv.Atoi(strings.TrimSpace(fmt.Sprint(key)))
		if err != nil || minutes < 0 || minutes > mostMinutes {
			t.block(name, fmt.Sprintf("minimal_roi has the age %.30q.", fmt.Sprint(key)), "Write a whole number of minutes.")
			continue
		}
		if table.Get(key) == nil {
			t.block(name, "minimal_roi has a row with None.", "Write a profit that is never reached.")
			continue
		}
		steps = slices.DeleteFunc(steps, func(s roiStep) bool { return s.minutes == minutes })
		steps = append(steps, roiStep{minutes, t.constant(name, table.Get(key))})
	}
	slices.SortFunc(steps, func(a, b roiStep) int { return a.minutes - b.minutes })
	return steps
}

// distance returns a profit or a loss as a fraction of the price.
func (t *translation) distance(e *formula.Expr) *formula.Expr {
	return t.Arithmetic("/", t.Abs(e), t.Number(t.leverage))
}

func (t *translation) age(minutes int) *formula.Expr { return t.Quote(fmt.Sprint(minutes, "m")) }

// takeProfit returns the arguments of exits(…) for minimal_roi. A step that accepts a loss becomes an exit of the sides.
func (t *translation) takeProfit(steps []roiStep, sides []*side) (args []*formula.Expr) {
	const unreachable = 10 // people switch minimal_roi off with a profit of 1,000 % or more
	for len(steps) > 0 && steps[0].profit.Value/t.leverage >= unreachable {
		t.Fix(steps[0].profit)
		steps = steps[1:]
	}
	if len(steps) == 0 {
		return nil
	}
	unless := t.waits(sides[0])
	if len(sides) > 1 {
		unless = t.Where(t.entered(sides[1].entries...), t.waits(sides[1]), unless)
	}
	unless.Suggest("roi_waits", formula.Weak)
	table := formula.Expr{Kind: formula.Table}
	for i, step := range steps {
		if step.minutes%t.Minutes != 0 {
			t.note("minimal_roi", "minimal_roi has steps between the opens of two candles, where the backtests of freqtrade and Hedgehog differ.",
				"Backtest on one-minute candles, and compare with freqtrade's --timeframe-detail 1m.")
		}
		if step.profit.Value >= 0 {
			table.Args = append(table.Args, t.Entry(fmt.Sprint(step.minutes, "m"), t.Call("with_fees", t.distance(step.profit))))
			continue
		}
		if t.Fix(step.profit) <= -1 && step.minutes > 0 && unless.Is(false) {
			args = append(args, t.Keyword("max_age", t.age(step.minutes)))
			break
		}
		t.note("minimal_roi", "A negative step of minimal_roi sells only when a candle closes.", "")
		due := t.And(t.Compare(">=", t.MinutesHeld(), t.Number(float64(step.minutes))), t.Not(unless))
		if i+1 < len(steps) {
			due = t.And(due, t.Compare("<", t.MinutesHeld(), t.Number(float64(steps[i+1].minutes))))
		}
		due.Suggest("roi_due", formula.Weak)
		for _, s := range sides {
			s.exits = append(s.exits, rule{name: "roi", when: t.And(due, t.Compare(">", t.Profit(s.trade, t.Close()), step.profit))})
		}
	}
	if len(table.Args) == 0 || unless.Is(true) {
		return args
	}
	if args = append(args, t.Keyword("take_profit", t.Make(table))); !unless.Is(false) {
		args = append(args, t.Keyword("take_profit_unless", unless))
	}
	return args
}

// waits returns the condition under which freqtrade does not take a profit.
func (t *translation) waits(s *side) *formula.Expr {
	price := t.Position("price")
	vetoed := t.Not(t.confirmExit(s, "roi", price))
	if t.Contains(vetoed, func(e *formula.Expr) bool { return e == price }) {
		t.block("confirm_trade_exit", "confirm_trade_exit refuses a take-profit depending on its price.", "Put that limit into take_profit in exits(…).")
		vetoed = t.Not(t.confirmExit(s, "roi", t.Close()))
	}
	return t.Or(t.And(t.Bool(t.enabled("ignore_roi_if_entry_signal")), s.enters), vetoed)
}

// stops returns the arguments of exits(…) for the stop-loss and the trailing stop. A distance of 100 % is never reached.
func (t *translation) stops() (args []*formula.Expr) {
	distance := t.distance(t.number("stoploss"))
	if distance.Value == 0 {
		t.block("stoploss", "The strategy has no fixed stoploss.", giveConfig)
	} else if distance.Value < 1 {
		args = append(args, t.Keyword("stop_loss", distance))
	}
	if !t.enabled("trailing_stop") {
		return args
	}
	positive := t.strategy.Get("trailing_stop_positive") != nil
	if positive {
		if distance = t.distance(t.number("trailing_stop_positive")); distance.Value == 0 {
			t.block("trailing_stop_positive", "trailing_stop_positive is 0.", "Give it a distance, or remove it.")
		}
	}
	if distance.Value >= 1 || !positive && t.enabled("use_custom_stoploss") { // see trail
		return args
	}
	if t.number("trailing_stop_positive_offset").Value < 0 {
		t.block("trailing_stop_positive_offset", "trailing_stop_positive_offset is negative.", "Make it 0 or more.")
	}
	if args = append(args, t.Keyword("trailing_stop", distance)); positive || t.enabled("trailing_only_offset_is_reached") {
		args = append(args, t.Keyword("trailing_from", t.Call("with_fees", t.distance(t.number("trailing_stop_positive_offset")))))
	}
	return args
}

// trail returns the stop for what exits(…) cannot express: custom_stoploss, and a trailing stop at the distance of stoploss that
// applies only until the offset, or while custom_stoploss returns nothing. Without these, it returns 0.
func (t *translation) trail(s *side) *formula.Expr {
	price, zero := t.Position("price"), t.Number(0)
	profit, custom, trailing := t.Profit(s.trade, price), t.enabled("use_custom_stoploss"), t.enabled("trailing_stop")
	allowed := t.confirmExit(s, "stop_loss", price)
	if custom || trailing {
		t.note("stoploss", "freqtrade's backtest raises a stop with a candle's high before it tests the low. Hedgehog's does not, so results differ.", "")
		allowed = t.And(allowed, t.confirmExit(s, "trailing_stop_loss", price))
	}
	if u, ok := allowed.Cause.(*symbolic.Unknown); ok {
		t.Report(u)
	} else if allowed.Series || t.Fix(allowed) == 0 {
		t.block("confirm_trade_exit", "confirm_trade_exit can refuse a stop, but Hedgehog's stops rest at the exchange.",
			"Accept that the stop always sells, or replace it with a condition in exit.")
	}
	stopAt := func(loss *formula.Expr) *formula.Expr {
		if loss.Kind == formula.Literal && t.distance(loss).Value >= 1 {
			return zero
		}
		return t.Arithmetic("*", price, t.Arithmetic(map[bool]string{true: "+", false: "-"}[s.trade.Short], t.Number(1), t.distance(loss)))
	}
	stop, positive, late := zero, t.strategy.Get("trailing_stop_positive") != nil, t.enabled("trailing_only_offset_is_reached")
	switch loss := t.number("stoploss"); {
	case trailing && positive && !late:
		stop = t.Where(t.Compare("<=", profit, t.number("trailing_stop_positive_offset")), stopAt(loss), zero)
	case trailing && !positive && custom:
		stop = t.Where(t.Or(t.Bool(!late), t.Compare(">=", profit, t.number("trailing_stop_positive_offset"))), stopAt(loss), zero)
	}
	if !custom {
		return stop
	}
	loss := t.customStoploss(s, price, profit)
	return t.Where(t.Compare(">", t.Abs(loss), zero), stopAt(loss), stop)
}

// customStoploss returns the result of that callback, with 0 for None.
func (t *translation) customStoploss(s *side, price, profit *formula.Expr) *formula.Expr {
	const method = "custom_stoploss"
	call := func(afterFill bool) *formula.Expr {
		return t.Numeral(t.strategy.Callback(method, arguments{"trade": s.trade, "current_rate": price, "current_profit": profit, "after_fill": afterFill}))
	}
	loss := call(false)
	if t.strategy.Mentions(method, "after_fill") {
		if first := call(true); first == loss {
			t.note(method, "With after_fill, freqtrade lets custom_stoploss widen the first stop. The script's stop_loss always applies.", "")
		} else if first != t.Number(0) {
			t.block(method, "custom_stoploss sets another stop after a fill.", "Set stop, which is read at the entry.")
		}
	}
	t.note(method, method+" is evaluated at each close and at each new high within a candle (each new low for a short position).", "")
	return loss.Suggest(strings.TrimPrefix(s.name+"_"+method, "long_"), formula.Final)
}

// readProtections sets the pause, which is 0 without a CooldownPeriod. It reports the other protections: Hedgehog's count differently.
func (t *translation) readProtections() {
	const name = "protections"
	v := t.strategy.Get(name)
	all, known := t.Items(v)
	if v != nil && !known {
		t.block(name, "protections is not a fixed list.", "Use --pause, --max-losses and risk limits.")
	}
	minutes := 0
	for _, item := range all {
		p, _ := item.(*symbolic.Dict)
		p = cmp.Or(p, new(symbolic.Dict))
		switch method := symbolic.Text(p.Get("method")); method {
		case "CooldownPeriod":
			minutes = max(minutes, t.cooldown(p))
		case "StoplossGuard", "LowProfitPairs":
			t.block(name, "The protection "+method+" is not translated.", "Use max_losses in exits(…), which counts all losing positions of one symbol.")
		default:
			t.block(name, fmt.Sprintf("The protection %.30s is not translated.", method), "Limit the losses of all symbols with 'hedgehog limits'.")
		}
	}
	pause := "0"
	if minutes > 0 {
		pause = fmt.Sprint(minutes, "m")
		t.note(name, "CooldownPeriod becomes --pause "+pause+", which follows stops and take-profits, but not the script's exit.",
			"freqtrade waits after every sale, and for up to two candles longer; its backtest only with --enable-protections.")
	}
	t.result.Flags = append(t.result.Flags, "--pause", pause)
}

// cooldown returns the minutes of a CooldownPeriod.
func (t *translation) cooldown(p *symbolic.Dict) int {
	const name, defaultMinutes, longest = "protections", 60, 24 * 60
	length, unit := cmp.Or[symbolic.Value](p.Get("stop_duration"), defaultMinutes), 1
	if candles := p.Get("stop_duration_candles"); candles != nil {
		length, unit = candles, t.Minutes
	}
	minutes := math.Trunc(t.Fix(t.constant(name, length))) * float64(unit)
	if minutes > longest || p.Get("unlock_at") != nil {
		t.block(name, "CooldownPeriod lasts longer than a day, or until a time of day.", "Use --pause, which lasts up to a day.")
		return 0
	}
	return int(minutes)
}
