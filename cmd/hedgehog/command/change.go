package command

import (
	"slices"
	"strings"

	"hedgehog/node/api"
	"hedgehog/storage/auditlog"
	"hedgehog/strategy"
)

// FormatBookChange is FormatBook with only the budget and the settings that differ from before: "grid trading, budget
// 500 → 700".
func FormatBookChange(before, after strategy.Settings, budget api.Budget, params Params) string {
	before.Status, before.Reason, before.OwnExits, before.ScriptExits = after.Status, after.Reason, after.OwnExits, after.ScriptExits
	before.ReinvestFrom, before.DealTarget = after.ReinvestFrom, after.DealTarget
	before.Adopted, before.KeepsDeal = after.Adopted, after.KeepsDeal
	beginsPausing := after.PauseGiven && !before.PauseGiven && after.Pause > 0
	before.PauseGiven = after.PauseGiven
	from, _ := auditlog.Flatten(before) // cannot fail for settings that were read from JSON
	to, _ := auditlog.Flatten(after)
	fields := auditlog.Object{}.Change(from, to).Fields
	texts := []string{after.Book + " " + FormatState(after.Status)}
	if !slices.ContainsFunc(fields, func(f auditlog.Field) bool { return f.Name == "budget" }) {
		texts = append(texts, "budget "+budget.String())
	}
	for _, f := range fields {
		text := f.Describe(after.Strategy, params.Of)
		if f.Name == "budget" && budget.Differs() {
			text += " (" + budget.String() + ")"
		}
		texts = append(texts, text)
	}
	if beginsPausing {
		texts = append(texts, "pause after each deal")
	}
	return strings.Join(texts, ", ")
}
