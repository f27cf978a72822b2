package cluster

// Health says what a node cannot do at present. The zero value is a healthy node.
type Health struct {
	// CannotTrade is set if the node cannot send orders.
	CannotTrade bool
}
