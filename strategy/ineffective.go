package strategy

import (
	"fmt"
	"slices"

	"hedgehog/exchange/decimal"
)

// Ineffective describes each setting that is accepted, but cannot take effect in a book of the strategy. Definition.CheckMarket
// and Settings.Validate refuse the others. fee is a Market.Fee. command is the one that changes the book, or empty in a backtest.
func (d *Definition) Ineffective(s *Settings, perpetual bool, fee decimal.Decimal, command string) (warnings []string) {
	defaults, leverage := DefaultSettings(""), s.EntryLeverage()
	lastStep := len(s.TakeProfitTable) - 1
	rival, remedy := d.rivalExit(s, fee, command)
	trailIsBehind := s.TakeProfit.Sign() > 0 && s.TrailingFrom.GreaterThan(s.TakeProfit)
	for _, rule := range [...]struct {
		applies bool
		warning string
	}{
		{rival != "", rival},
		{s.TrailingFrom.Sign() > 0 && s.TrailingStop.IsZero(),
			"trailing_from has no effect without a trailing stop: set its distance with --trailing-stop"},
		{s.TrailingStop.Sign() > 0 && trailIsBehind && !remedy.RemovesTakeProfit,
			"trailing_stop has no effect, since the take-profit sells before it starts: set --trailing-from below --take-profit"},
		{s.MaxAge > 0 && lastStep >= 0 && s.TakeProfitTable[lastStep].Age >= s.MaxAge,
			"the last step of the take-profit has no effect, since max_age sells before it begins: raise --max-age"},
		{s.MaxLosses.IsZero() && (s.LossWindow > 0 || s.LossPause > 0),
			"loss_window and loss_pause have no effect without a number of losses: set it, as in --max-losses 3"},

		{d.Requests && s.MaxLosses.Sign() > 0,
			"max_losses has no effect on manual orders: limit their losses with 'hedgehog limits set'"},
		{d.Requests && s.Pause > 0 && s.Pause != defaults.Pause,
			"pause has no effect on manual orders, which are placed at once"},
		{d.Requests && !s.Budget.Equal(defaults.Budget),
			"budget has no effect on manual orders: limit them with 'hedgehog limits set'"},
		{d.Tasks && s.MaxLosses.Sign() > 0,
			"max_losses has no effect on the sales of signals and rebalancing: it counts only positions that an exit such as the stop-loss has closed"},
		{d.AtMarket && s.BuyTimeout > 0,
			"buy_timeout has no effect, since the strategy buys at the market price"},
		{d.SafetyOrders && perpetual && s.BuyTimeout > 0,
			"buy_timeout has no effect, since a perpetual's safety orders are market orders: to end a position after a time, use --max-age"},
		{d.SafetyOrders && !perpetual && s.BuyTimeout > 0,
			"buy_timeout has no effect on safety orders, unless they are partly filled: to end a position after a time, use --max-age"},
		{perpetual && !s.StopLoss.Mul(decimal.NewFromInt(int64(2*leverage))).LessThan(whole),
			fmt.Sprintf("stop_loss has no effect, since the margin stop closes a position first, at %.3g%%: lower --stop-loss or --leverage", 50/float64(leverage))},
	} {
		if rule.applies {
			warnings = append(warnings, rule.warning)
		}
	}
	return append(warnings, d.idleParams(s.Params)...)
}

// idleParams returns a warning for each parameter without effect that does not have its default.
func (d *Definition) idleParams(given Params) (warnings []string) {
	if d.IdleParams == nil {
		return nil
	}
	names, advice := d.IdleParams(given)
	for _, p := range d.Params {
		value, isSet := given[p.Name]
		isChanged := isSet && !value.Equal(p.Default)
		if isChanged && slices.Contains(names, p.Name) {
			warnings = append(warnings, fmt.Sprintf("%s %s has no effect %s", p.Name, p.Unit.typed(value), advice))
		}
	}
	return warnings
}
