package strategy

import (
	"slices"

	"hedgehog/exchange/decimal"
)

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
	MaxLosses       decimal.Decimal `json:"max_losses,omitzero" value:"number"`
	LossWindow      Duration        `json:"loss_window,omitzero" value:"duration"`
	LossPause       Duration        `json:"loss_pause,omitzero" value:"duration"`
}

// Declarable reports whether scripts can declare the setting.
func (x *ExitSetting) Declarable() bool { return x.script != nil }

// Declared returns the setting's value in e. It is zero if e is nil or the setting is not declarable.
func (x *ExitSetting) Declared(e *ScriptExits) ExitValue {
	if e == nil || !x.Declarable() {
		return ExitValue{}
	}
	return readExit(x.script(e))
}

// Declare changes the value of a declarable setting in e.
func (x *ExitSetting) Declare(e *ScriptExits, v ExitValue) { writeExit(x.script(e), v) }

// WithScriptExits returns the settings with a script's exits; nil: it declares none. An exit that the user has set stays, and all
// others follow the script. A value is the user's if it differs from the script's previous one, or is in OwnExits.
func (s Settings) WithScriptExits(declared *ScriptExits) Settings {
	own := s.OwnExits
	s.OwnExits = nil
	if s.ScriptExits == nil && declared == nil {
		return s
	}
	for _, x := range ExitSettings {
		switch v := x.Get(&s.Exits); {
		case !x.Declarable():
		case v.IsZero(), v.Equal(x.Declared(s.ScriptExits)) && !slices.Contains(own, x.Name):
			x.Set(&s.Exits, x.Declared(declared))
		case v.Equal(x.Declared(declared)):
			s.OwnExits = append(s.OwnExits, x.Name)
		}
	}
	s.ScriptExits = declared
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
