package script

import (
	"encoding/json"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// rules is the strategy of a script with entry and exit. It needs neither Starlark nor the child.
type rules struct{ *series.Rules }

// rulesMemory is the memory of series.Rules as a dictionary, since another version of the script can get it as m.memory.
type rulesMemory struct {
	Held exchange.Micros `json:"held_us"`
}

// Decide implements strategy.Strategy.
func (r *rules) Decide(in *strategy.Input) (strategy.Plan, error) {
	memory, _ := in.Memory.(rulesMemory)
	if stored, ok := in.Memory.(json.RawMessage); ok {
		var decoded rulesMemory
		_ = json.Unmarshal(stored, &decoded) // that of a version with decide counts as none
		memory = decoded
	}
	plan, held := r.Plan(in, memory.Held)
	if held != memory.Held {
		plan.Memory = rulesMemory{held}
	}
	return plan, nil
}
