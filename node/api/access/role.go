package access

import "fmt"

// Role determines what a caller may do. Each role includes the lower ones.
type Role int

const (
	// None is the role of unauthenticated callers. They can load the page, log in and check
	// the node's health.
	None Role = iota
	// Read allows reading everything except secrets.
	Read
	// Trade allows starting and stopping the parts of symbols, changing their settings,
	// replays and backtests.
	Trade
	// Admin allows changing the cluster and managing tokens.
	Admin
)

var roleNames = [...]string{None: "none", Read: "read", Trade: "trade", Admin: "admin"}

// String returns the role's name as the API spells it.
func (r Role) String() string {
	if r < None || r > Admin {
		return fmt.Sprintf("Role(%d)", int(r))
	}
	return roleNames[r]
}

// Allows reports whether the role includes the needed one.
func (r Role) Allows(needed Role) bool { return r >= needed }

// ParseRole returns the role with that name: read, trade or admin, which are the roles that a
// token can have.
func ParseRole(name string) (Role, error) {
	for role := Read; role <= Admin; role++ {
		if roleNames[role] == name {
			return role, nil
		}
	}
	return None, fmt.Errorf("role %q: want read, trade or admin", name)
}
