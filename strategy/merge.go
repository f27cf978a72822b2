package strategy

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"

	"hedgehog/exchange/decimal"
)

// maxChange is the maximum size of a change of settings in bytes.
const maxChange = 16 << 10

// Merge returns the settings after a change: a JSON object with those fields of Settings that
// have a new value. Fields that are missing or null keep their value; so do all without a change.
//
// Params are merged by name; null restores a parameter's default. If the strategy changes, and not only
// its version, the parameters of the old one are dropped. The name of a book cannot change. Merge returns an
// error for unknown fields, and if the result is not valid.
func (s Settings) Merge(change json.RawMessage) (Settings, error) {
	if len(change) > maxChange {
		return Settings{}, fmt.Errorf("change of settings with %d bytes: want at most %d", len(change), maxChange)
	}
	if len(change) == 0 {
		return s, nil
	}
	merged := struct {
		Settings
		Params map[string]*decimal.Decimal `json:"params"` // takes precedence over Settings.Params
		Basket json.RawMessage             `json:"basket"` // and this over Settings.Basket
	}{Settings: s}
	d := json.NewDecoder(bytes.NewReader(change))
	d.DisallowUnknownFields()
	if err := d.Decode(&merged); err != nil {
		return Settings{}, fmt.Errorf("change of settings: %w", err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return Settings{}, fmt.Errorf("change of settings: unexpected data after byte %d: want one JSON object", d.InputOffset())
	}
	if merged.Book != s.Book {
		return Settings{}, fmt.Errorf("book %.50q: the name of book %s cannot change", merged.Book, s.Book)
	}
	if merged.Basket != nil {
		return Settings{}, errors.New("basket: only a basket sets it")
	}
	after := merged.Settings
	if after.Status == On {
		after.Reason = ""
	}
	if after.Status == On || after.Exits != s.Exits || namesPriceExit(change) {
		after.ExitsOff = false
	}
	after.Params = make(Params)
	if SameStrategy(after.Strategy, s.Strategy) {
		maps.Copy(after.Params, s.Params)
	}
	for name, value := range merged.Params {
		if value == nil {
			delete(after.Params, name)
		} else {
			after.Params[name] = *value
		}
	}
	return after, after.Validate()
}

// namesPriceExit reports whether a valid change has a stop-loss, a trailing stop or a take-profit, which may be the present one.
func namesPriceExit(change json.RawMessage) bool {
	var named struct {
		StopLoss     *decimal.Decimal `json:"stop_loss"`
		TrailingStop *decimal.Decimal `json:"trailing_stop"`
		TakeProfit   *decimal.Decimal `json:"take_profit"`
	}
	return json.Unmarshal(change, &named) == nil && cmp.Or(named.StopLoss, named.TrailingStop, named.TakeProfit) != nil
}
