package exchange

// PartialSaleCheck is the result of the question that "hedgehog exchange verify" asks for a grid on a perpetual: does a partial sale at a
// loss leave the liquidation price alone? It is empty if that was not asked.
type PartialSaleCheck string

// The results.
const (
	PartialSalesPassed     PartialSaleCheck = "passed"
	PartialSalesDifferent  PartialSaleCheck = "different"  // the liquidation price has moved
	PartialSalesIncomplete PartialSaleCheck = "incomplete" // the question has no answer
)

// Explanation returns what the result means, as a clause.
func (c PartialSaleCheck) Explanation() string {
	switch c {
	case PartialSalesPassed:
		return "the exchange handles partial sales as Hedgehog expects"
	case PartialSalesDifferent:
		return "a partial sale at a loss moves the liquidation price at this exchange, so a grid could be liquidated before its stop"
	case PartialSalesIncomplete:
	}
	return "the question about partial sales has no answer"
}
