package freqtrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"hedgehog/strategy"
	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/freqtrade/symbolic"
)

// arguments are the named arguments of a callback.
type arguments = map[string]symbolic.Value

// side has the rules for one direction.
type side struct {
	name           string        // "long" or "short"
	enters, leaves *formula.Expr // the signals in the dataframe
	entries, exits []rule
	trade          symbolic.Trade
	size           *formula.Expr
}

// rule is a named entry or exit. The first one that holds gives its name.
type rule struct {
	name string
	when *formula.Expr
	tag  symbolic.Value // as callbacks get it
}

// rules evaluates the whole strategy, and returns the statements that make a script trade.
func (t *translation) rules() (statements []formula.Statement) {
	found := len(t.Findings)
	frame := t.strategy.Analyze()
	t.result.Signals = (&Result{Findings: t.Findings[found:]}).Whole()
	if changed := t.strategy.ChangedPrices(frame); changed != nil {
		t.note("populate_indicators", "The strategy overwrites "+strings.Join(changed, ", ")+
			", so freqtrade's backtest trades at prices that never existed.", "The script has the same signals, but trades at the real prices.")
	}
	long, short := t.newSide(frame, "long"), t.newSide(frame, "short")
	sides := []*side{long}
	if t.enabled("can_short") && t.opts.Settings["trading_mode"] != "spot" {
		sides = append(sides, short)
	} else if !short.enters.Is(false) {
		t.note("can_short", "Without can_short and futures, short signals only prevent long entries, as in freqtrade.", "")
	}
	t.readLeverage(sides)
	sides = slices.DeleteFunc(sides, func(s *side) bool { return s == short && s.enters.Is(false) })
	t.result.Short = len(sides) > 1
	t.readMarket()
	roi := t.readROI()
	for i, s := range sides {
		opposite := []*side{short, long}[i]
		t.result.Signals = t.result.Signals && cmp.Or(s.enters.Cause, s.leaves.Cause, opposite.enters.Cause) == nil
		t.findEntries(s, opposite, frame)
		t.findExits(s, frame)
		t.checkCallbacks(s)
		s.size = t.size(s)
	}
	if !slices.ContainsFunc(slices.Concat(long.entries, short.entries), func(r rule) bool { return !r.when.Is(false) }) {
		t.block(t.strategy.Method("populate_entry_trend", "populate_buy_trend"), "The strategy never enters.", "Check its conditions, and that it sets the column enter_long.")
	}
	settings := slices.Concat(t.stops(), t.takeProfit(roi, sides))
	statements = t.statements(long, t.Number(1))
	if t.result.Short {
		var args []*formula.Expr
		for _, s := range t.statements(short, long.size) {
			args = append(args, t.Keyword(s.Name, s.Value))
		}
		statements = append(statements, formula.Statement{Value: t.Call("sell_short", args...)})
	}
	if len(settings) > 0 {
		statements = append(statements, formula.Statement{Value: t.Call("exits", settings...)})
	}
	return statements
}

func (t *translation) newSide(frame *symbolic.Frame, name string) *side {
	signal := func(column string) *formula.Expr {
		if !frame.Has(column) && (column != "enter_long" || frame.Has("enter_short")) {
			return t.Bool(false)
		}
		v, _ := frame.Cell(column)
		return t.Truth(t.Apply("==", v, 1)).Suggest(column, formula.Final)
	}
	return &side{name: name, enters: signal("enter_" + name), leaves: signal("exit_" + name)}
}

func (t *translation) statements(s *side, defaultSize *formula.Expr) []formula.Statement {
	all := []formula.Statement{{Name: "entry", Value: t.table(s.entries)}, {Name: "exit", Value: t.table(s.exits)}}
	if trail := t.trail(s); trail.Series {
		all = append(all, formula.Statement{Name: "trail", Value: trail})
	}
	if s.size != defaultSize {
		all = append(all, formula.Statement{Name: "size", Value: s.size})
	}
	return all
}

