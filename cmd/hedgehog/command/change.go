package command

import (
	"cmp"
	"slices"
	"strings"

	"hedgehog/exchange/decimal"
	"hedgehog/storage/auditlog"
	"hedgehog/strategy"
)

// fieldTerms has the user's terms for the fields whose names in JSON differ by more than punctuation.
var fieldTerms = map[string]string{
	"aggregating": "building candles", "collect_ohlc": "storing candles", "collect_orders": "storing orders", "collect_trades": "storing trades",
	"hold": "max positions", "book": "strategy",
}

// fieldPunctuation spells the other fields as their flags are: assets.USDT.daily_loss is "USDT daily-loss".
var fieldPunctuation = strings.NewReplacer("assets.", "", "weights.", "", "script_exits.", "the script's ", "_", "-", ".", " ")

// statusTerms has the user's terms for the statuses of strategies and baskets.
var statusTerms = map[string]string{"on": FormatState(strategy.On), "shutdown": FormatState(strategy.Shutdown), "off": FormatState(strategy.Off)}

// FormatField describes a changed value in the user's terms: "stop-loss 5% → 3%". strategyID is the strategy whose
// parameter the field may be.
func FormatField(f auditlog.Field, strategyID string, params Params) string {
	if name, isParam := strings.CutPrefix(f.Name, "params."); isParam {
		format := func(text string) string {
			value, err := decimal.NewFromString(text)
			if err != nil {
				return "default"
			}
			return strings.ReplaceAll(params.format(&strategy.Settings{Strategy: strategyID, Params: strategy.Params{name: value}}, name), " %", "%")
		}
		if f.Old == "" {
			return name + " " + format(f.New)
		}
		return name + " " + format(f.Old) + " → " + format(f.New)
	}
	name := strings.TrimSuffix(f.Name, "_us")
	term := cmp.Or(fieldTerms[name], fieldPunctuation.Replace(name))
	switch {
	case f.New == "true":
		return term + " on"
	case f.New == "false", f.Old == "true":
		return term + " off"
	case name == "status":
		f.Old, f.New = cmp.Or(statusTerms[f.Old], f.Old), cmp.Or(statusTerms[f.New], f.New)
	case name == "strategy" && f.New == "follow":
		return "portfolio"
	}
	line := (&auditlog.Entry{Changes: []auditlog.Change{{Fields: []auditlog.Field{f}}}}).Lines()[0] // it knows the units
	return term + strings.TrimPrefix(line, name)
}

// FormatBookChange is FormatBook with only the budget and the settings that differ from before: "grid trading, budget
// 500 → 700".
func FormatBookChange(before, after strategy.Settings, params Params) string {
	before.Status, before.Reason, before.OwnExits, before.ScriptExits = after.Status, after.Reason, after.OwnExits, after.ScriptExits
	before.ReinvestFrom = after.ReinvestFrom
	from, _ := auditlog.Flatten(before) // cannot fail for settings that were read from JSON
	to, _ := auditlog.Flatten(after)
	fields := auditlog.Object{}.Change(from, to).Fields
	texts := []string{after.Book + " " + FormatState(after.Status)}
	if !slices.ContainsFunc(fields, func(f auditlog.Field) bool { return f.Name == "budget" }) {
		texts = append(texts, "budget "+after.Budget.String())
	}
	for _, f := range fields {
		texts = append(texts, FormatField(f, after.Strategy, params))
	}
	return strings.Join(texts, ", ")
}
