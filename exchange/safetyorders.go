package exchange

// SafetyOrderCheck is the result of the questions that "hedgehog exchange verify" asks for safety orders on perpetuals: additions to a
// position, and a limit sale beside its stop. It is empty if they were not asked. The values are stored, so they never change.
type SafetyOrderCheck string

// The results.
const (
	SafetyOrdersPassed     SafetyOrderCheck = "passed"
	SafetyOrdersBlocked    SafetyOrderCheck = "blocked"    // a stop and a limit sale do not work beside each other
	SafetyOrdersDifferent  SafetyOrderCheck = "different"  // another answer is not the expected one
	SafetyOrdersIncomplete SafetyOrderCheck = "incomplete" // a question has no answer
)

// Conclusive reports whether the check has shown how the exchange behaves.
func (c SafetyOrderCheck) Conclusive() bool {
	return c == SafetyOrdersPassed || c == SafetyOrdersBlocked || c == SafetyOrdersDifferent
}

// Explanation returns what the result means, as a clause.
func (c SafetyOrderCheck) Explanation() string {
	switch c {
	case SafetyOrdersPassed:
		return "the exchange handles safety orders as Hedgehog expects"
	case SafetyOrdersBlocked:
		return "a limit sale and a stop block each other at this exchange, so a position could stay open past its stop while no node runs"
	case SafetyOrdersDifferent:
		return "the exchange handles safety orders differently than Hedgehog expects, so contracts could be left without a stop"
	case SafetyOrdersIncomplete:
		return "not all questions about safety orders have an answer"
	default:
		return "no report of this account has answered the questions about safety orders"
	}
}
