package script

import (
	"errors"
	"slices"

	"go.starlark.net/starlark"

	"hedgehog/strategy/series"
)

// openPosition is the value whose fields are the series of the open position.
type openPosition struct {
	opaque
	builder *builder
}

var errPositionInDecide = errors.New("position is for scripts with entry and exit: in decide, use m.entry and m.opened")

func (openPosition) String() string { return "position" }
func (openPosition) Type() string   { return "position" }
func (openPosition) AttrNames() []string {
	return []string{"age", "entered", "entry", "high", "low", "price", "profit"}
}

// Truth implements starlark.Value. It cannot return an error, so the script fails later.
func (p openPosition) Truth() starlark.Bool {
	p.builder.noteMisuse("position is not a condition: entry applies only while nothing is held, and exit only while something is")
	return false
}

// Attr implements starlark.HasAttrs.
func (p openPosition) Attr(name string) (starlark.Value, error) {
	switch {
	case p.builder.owner.program.decides:
		return nil, errPositionInDecide
	case !slices.Contains(p.AttrNames(), name):
		return nil, starlark.NoSuchAttrError("position has no ." + name + ": want position.entry, position.profit, position.age, position.high, position.low, position.price or position.entered(name)")
	case name == "entered":
		return starlark.NewBuiltin("position.entered", p.builder.entered), nil
	}
	return p.builder.value(p.builder.Position(series.Op("position." + name)))
}
