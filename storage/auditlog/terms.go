package auditlog

import (
	"cmp"
	"slices"
	"strings"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// fieldTerms has the user's terms for the fields whose names in JSON differ by more than punctuation.
var fieldTerms = map[string]string{
	"aggregating": "building candles", "collect_ohlc": "storing candles", "collect_orders": "storing orders", "collect_trades": "storing trades",
	"hold": "max positions", "book": "strategy",
}

// fieldPunctuation spells the other fields as their flags are: assets.USDT.daily_loss is "USDT daily-loss". A perpetual keeps its .P.
var fieldPunctuation = strings.NewReplacer("assets.", "", "weights.", "", "script_exits.", "the script's ", "_", "-", ".P", ".P", ".", " ")

// statusTerms has the user's terms for the statuses of strategies and baskets.
var statusTerms = map[string]string{"on": "trading", "shutdown": "finishing", "off": "stopped"}

// Params returns the parameters of a strategy, or nil if it is unknown.
type Params func(strategyID string) []strategy.Param

// Describe is Lines in the user's terms: "LTCUSDT grid: stop-loss 5% → 0%, levels 10 → 20".
func (e *Entry) Describe(params Params) []string {
	shown := *e
	shown.Changes = slices.Clone(e.Changes)
	for i, c := range e.Changes {
		shown.Changes[i].Fields = c.Relevant()
	}
	return shown.lines(func(c Change, f Field) string { return f.Describe(c.Strategy(), params) })
}

// Relevant returns the fields without two defaults of a new or removed basket: the daily choice, and top if it has a list of symbols.
func (c Change) Relevant() []Field {
	listed := slices.ContainsFunc(c.Fields, func(f Field) bool { return f.Name == "symbols" })
	return slices.DeleteFunc(slices.Clone(c.Fields), func(f Field) bool {
		return f.Name == "top" && listed || f.Name == "minutes" && (f.Old == "" || f.New == "") && cmp.Or(f.Old, f.New) == "1440"
	})
}

// Strategy returns the strategy of a changed book. If the change has none, it is probably the one with the book's name.
func (c Change) Strategy() string {
	if i := slices.IndexFunc(c.Fields, func(f Field) bool { return f.Name == "strategy" }); i >= 0 {
		return cmp.Or(c.Fields[i].New, c.Fields[i].Old)
	}
	return c.Name
}

// Describe describes a changed value in the user's terms: "stop-loss 5% → 3%". strategyID is the strategy whose
// parameter the field may be.
func (f Field) Describe(strategyID string, params Params) string {
	if name, isParam := strings.CutPrefix(f.Name, "params."); isParam {
		return name + " " + f.values(func(text string) string { return formatParam(params(strategyID), name, text) })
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
	return term + " " + f.values(f.format)
}

func formatParam(params []strategy.Param, name, text string) string {
	value, err := decimal.NewFromString(text)
	if err != nil {
		return "default"
	}
	if i := slices.IndexFunc(params, func(p strategy.Param) bool { return p.Name == name }); i >= 0 {
		return strings.ReplaceAll(params[i].Format(value), " %", "%")
	}
	return value.String()
}