// findEntries follows freqtrade, which ignores an entry signal beside an exit signal or the opposite entry signal.
func (t *translation) findEntries(s, opposite *side, frame *symbolic.Frame) {
	const method = "confirm_trade_entry"
	tag, _ := frame.Cell("enter_tag")
	confirmed := t.Truth(t.strategy.Callback(method, arguments{"rate": t.Close(), "entry_tag": tag, "side": s.name,
		"amount": t.strategy.Opaque(method, "the amount"), "order_type": t.strategy.Opaque(method, "the order type"), "time_in_force": "GTC"}))
	if !confirmed.Is(true) {
		t.note(method, method+" is evaluated once for each candle, with the close as the rate.", "")
	}
	allowed := t.And(t.And(t.Not(s.leaves), t.Not(opposite.enters)), confirmed.Suggest("entry_confirmed", formula.Strong))
	s.entries = t.split(s.enters, opposite.enters, tag, s.name)
	var tags []symbolic.Case
	for i, r := range s.entries {
		s.entries[i].when = t.And(r.when, allowed)
		if slices.ContainsFunc(opposite.entries, func(other rule) bool { return other.name == r.name }) {
			s.entries[i].name = ruleName("short " + r.name)
		}
		if slices.ContainsFunc(slices.Concat(opposite.entries, s.entries[:i]), func(other rule) bool { // callbacks must tell them apart
			return other.name == s.entries[i].name && symbolic.Text(other.tag) != symbolic.Text(r.tag)
		}) {
			s.entries[i].name = fmt.Sprint(ruleName(r.name[:min(len(r.name), strategy.MaxName-4)]), " ", len(opposite.entries)+i+1)
		}
		tags = append(tags, symbolic.Case{When: t.entered(s.entries[i]), Value: r.tag})
	}
	s.trade = symbolic.Trade{Short: s.name == "short", Leverage: t.leverage}
	if len(tags) > 0 {
		s.trade.Tag = t.Pick(tags)
	}
}

// entered returns the condition that one of some entries has opened the position.
func (t *translation) entered(entries ...rule) *formula.Expr {
	e := formula.Expr{Kind: formula.Call, Text: "position.entered", Condition: true, Series: true, Position: true, Minutes: t.Minutes}
	for _, r := range entries {
		e.Args = append(e.Args, t.Quote(r.name))
	}
	return t.Make(e)
}

// split divides a signal by the values of a tag. It leaves out those that are set only together with an excluded signal.
func (t *translation) split(signal, excluded *formula.Expr, tag symbolic.Value, untagged string) (rules []rule) {
	parts, others := t.alternatives(signal), t.alternatives(excluded)
	for _, c := range t.Cases(tag) {
		own := t.alternatives(c.When)
		within := func(all []*formula.Expr) bool {
			return !slices.ContainsFunc(own, func(e *formula.Expr) bool { return !slices.Contains(all, e) })
		}
		if len(parts) == 0 || within(others) {
			continue
		}
		r := rule{name: cmp.Or(ruleName(symbolic.Text(c.Value)), untagged), when: t.And(signal, c.When), tag: c.Value}
		if t.Formula(r.tag) != nil { // a row without a tag has NaN
			r.tag = nil
		}
		if within(parts) {
			r.when, parts = c.When, slices.DeleteFunc(parts, func(e *formula.Expr) bool { return slices.Contains(own, e) })
		}
		c.When.Suggest(r.name, formula.Weak)
		rules = append(rules, r)
	}
	return rules
}

// alternatives returns the conditions of which e says that one holds.
func (t *translation) alternatives(e *formula.Expr) (all []*formula.Expr) {
	seen := map[*formula.Expr]bool{t.Bool(false): true}
	for queue := []*formula.Expr{e}; len(queue) > 0; queue = queue[1:] {
		switch next := queue[0]; {
		case len(seen) > 2*strategy.MaxNames:
			return []*formula.Expr{e}
		case seen[next]:
		case next.Text == "or":
			queue = append(queue, next.Args...)
		default:
			all = append(all, next)
		}
		seen[queue[0]] = true
	}
	return all
}

// ruleName returns a tag as the name of an entry or an exit. Brackets are empty where a tag has had a changing part.
func ruleName(tag string) string {
	name := strategy.ShortLine(strings.NewReplacer("( )", "", "()", "").Replace(tag))
	return strings.TrimSpace(strings.ToValidUTF8(name[:min(len(name), strategy.MaxName)], ""))
}

