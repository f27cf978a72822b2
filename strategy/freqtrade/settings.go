package freqtrade

import (
	"cmp"
	"fmt"
	"math"
	"regexp"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/freqtrade/symbolic"
)

const giveConfig = "Give the converter freqtrade's configuration, or set it in the class."

// readSettings gives renamed settings their present names, and finds the timeframe.
func (t *translation) readSettings() {
	s := t.strategy
	for _, names := range [][2]string{
		{"use_exit_signal", "use_sell_signal"}, {"exit_profit_only", "sell_profit_only"}, {"exit_profit_offset", "sell_profit_offset"},
		{"ignore_roi_if_entry_signal", "ignore_roi_if_buy_signal"},
	} {
		if former := s.Get(names[1]); former != nil && t.opts.Settings[names[0]] == nil {
			s.Set(names[0], former)
		}
	}
	timeframe := symbolic.Text(cmp.Or(s.Get("timeframe"), s.Get("ticker_interval")))
	if timeframe == "" {
		t.block("timeframe", "The strategy sets no timeframe, so the draft has 5m.", giveConfig)
	} else if symbolic.Minutes(timeframe) == 0 {
		t.block("timeframe", fmt.Sprintf("Scripts have no timeframe %.20q, so the draft has 5m.", timeframe), "Choose one from 1m to 1w.")
	}
	if symbolic.Minutes(timeframe) == 0 {
		timeframe = "5m"
	}
	s.Set("timeframe", timeframe)
	t.result.Timeframe, t.Minutes = timeframe, symbolic.Minutes(timeframe)
	switch n := s.Get("max_open_trades").(type) {
	case nil:
	case int:
		t.result.MaxOpenTrades = max(n, 0)
	case float64:
		if n > 0 && n < math.MaxInt32 { // infinity is no limit
			t.result.MaxOpenTrades = int(n)
		}
	default:
		t.note("max_open_trades", "max_open_trades is not a fixed number, so it is left out.", "Choose --hold and --budget yourself.")
	}
}

// constant returns the value of a setting as a number that does not depend on candles. It is 0 if that is None or not known.
func (t *translation) constant(name string, v symbolic.Value) *formula.Expr {
	t.Line = t.strategy.Line(name)
	e := t.Numeral(v)
	if u, ok := e.Cause.(*symbolic.Unknown); ok {
		t.Report(u)
		return t.Number(0)
	}
	if e.Series || math.IsNaN(e.Value) {
		t.block(name, name+" is not a constant.", "Give it a fixed value.")
		return t.Number(0)
	}
	return e
}

func (t *translation) number(name string) *formula.Expr {
	return t.constant(name, t.strategy.Get(name))
}

func (t *translation) enabled(name string) bool {
	return t.Fix(t.constant(name, t.Truth(t.strategy.Get(name)))) != 0
}

func (t *translation) has(method string) bool { return t.strategy.Line(method) != 0 }

// readLeverage finds the leverage, by which freqtrade divides all distances of exits.
func (t *translation) readLeverage(sides []*side) {
	t.leverage, t.result.Flags = 1, nil
	mode := t.opts.Settings["trading_mode"]
	if !t.has("leverage") {
		return
	}
	if len(sides) == 1 && (mode == nil || mode == "spot") {
		t.note("leverage", "The script is for the spot market, where freqtrade does not call leverage.",
			"For futures, give the converter a configuration with that trading_mode.")
		return
	}
	const most = strategy.MaxLeverage
	for i, s := range sides {
		v := t.strategy.Callback("leverage", arguments{"current_rate": t.Close(), "proposed_leverage": 1.0, "side": s.name,
			"max_leverage": math.MaxInt8, "entry_tag": t.strategy.Opaque("leverage", "the tag")})
		leverage := max(t.Fix(t.constant("leverage", v)), 1)
		if i > 0 && leverage != t.leverage || leverage > most || leverage != math.Trunc(leverage) {
			t.block("leverage", fmt.Sprintf("The leverage must be one whole number up to %d.", most), "Change it, and convert the strategy again.")
		}
		t.leverage = leverage
	}
	if t.leverage > 1 {
		t.result.Flags = []string{"--leverage", fmt.Sprint(t.leverage)}
		t.note("leverage", "The distances of exits are divided by the leverage.", fmt.Sprintf("Trade a perpetual with --leverage %v.", t.leverage))
	}
}

