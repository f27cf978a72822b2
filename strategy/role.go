package strategy

// Role is the purpose of an order within its position. It follows from the order's leg.
type Role uint8

// The roles. The trader places all orders but those with RoleStrategy by itself.
const (
	RoleStrategy   Role = iota // part of the strategy's plan
	RoleExit                   // the market order that sells when an exit triggers
	RoleStop                   // a resting stop-loss
	RoleTakeProfit             // a resting take-profit
	RolePairedStop             // the stop-loss in the OCO of a limit order
	RoleForced                 // see ForcedLeg
	RolePart                   // the market order for a part that a user sells
)

// Role returns the purpose of the order.
func (o *Order) Role() Role { return roleOf(o.Leg) }

// Role returns the purpose of the order.
func (t *TargetOrder) Role() Role { return roleOf(t.Leg) }

func roleOf(leg int) Role {
	switch {
	case leg <= MaxLeg:
		return RoleStrategy
	case leg == ExitLeg:
		return RoleExit
	case leg == StopLeg:
		return RoleStop
	case leg == ProfitLeg:
		return RoleTakeProfit
	case leg == ForcedLeg:
		return RoleForced
	case leg == PartLeg:
		return RolePart
	default:
		return RolePairedStop
	}
}
