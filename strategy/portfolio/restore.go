package portfolio

import "hedgehog/strategy"

// SkipOldExits keeps Step from acting on the exit of a perpetual's position while a later one holds contracts. A restored book learns
// of such an exit after the signal that has followed it.
func (s *State) SkipOldExits(step *strategy.Step) {
	m := s.Members[step.Symbol]
	for _, p := range step.Positions {
		superseded := p.Number+1 < step.NextNumber && !step.Totals.Held.Equal(p.Signed(p.Held))
		if m != nil && p.Perpetual() && p.Exit != "" && superseded {
			m.Exited = max(m.Exited, p.Number+1)
		}
	}
}
