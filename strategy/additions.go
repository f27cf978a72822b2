package strategy

import (
	"cmp"
	"encoding/json"
	"fmt"

	"hedgehog/exchange/decimal"
)

// Addition is a built-in strategy, a parameter or an exit setting that nodes of the previous release do not know. Such a node would
// refuse the book, and leave its positions without their sales.
type Addition struct {
	Version  ClusterVersion
	Strategy string // "" for an exit setting
	Name     string // as in JSON; "" for the whole strategy
	// Above is the highest value that the previous release accepts for a parameter. 0: it does not know the name.
	Above decimal.Decimal
}

// Additions are all that came after Oldest. A command that sets one has its version. A node leaves one out of a user's change while
// it stays at its default.
var Additions []Addition

// String returns the name for a message.
func (a Addition) String() string {
	if a.Above.IsZero() {
		return cmp.Or(a.Name, a.Strategy)
	}
	return fmt.Sprintf("%s above %s", a.Name, a.Above)
}

// IsIn reports whether a change of settings sets the addition for a book that has the strategy afterwards.
func (a Addition) IsIn(change json.RawMessage, strategy string) bool {
	if a.Strategy == "" {
		var named map[fieldName]json.RawMessage
		_ = json.Unmarshal(change, &named) // Merge reports what is invalid
		return named[fieldName(a.Name)] != nil
	}
	if a.Name == "" {
		return a.Strategy == strategy
	}
	var given struct{ Params map[string]*decimal.Decimal }
	if a.Strategy != strategy || json.Unmarshal(change, &given) != nil || given.Params[a.Name] == nil {
		return false
	}
	return a.Above.IsZero() || given.Params[a.Name].GreaterThan(a.Above)
}

// VersionOfChange returns the version that a change of settings needs. A script can have a parameter with the name of an addition, so
// parameters count only if the change names their strategy.
func VersionOfChange(change json.RawMessage) ClusterVersion {
	var named struct{ Strategy string }
	_ = json.Unmarshal(change, &named) // Merge reports what is invalid
	version := Oldest
	for _, a := range Additions {
		if a.IsIn(change, named.Strategy) {
			version = max(version, a.Version)
		}
	}
	return version
}
