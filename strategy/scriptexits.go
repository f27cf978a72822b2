package strategy

import "hedgehog/exchange/decimal"

// ScriptExits are the exits that a script declares with exits(…). Each is the default for the book's setting with the same name.
//
// They are copied into the settings, so that they protect positions while the script does not run.
type ScriptExits struct {
	StopLoss        decimal.Decimal `json:"stop_loss,omitzero" value:"fraction"`
	TrailingStop    decimal.Decimal `json:"trailing_stop,omitzero" value:"fraction"`
	TrailingFrom    decimal.Decimal `json:"trailing_from,omitzero" value:"fraction"`
	TakeProfit      decimal.Decimal `json:"take_profit,omitzero" value:"fraction"`
	TakeProfitTable ProfitTable     `json:"take_profit_table,omitempty" value:"table"`
	MaxAge          Duration        `json:"max_age,omitzero" value:"duration"`
}

// WithScriptExits returns the settings with a script's exits; nil: it declares none. An exit follows the script if it is 0 or
// has the script's previous value. Other values are the user's, and stay.
func (s Settings) WithScriptExits(declared *ScriptExits) Settings {
	if s.ScriptExits == nil && declared == nil {
		return s
	}
	var old, next ScriptExits
	if s.ScriptExits != nil {
		old = *s.ScriptExits
	}
	if s.ScriptExits = declared; declared != nil {
		next = *declared
	}
	follows := func(value, old decimal.Decimal) bool { return value.IsZero() || value.Equal(old) }
	if follows(s.StopLoss, old.StopLoss) {
		s.StopLoss = next.StopLoss
	}
	if follows(s.TrailingStop, old.TrailingStop) {
		s.TrailingStop = next.TrailingStop
	}
	if follows(s.TrailingFrom, old.TrailingFrom) {
		s.TrailingFrom = next.TrailingFrom
	}
	if follows(s.TakeProfit, old.TakeProfit) && (len(s.TakeProfitTable) == 0 || s.TakeProfitTable.Equal(old.TakeProfitTable)) {
		s.TakeProfit, s.TakeProfitTable = next.TakeProfit, next.TakeProfitTable
	}
	if s.MaxAge == 0 || s.MaxAge == old.MaxAge {
		s.MaxAge = next.MaxAge
	}
	return s
}

// WithExits returns the settings with the exits that the strategy declares for their parameters. It may run a script.
func (d *Definition) WithExits(s Settings) (_ Settings, err error) {
	var declared *ScriptExits
	if d.Exits != nil {
		if declared, err = d.Exits(s.Params); err != nil {
			return s, err
		}
	}
	return s.WithScriptExits(declared), nil
}