// findExits follows freqtrade, which ignores an exit signal beside an entry signal, and asks custom_exit only without a signal.
func (t *translation) findExits(s *side, frame *symbolic.Frame) {
	method := t.strategy.Method("custom_exit", "custom_sell")
	if !t.enabled("use_exit_signal") {
		if t.has(method) || !s.leaves.Is(false) {
			t.note("use_exit_signal", "Exit signals and custom_exit sell nothing, since use_exit_signal is off.", "")
		}
		return
	}
	profit, profitable := t.Profit(s.trade, t.Close()), t.Bool(true)
	if t.enabled("exit_profit_only") {
		profitable = t.Compare(">", profit, t.number("exit_profit_offset"))
	}
	tag, _ := frame.Cell("exit_tag")
	passed := t.Bool(false) // an earlier case applies, although it may not sell
	add := func(r rule, sells *formula.Expr) {
		if r.tag == nil || r.tag == "" || t.Formula(r.tag) != nil {
			r.tag = r.name
		}
		if !sells.Is(false) {
			sells = t.And(sells, t.confirmExit(s, r.tag, t.Close()))
		}
		if when := t.And(t.And(r.when, sells), t.Not(passed)); !when.Is(false) {
			s.exits = append(s.exits, rule{name: r.name, when: t.whileHeld(when)})
		}
		if !sells.Is(true) {
			passed = t.Or(passed, r.when)
		}
	}
	for _, r := range t.split(s.leaves, t.Bool(false), tag, "exit_signal") {
		r.when = t.And(r.when, t.Not(s.enters))
		add(r, profitable)
	}
	signals := len(s.exits)
	if signals > 0 && profitable.Series {
		t.noteAtClose("exit_profit_only")
	}
	for _, c := range t.Cases(t.strategy.Callback(method, arguments{"trade": s.trade, "current_rate": t.Close(), "current_profit": profit})) {
		add(rule{cmp.Or(ruleName(symbolic.Text(c.Value)), "custom_exit"), c.When, c.Value}, t.Truth(c.Value))
	}
	if len(s.exits) > signals {
		t.noteAtClose(method)
	}
	if slices.ContainsFunc(s.exits[signals:], func(r rule) bool { return !r.when.Position }) {
		t.note(method, "The script does not enter while "+method+" would sell at once.", "")
	}
}

func (t *translation) noteAtClose(name string) {
	t.note(name, name+" is evaluated when a candle closes, as in freqtrade's backtest. Live, freqtrade calls it every few seconds.", "")
}

// whileHeld keeps an exit from preventing entries: without a position, fill could turn its undefined parts into true ones.
func (t *translation) whileHeld(e *formula.Expr) *formula.Expr {
	if t.Contains(e, func(part *formula.Expr) bool { return part.Text == "fill" && part.Position }) {
		return t.And(e, t.Defined(t.Position("entry")))
	}
	return e
}

// confirmExit returns the condition that the strategy allows an exit at a price.
func (t *translation) confirmExit(s *side, reason symbolic.Value, rate *formula.Expr) *formula.Expr {
	const method = "confirm_trade_exit"
	if !t.has(method) {
		return t.Bool(true)
	}
	if reason == "exit_signal" && t.strategy.Mentions(method, "sell_signal") {
		t.note(method, `Today's freqtrade has no exit reason "sell_signal", so a test for it never holds, there or in the script.`,
			`If it should hold, write "exit_signal", and convert the strategy again.`)
	}
	confirmed := t.Truth(t.strategy.Callback(method, arguments{"trade": s.trade, "rate": rate, "exit_reason": reason, "sell_reason": reason,
		"amount": t.strategy.Opaque(method, "the amount"), "order_type": t.strategy.Opaque(method, "the order type"), "time_in_force": "GTC",
	}))
	if confirmed.Series && confirmed.Cause == nil {
		t.noteAtClose(method)
	}
	return confirmed.Suggest("exit_confirmed", formula.Weak)
}

// table returns rules as the value of entry or exit. Rules with the same name are joined, and keep their precedence.
func (t *translation) table(rules []rule) *formula.Expr {
	switch {
	case len(rules) == 0:
		return t.Bool(false)
	case len(rules) == 1 && (rules[0].name == "long" || rules[0].name == "exit_signal"):
		return rules[0].when
	}
	var joined []rule
	for _, r := range rules {
		at := slices.IndexFunc(joined, func(other rule) bool { return other.name == r.name })
		if at < 0 {
			joined = append(joined, r)
			continue
		}
		for _, between := range joined[at+1:] {
			r.when = t.And(r.when, t.Not(between.when))
		}
		joined[at].when = t.Or(joined[at].when, r.when)
	}
	if len(joined) > strategy.MaxNames {
		t.block("", fmt.Sprintf("The strategy has %d tags, and a script at most %d.", len(joined), strategy.MaxNames), "Join some of them.")
	}
	e := formula.Expr{Kind: formula.Table}
	for _, r := range joined {
		e.Args = append(e.Args, t.Entry(r.name, r.when))
	}
	return t.Make(e)
}
