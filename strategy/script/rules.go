package script

import (
	"encoding/json"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// rules is the strategy of a script with entry and exit. It needs neither Starlark nor the child.
type rules struct {
	*series.Rules
	warning string
}

func newRules(g *series.Graph, m strategy.Market) *rules {
	r := &rules{Rules: series.NewRules(g, m)}
	if g.Short.Entry != 0 {
		r.warning = ShortWarning(m.Symbol.Name)
	}
	return r
}

// Warning says which rules do not apply in the market, or returns "".
func (r *rules) Warning() string { return r.warning }

// rulesMemory is the memory of series.Rules as a dictionary, since another version of the script can get it as m.memory.
type rulesMemory struct {
	Held exchange.Micros `json:"held_us"`
}

// Decide implements strategy.Strategy.
func (r *rules) Decide(in *strategy.Input) (plan strategy.Plan, _ error) {
	memory, _ := in.Memory.(rulesMemory)
	if stored, ok := in.Memory.(json.RawMessage); ok {
		var decoded rulesMemory
		_ = json.Unmarshal(stored, &decoded) // that of a version with decide counts as none
		memory = decoded
	}
	if held := r.Plan(&plan, in, memory.Held); held != memory.Held {
		plan.Memory = rulesMemory{held}
	}
	return plan, nil
}
