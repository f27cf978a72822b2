package symbols

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/storage/replicated"
)

// change is a change of a symbol's rules.
type change struct {
	rules exchange.Symbol // the new ones
	text  string          // what has changed, such as "tick size 0.01 → 0.001"; empty for margin tiers
}

func byName(symbols []exchange.Symbol) map[string]exchange.Symbol {
	m := make(map[string]exchange.Symbol, len(symbols))
	for _, s := range symbols {
		m[s.Name] = s
	}
	return m
}

// changes returns the changes from one exchange info to the next, sorted by symbol.
func changes(before, after map[string]exchange.Symbol) []change {
	var found []change
	for name, now := range after {
		old, listed := before[name]
		switch {
		case !listed:
			found = append(found, change{now, cmp.Or(now.Halted(), "listed by the exchange")})
		case !reflect.DeepEqual(old, now): // much faster than describe
			if text := describe(old, now); text != "" || !reflect.DeepEqual(old.Tiers, now.Tiers) {
				found = append(found, change{now, text})
			}
		}
	}
	for name, old := range before {
		if _, listed := after[name]; !listed {
			old.Status = exchange.StatusDelisted
			found = append(found, change{old, old.Halted()})
		}
	}
	slices.SortFunc(found, func(a, b change) int { return cmp.Compare(a.rules.Name, b.rules.Name) })
	return found
}

// describe returns the differences of status, delisting and filters, or an empty string if there are none.
func describe(before, after exchange.Symbol) string {
	var texts []string
	if before.Status != after.Status {
		texts = append(texts, cmp.Or(after.Halted(), "trading resumed"))
	}
	if before.Delisting != after.Delisting {
		texts = append(texts, cmp.Or(exchange.DelistingNotice(after.Delisting), "delisting withdrawn"))
	}
	old, now := reflect.ValueOf(before.Filters), reflect.ValueOf(after.Filters)
	for i := range old.NumField() {
		if from, to := fmt.Sprint(old.Field(i)), fmt.Sprint(now.Field(i)); from != to {
			name, _, _ := strings.Cut(old.Type().Field(i).Tag.Get("json"), ",")
			texts = append(texts, fmt.Sprintf("%s %s → %s", strings.ReplaceAll(name, "_", " "), from, to))
		}
	}
	return strings.Join(texts, ", ")
}

// replace replaces the rules of all symbols with those that the exchange has at a time. It returns
// the changes, none the first time. Only Run calls it.
func (r *Registry) replace(symbols map[string]exchange.Symbol, at exchange.Micros, perpetualsErr error) []change {
	r.mu.Lock()
	before := r.symbols
	r.mu.Unlock()
	var found []change
	if before != nil {
		found = changes(before, symbols)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.symbols, r.perpetualsErr = symbols, perpetualsErr
	found = slices.DeleteFunc(found, func(c change) bool { return r.skipped[c.rules.Name] != "" }) // not delisted
	for _, c := range found {
		if before[c.rules.Name].Status != c.rules.Status {
			r.since[c.rules.Name] = at
		}
	}
	return found
}

// publish publishes the changes. Those of active symbols are logged and become events of the
// cluster.
func (r *Registry) publish(ctx context.Context, changes []change) error {
	if len(changes) == 0 {
		return nil
	}
	for _, c := range changes {
		if err := r.bus.Publish(ctx, bus.Rules(c.rules.Name), &c.rules); err != nil {
			return err
		}
	}
	active, err := r.db.Replicated.ActiveSettings(ctx)
	if err != nil {
		return err
	}
	for _, c := range changes {
		if c.text != "" && slices.ContainsFunc(active, func(s replicated.Settings) bool { return s.Symbol == c.rules.Name }) {
			r.log.Info("symbol changed at the exchange", "symbol", c.rules.Name, "change", c.text)
			r.member.RulesChanged(c.rules.Name, c.text)
		}
	}
	return nil
}

// Halted returns the reason why the exchange accepts no new orders of the symbol, in one phrase,
// and since when. The reason is empty if it accepts them, or if the exchange info has not been read
// yet. The time is 0 if the first read found the symbol like that.
func (r *Registry) Halted(symbol string) (reason string, since exchange.Micros) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s, listed := r.symbols[symbol]
	switch {
	case r.symbols == nil, r.perpetualsErr != nil && exchange.IsPerpetual(symbol):
		return "", 0
	case !listed && r.skipped[symbol] != "":
		return "no orders, because its exchange info is invalid: " + r.skipped[symbol], 0
	case !listed:
		s.Status = exchange.StatusDelisted
	}
	return s.Halted(), r.since[symbol]
}