// readMarket finds whether the script is for perpetuals, and the fee that its profits count.
func (t *translation) readMarket() {
	const spotFee = 0.001
	t.result.Perpetual = t.result.Short || t.leverage > 1 || t.opts.Settings["trading_mode"] == "futures"
	switch fee, configured := t.opts.Settings["fee"].(float64); {
	case configured:
		t.Fee = max(fee, 0)
	case t.result.Perpetual:
		t.Fee = exchange.DefaultPerpetualFee.InexactFloat64()
	default:
		t.Fee = spotFee
	}
}

// checkFutures reports how perpetuals trade differently.
func (t *translation) checkFutures() {
	const marginStop = 0.5
	if !t.result.Perpetual {
		return
	}
	t.note("can_short", "Unlike freqtrade's, the script's profits and take-profits leave out funding.", "")
	if math.Abs(t.number("stoploss").Value) >= marginStop {
		t.note("stoploss", "On a perpetual, the margin stop closes a position that has lost half of its margin, which can be before this stoploss.", "")
	}
	if t.result.Short {
		t.note("can_short", "The script can reverse a position within one candle, as freqtrade does live, but not in its backtest.", "")
		t.note("can_short", fmt.Sprintf("with_fees is exact for long positions. For short ones, its distances are about %.4g times freqtrade's.", 1+4*t.Fee), "")
	}
}

// checkCallbacks evaluates the callbacks that have no translation. They pass if they leave orders as they are.
func (t *translation) checkCallbacks(s *side) {
	for _, c := range []struct{ method, proposal, advice string }{
		{"custom_entry_price", "proposed_rate", "Set entry_price."},
		{"custom_exit_price", "proposed_rate", "Set exit_price."},
	} {
		if !t.has(c.method) {
			continue
		}
		args := arguments{"side": s.name}
		for _, name := range []string{c.proposal, "trade", "current_profit", "entry_tag", "exit_tag"} {
			args[name] = t.strategy.Opaque(c.method, name)
		}
		if t.strategy.Callback(c.method, args) != args[c.proposal] {
			t.block(c.method, c.method+" is not translated.", c.advice)
		}
	}
	if t.enabled("use_custom_roi") {
		args := arguments{"trade": s.trade, "trade_duration": t.MinutesHeld(), "entry_tag": s.trade.Tag, "side": s.name}
		if t.strategy.Callback("custom_roi", args) != nil {
			t.block("custom_roi", "custom_roi is not translated.", "Set target, or add a condition to exit.")
		}
	}
	t.strategy.Callback("bot_loop_start", nil)
	t.strategy.Callback("order_filled", arguments{"trade": s.trade, "order": t.strategy.Opaque("order_filled", "the order")})
}

var (
	// internals are the methods of freqtrade's base class that are not meant to be overridden.
	internals = regexp.MustCompile(`^(ft_|advise_|min_roi_reached(_entry)?$|should_(exit|sell)$|stop_loss_reached$|is_pair_locked$|` +
		`_?analyze(_ticker|_pair|_ticker_internal)?$|get_(latest_candle|(entry_|exit_)?signal)$|ignore_expired_candle$|__(getattr|setattr|new))`)
	// orderHandling are the attributes and methods for orders that wait to be filled.
	orderHandling = regexp.MustCompile(`^(order_types|unfilledtimeout|check_(buy|sell|entry|exit)_timeout|adjust_(entry|exit|order)_price)$`)
)

// checkMethods reports the other attributes and methods that freqtrade acts on.
func (t *translation) checkMethods() {
	for _, name := range t.strategy.Names() {
		switch {
		case internals.MatchString(name):
			t.block(name, name+" replaces a part of freqtrade itself.", "Write its rule as a condition in entry or exit.")
		case orderHandling.MatchString(name), name == "order_time_in_force" && t.strategy.Get("order_types") == nil:
			t.note(name, name+" is left out: the script trades its signals at the market price.", "For limit orders, set entry_price and exit_price.")
		case name == "adjust_trade_position" && t.enabled("position_adjustment_enable"):
			t.block(name, name+" is not translated.", "Write a function decide, in which buy(…, leg = 1) adds to a position.")
		case name == "adjust_trade_position", name == "custom_roi" && !t.enabled("use_custom_roi"),
			name == "custom_stoploss" && t.has(name) && !t.enabled("use_custom_stoploss"):
			t.note(name, name+" is left out, since the strategy does not switch it on.", "")
		case name == "ignore_buying_expired_candle_after" && t.enabled(name):
			t.note(name, name+" is left out: an entry is valid until the next candle closes.", "")
		case name == "stake_amount" && t.has(name):
			t.note(name, name+" is not part of a script.", "Give it as --budget.")
		}
	}
}
