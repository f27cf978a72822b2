package caution

import (
	"fmt"
	"slices"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// rule is the verdict on one kind of setting that does not do what it says.
type rule struct {
	broken bool
	// values identifies what the user has given. A change that leaves it as it is does not introduce the fault.
	values string
	text   string // what is wrong, and what to give instead
}

// forbid returns a rule that refuses each new value of a setting. It does not refuse turning off another one that the setting needs.
func forbid(broken bool, value any, text string) rule { return rule{broken, fmt.Sprint(value), text} }

// forbidNew returns a rule that a book may go on breaking with other values, so that its stop can be tightened.
func forbidNew(broken bool, text string) rule { return forbid(broken, broken, text) }

// rules returns the same rules in the same order for all settings. Settings.Validate and Definition.CheckMarket have the others.
func (b Book) rules(s *strategy.Settings) []rule {
	return slices.Concat(b.saleRules(s), b.stopRules(s), b.timeRules(s), b.startRules(s), b.widthRules(s))
}

// saleRules are about the exits of a strategy that has a sale of its own.
func (b Book) saleRules(s *strategy.Settings) []rule {
	d := b.Definition
	params, err := d.Complete(s.Params) // other checks report the error
	var sale decimal.Decimal
	if seller, ok := d.Prototype.(strategy.Seller); ok && err == nil && !d.Trails(s) {
		sale = seller.SaleDistance(params, b.Fee)
	}
	isBehind := func(profit decimal.Decimal) bool { return sale.Sign() > 0 && profit.GreaterThan(sale) }
	var highest decimal.Decimal
	for _, step := range s.TakeProfitTable {
		highest = decimal.Max(highest, step.Profit)
	}
	move := "sells first, after a rise"
	if d.IsShort() {
		move = "buys back first, after a fall"
	}
	sellsFirst := fmt.Sprintf("has no effect, since %s %s of at most %s", d.Name, move, percent(sale.Round(4)))
	tableAdvice := "lower that step, or remove the table with --take-profit 0"
	if hasTarget(d) {
		tableAdvice = "lower that step, or add --set profit_target=" + percent(highest)
	}
	isGrid, isDealer := strategy.Is[strategy.Ranger](d), strategy.Is[strategy.Dealer](d)
	const sellsLots = " is not for a grid, which sells each lot one level higher: for a larger profit, set fewer levels; " +
		"to end the grid at a price, use --take-profit-price. To go without it: "
	trails := s.TrailingFrom.Sign() > 0
	var target decimal.Decimal
	if hasTarget(d) {
		target = s.Params[strategy.ProfitTarget]
	}

	return []rule{
		forbid(isGrid && s.TakeProfit.Sign() > 0, s.TakeProfit, "take_profit"+sellsLots+"--take-profit 0"),
		forbidNew(isGrid && trails, "trailing_from"+sellsLots+"--trailing-from 0 --trailing-stop 0"),
		forbidNew(isDealer && trails, fmt.Sprintf("trailing_from is not for %s, which trails with its parameter trail: "+
			"use --trailing-from 0 --trailing-stop 0 --set profit_target=%s --set trail=%s", d.Name, percent(s.TrailingFrom), percent(trailOf(s)))),
		forbidNew(!isGrid && !isDealer && isBehind(s.TrailingFrom), fmt.Sprintf("trailing_from %s %s: add --set profit_target=%s",
			percent(s.TrailingFrom), sellsFirst, percent(s.TrailingFrom.Add(s.TrailingFrom)))),
		// A book has a plain take-profit beside its target only if an earlier release has stored it, or if it got it while it was stopped.
		forbid(!isGrid && isBehind(s.TakeProfit), s.TakeProfit, fmt.Sprintf("take_profit %s %s. To move that sale, use --take-profit 0 "+
			"and then give the take-profit while the strategy runs", percent(s.TakeProfit), sellsFirst)),
		forbid(s.TakeProfit.Sign() > 0 && s.TakeProfit.LessThan(target), target, fmt.Sprintf("profit_target %s has no effect, since the "+
			"take-profit of %s sells first: use --take-profit %[1]s", percent(target), percent(s.TakeProfit))),
		forbid(isBehind(highest), fmt.Sprint(isBehind(highest), s.TakeProfitTable),
			fmt.Sprintf("the take-profit's step of %s %s: %s", percent(highest), sellsFirst, tableAdvice)),
	}
}

// trailOf returns the trail of dca that a trailing stop with a start stands for. One that could sell at a loss is made narrower.
func trailOf(s *strategy.Settings) decimal.Decimal {
	widest := decimal.Min(s.TrailingFrom.Div(decimal.New(2, 0)), decimal.New(2, -1))
	if s.TrailingStop.IsZero() {
		return decimal.Min(widest, decimal.New(2, -3))
	}
	return decimal.Min(widest, s.TrailingStop)
}

// stopRules are about stop-losses, trailing stops, and take-profits below the fees.
func (b Book) stopRules(s *strategy.Settings) []rule {
	rebuys := func(name, flag string, distance decimal.Decimal) rule {
		return forbidNew(NeedsStopPrice(s) && distance.Sign() > 0, fmt.Sprintf("a %s does not limit the loss of a grid, which buys again "+
			"after it. To sell everything and end the grid %s below its lowest level, use %s 0 --stop-price %[2]s", name, percent(distance), flag))
	}
	fees := b.Fee.Add(b.Fee)
	tooNear := func(name, flag string, distance decimal.Decimal) rule {
		return forbid(distance.Sign() > 0 && distance.LessThan(fees), distance, fmt.Sprintf("the %s of %s is nearer than the fees of a "+
			"round trip, %s, so it sells at the smallest move: give at least that, such as %s %s",
			name, percent(distance), percent(fees), flag, percent(decimal.Max(fees, distance.Shift(2)))))
	}
	trailsAtOnce := s.TrailingStop
	if s.TrailingFrom.Sign() > 0 {
		trailsAtOnce = decimal.Zero
	}
	leverage := s.EntryLeverage()
	marginStop := decimal.New(5, -1).Div(decimal.NewFromInt(int64(leverage)))
	startsTooLate := s.TakeProfit.Sign() > 0 && s.TrailingFrom.GreaterThan(s.TakeProfit)

	return []rule{
		rebuys("stop-loss", "--stop-loss", s.StopLoss),
		rebuys("trailing stop", "--trailing-stop", s.TrailingStop),
		tooNear("stop-loss", "--stop-loss", s.StopLoss),
		tooNear("trailing stop", "--trailing-stop", trailsAtOnce),
		forbid(s.TakeProfit.Sign() > 0 && !s.TakeProfit.GreaterThan(fees), s.TakeProfit, fmt.Sprintf("the take-profit of %s does not "+
			"cover the fees of a round trip, %s without discounts: give more, such as --take-profit %s",
			percent(s.TakeProfit), percent(fees), percent(fees.Add(fees)))),
		forbid(s.TrailingFrom.Sign() > 0 && s.TrailingStop.IsZero(), s.TrailingFrom,
			"trailing_from has no effect without a trailing stop: set its distance, as in --trailing-stop 1%"),
		forbidNew(s.TrailingStop.Sign() > 0 && startsTooLate,
			"trailing_stop has no effect, since the take-profit sells before it starts: set --trailing-from below it, or use --take-profit 0"),
		forbidNew(b.Perpetual && !s.StopLoss.LessThan(marginStop), fmt.Sprintf("stop_loss has no effect, since the margin stop closes a "+
			"position first, at %s: lower --stop-loss or --leverage, or use --stop-loss 0", percent(marginStop.Round(3)))),
	}
}

// timeRules are about timers, pauses, and what manual orders ignore.
func (b Book) timeRules(s *strategy.Settings) []rule {
	d, defaults := b.Definition, strategy.DefaultSettings("")
	lastStep := len(s.TakeProfitTable) - 1
	endsEarlier := s.MaxAge > 0 && lastStep >= 0 && s.TakeProfitTable[lastStep].Age >= s.MaxAge
	hasLossTimes := s.LossWindow > 0 || s.LossPause > 0
	const limits = "limit them with 'hedgehog limits set'"

	return []rule{
		forbidNew(endsEarlier, "the last step of the take-profit has no effect, since max_age sells before it begins: "+
			"leave out that step, raise --max-age, or use --max-age 0"),
		forbid(s.MaxLosses.IsZero() && hasLossTimes, fmt.Sprint(s.LossWindow, s.LossPause),
			"loss_window and loss_pause have no effect without a number of losses: set it, as in --max-losses 3"),
		forbid(d.TakesRequests() && s.MaxLosses.Sign() > 0, s.MaxLosses, "max_losses has no effect on manual orders: "+limits),
		forbid(d.TakesRequests() && !s.Budget.Equal(defaults.Budget), s.Budget, "budget has no effect on manual orders: "+limits),
		forbid(d.TakesRequests() && s.Pause > 0 && s.Pause != defaults.Pause, s.Pause,
			"pause has no effect on manual orders, which are placed at once: use --pause 0"),
		forbid((d.AtMarket && !d.FollowsTasks() || d.Scales()) && s.BuyTimeout > 0, s.BuyTimeout, // a portfolio's purchases can wait
			"buy_timeout has no effect, since the strategy buys at the market price: use --buy-timeout 0"),
		forbid(strategy.Is[strategy.Dealer](d) && b.Perpetual && s.BuyTimeout > 0, s.BuyTimeout, "buy_timeout has no effect, since a "+
			"perpetual's safety orders are market orders: to end a position after a time, set --max-age, and use --buy-timeout 0"),
	}
}

// startRules are about the parameters of dca's start condition.
func (b Book) startRules(s *strategy.Settings) (rules []rule) {
	if !strategy.Is[strategy.Dealer](b.Definition) {
		return nil
	}
	for _, p := range b.Definition.Params {
		if p.Name != "rsi_period" && p.Name != "rsi_minutes" {
			continue
		}
		value, isSet := s.Params[p.Name]
		isIdle := isSet && !value.Equal(p.Default) && s.Params["rsi_below"].IsZero()
		rules = append(rules, forbid(isIdle, value, fmt.Sprintf("%s %s has no effect without a start condition: "+
			"set rsi_below, as in --set rsi_below=30", p.Name, value)))
	}
	return rules
}

// widthRules are about the width of a grid on a perpetual, whose start replaces it with lower and upper.
func (b Book) widthRules(s *strategy.Settings) (rules []rule) {
	for _, p := range b.Definition.Params {
		if p.Name != "width" || !b.Definition.Scales() {
			continue
		}
		value, isSet := s.Params[p.Name]
		isIdle := isSet && !value.Equal(p.Default) && !AwaitsRange(s)
		rules = append(rules, forbid(isIdle, value, "width has no effect with lower and upper: "+
			"for a new range around the price, add --set lower=0 --set upper=0"))
	}
	return rules
}
