package api

import (
	"context"

	"hedgehog/strategy"
	"hedgehog/strategy/script/output"
)

// Draft is a script that is not stored: POST /scripts/check.
type Draft struct {
	Source string `json:"source"`
	// The parameters for the exits of the answer. Those that are missing have their defaults. The rest of the check ignores them.
	Params strategy.Params `json:"params,omitempty" value:"fraction"`
}

// ScriptCheck is what "hedgehog strategy check" finds in a script.
type ScriptCheck struct {
	// Errors and warnings. There are no warnings as long as there are errors.
	Findings []output.Finding `json:"findings"`
	Summary  string           `json:"summary"` // the first line of the text at its top
	// Its parameters. There are none if its top level has an error.
	Params []strategy.Param `json:"params"`
	// Length of its candles in minutes. Missing if its top level has an error.
	Minutes int        `json:"minutes,omitempty"`
	Orders  int        `json:"orders"`  // that it has placed on 500 candles of made-up prices
	Printed output.Log `json:"printed"` // what it has printed meanwhile, up to 20 lines
	// The exits that it declares with the parameters of the request. Missing if it declares none, or has an error.
	Exits *strategy.ScriptExits `json:"exits,omitempty"`
	// If the source is a freqtrade strategy, the script that "hedgehog strategy convert" makes of it. The findings then say what
	// it lacks, and how it differs.
	Converted string `json:"converted,omitempty"`
	// The name of the converted script: its class in lower case.
	ConvertedName string `json:"converted_name,omitempty"`
	// The settings with which the converted script trades like the original, written as on the command line: pause, and maybe leverage.
	ConvertedSettings map[string]string `json:"converted_settings,omitempty"`
}

// Example is a script to begin with: GET /scripts/examples.
type Example struct {
	Name    string `json:"name"`
	Summary string `json:"summary"` // what it does, in one sentence
	Source  string `json:"source"`
}

// Capacity is a node's free computing capacity: GET /capacity.
type Capacity struct {
	Node string `json:"node"`
	// How many more processes can start, by their kind, such as "check", "preview", "backtest" and "import". All but
	// "script" are 0 if the node is short of memory.
	Free map[string]int `json:"free"`
}

// CheckScript returns the findings and parameters of a script.
func (c *Client) CheckScript(ctx context.Context, source string) (ScriptCheck, error) {
	return post[ScriptCheck](ctx, c, "/scripts/check", Draft{Source: source})
}

// Capacity returns how much more each node can compute, the one that answers first.
func (c *Client) Capacity(ctx context.Context) ([]Capacity, error) {
	return get[[]Capacity](ctx, c, "/capacity", nil)
}
