package control

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"hedgehog/node/app/service"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// resolveAdditions returns a change of books without the additions that stay at their defaults, since forms send every field. It
// returns an error if the change has another one that a node does not know. Otherwise the change names that addition's strategy,
// which gives its command the addition's version.
func (st *Settings) resolveAdditions(change json.RawMessage, books []strategy.Settings) (json.RawMessage, error) {
	changed := make([]strategy.Settings, len(books))
	for i, before := range books {
		var err error
		if changed[i], err = before.Merge(change); err != nil {
			return nil, fmt.Errorf("%w: %w", service.ErrSettings, err)
		}
	}
	for _, a := range strategy.Additions {
		gets := func(s strategy.Settings) bool { return a.IsIn(change, s.Strategy) }
		isOther := func(s strategy.Settings) bool { return !gets(s) }
		uses := func(s strategy.Settings) bool { return usesAddition(&s, a) }
		switch {
		case !slices.ContainsFunc(changed, gets):
			continue
		case a.Name == "": // a change that gives a book this strategy names it
			if err := st.member.CheckKnown(a.Version); err != nil && strategy.VersionOfChange(change) == a.Version {
				return nil, fmt.Errorf("%s is new in this release: %w", a, err)
			}
			continue
		case slices.ContainsFunc(changed, isOther):
			return nil, fmt.Errorf("%w: %s is for %s, and it has other strategies too: choose one with --book", service.ErrSettings, a, a.Strategy)
		case !slices.ContainsFunc(slices.Concat(books, changed), uses):
			change = withoutAddition(change, a)
			continue
		}
		if err := st.member.CheckKnown(a.Version); err != nil {
			return nil, fmt.Errorf("%s is new in this release: %w", a, err)
		}
		if a.Strategy != "" {
			change = withField(change, "strategy", json.RawMessage(strconv.Quote(a.Strategy)))
		}
	}
	return change, nil
}

// usesAddition reports whether a book has another value for an addition than its default.
func usesAddition(s *strategy.Settings, a strategy.Addition) bool {
	if a.Strategy == "" {
		return !strategy.FindExitSetting(a.Name).Get(&s.Exits).IsZero()
	}
	definition, err := builtin.Find(s.Strategy)
	value, isSet := s.Params[a.Name]
	differs := func(p strategy.Param) bool { return p.Name == a.Name && !p.Default.Equal(value) }
	return err == nil && isSet && slices.ContainsFunc(definition.Params, differs)
}

func withoutAddition(change json.RawMessage, a strategy.Addition) json.RawMessage {
	if a.Strategy == "" {
		return withField(change, a.Name, nil)
	}
	var given struct{ Params map[string]json.RawMessage }
	_ = json.Unmarshal(change, &given) // it is valid
	delete(given.Params, a.Name)
	params, _ := json.Marshal(given.Params) // all values are valid JSON
	return withField(change, "params", params)
}
