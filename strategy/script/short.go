package script

import (
	"errors"
	"fmt"
	"strings"

	"go.starlark.net/resolve"
	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// sellShort implements sell_short(…). It is a function because new result names would change existing scripts.
func (b *builder) sellShort(_ *starlark.Thread, f *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	switch {
	case b.owner.program.decides:
		return nil, errors.New("sell_short: a script with decide cannot sell short: use entry and exit conditions instead")
	case b.Short.Entry != 0:
		return nil, errors.New("sell_short: call it once, and join several conditions with or")
	}
	var entry, exit, stop, target, trail, size starlark.Value
	err := starlark.UnpackArgs(f.Name(), args, kwargs, "entry?", &entry, "exit?", &exit, "stop?", &stop, "target?", &target, "trail?", &trail, "size?", &size)
	if err != nil {
		return nil, fmt.Errorf("%w: want entry, exit, stop, target, trail or size", err)
	}
	if !isSet(entry) || !isSet(exit) {
		return nil, errors.New("sell_short: want an entry and an exit, as in sell_short(entry = fast < slow, exit = fast > slow); " +
			"use exit = False if only a stop or the exits close the position")
	}
	if err := b.read(starlark.StringDict{"entry": entry, "exit": exit, "stop": stop, "target": target, "trail": trail, "size": size}, true); err != nil {
		return nil, fmt.Errorf("sell_short: %w", err)
	}
	return starlark.None, nil
}

// readBesideShort reads the results of a script that has called sell_short. It needs no long rules.
func (b *builder) readBesideShort(globals starlark.StringDict) error {
	if b.Short.Size == 0 {
		if err := b.read(starlark.StringDict{"size": globals["size"]}, true); err != nil {
			return err
		}
	}
	if isSet(globals["entry"]) {
		if err := b.read(globals, false); err != nil {
			return err
		}
		if b.Entry == b.Short.Entry && globals["entry"] != starlark.False {
			return errors.New("entry is also the entry of sell_short, so neither would ever open a position: " +
				"the variable entry is for long positions, so rename it if the script only sells short")
		}
		return checkMarketOrders(&b.Results)
	}
	for _, r := range results { // a stop that is ignored would go unnoticed
		if v := globals[r.name]; isSet(v) && r.name != "size" {
			if node, err := b.result(v, r.condition, r.exit, false); err != nil || node != *r.node(&b.Short) {
				return fmt.Errorf("%s is for long positions, but the script has no entry: add one, or use only the arguments of sell_short", r.name)
			}
		}
	}
	b.Entry = b.Bool(false)
	return nil
}

// checkMarket returns an error if a script cannot trade a symbol. g is nil for a script with decide.
func checkMarket(g *series.Graph, symbol *exchange.Symbol) error {
	switch {
	case !symbol.Perpetual():
		return nil
	case g == nil:
		return errors.New("a script with decide cannot trade a perpetual: use entry, exit and sell_short instead, or choose a spot symbol")
	default:
		return checkMarketOrders(&g.Results)
	}
}

func checkMarketOrders(r *series.Results) error {
	if r.EntryPrice != 0 || r.ExitPrice != 0 {
		return errors.New("a script with entry_price or exit_price cannot trade a perpetual or sell short: remove them to use market orders")
	}
	return nil
}

// SpotOnly reports whether a script's text defines a global name that rules out perpetuals. It does not run the script.
func SpotOnly(source string) (found bool) {
	walkResolved(source, func(n syntax.Node) bool {
		if id, ok := n.(*syntax.Ident); ok && (id.Name == "decide" || id.Name == "entry_price" || id.Name == "exit_price") {
			binding, ok := id.Binding.(*resolve.Binding)
			found = found || ok && binding.Scope == resolve.Global
		}
		return !found
	})
	return found
}

// SellsShort reports whether a script's text uses sell_short. A name that the script defines itself does not count.
func SellsShort(source string) bool { return uses(source, "sell_short") }

// CallsCandles reports whether a script's text uses candles, with which it can read other symbols.
func CallsCandles(source string) bool { return uses(source, "candles") }

// uses reports whether a script's text has a predeclared name.
func uses(source, predeclared string) (found bool) {
	if strings.Contains(source, predeclared) {
		walkResolved(source, func(n syntax.Node) bool {
			name, ok := n.(*syntax.Ident)
			found = found || ok && isPredeclared(name, predeclared)
			return !found
		})
	}
	return found
}

// ShortWarning returns the warning for a script that sells short, or "" if the symbol allows that.
func ShortWarning(symbol string) string {
	if exchange.IsPerpetual(symbol) {
		return ""
	}
	return "sell_short opens nothing on a spot symbol: short positions need a perpetual, such as " + strategy.SuggestPerpetual(symbol)
}
