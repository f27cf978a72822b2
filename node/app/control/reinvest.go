package control

import (
	"encoding/json"
	"slices"

	"hedgehog/strategy"
)

// withoutEchoedBudget is withoutEcho for reinvesting. A client that sends back the budget that it has read does not mean a new one,
// which would undo the losses so far.
func withoutEchoedBudget(change json.RawMessage, books []strategy.Settings) json.RawMessage {
	var sent strategy.Settings
	if json.Unmarshal(change, &sent) == nil && sent.ReinvestFrom != nil &&
		!slices.ContainsFunc(books, func(b strategy.Settings) bool { return b.ReinvestFrom == nil || !b.Budget.Equal(sent.Budget) }) {
		change = withField(change, "budget", nil)
	}
	return withField(change, "reinvest_from", nil)
}
