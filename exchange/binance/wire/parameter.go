package wire

import "strings"

// LegParameter returns the name of a request parameter of an order. leg is "above" or
// "below" for the orders of an OCO, for which "price" becomes "abovePrice", and empty for a
// single order.
func LegParameter(leg, name string) string {
	if leg == "" {
		return name
	}
	return leg + strings.ToUpper(name[:1]) + name[1:]
}

// SelfTradePreventionModes are the values of the parameter selfTradePreventionMode.
var SelfTradePreventionModes = []string{"NONE", "EXPIRE_TAKER", "EXPIRE_MAKER", "EXPIRE_BOTH", "DECREMENT", "TRANSFER"}
