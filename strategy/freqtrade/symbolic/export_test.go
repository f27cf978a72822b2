package symbolic

import "testing"

// WatchLibrary returns the set of the functions and methods in library.py. Until the test ends, evaluations remove those that they use.
func WatchLibrary(t *testing.T) map[string]bool {
	unused := make(map[string]bool)
	var add func(v Value)
	add = func(v Value) {
		if c, ok := v.(*Class); ok {
			for name, member := range c.attrs.values {
				if is[*function](member) || is[*native](member) {
					unused[c.Name+"."+Text(name)] = true
				}
				add(member)
			}
		}
	}
	err := Evaluate(nil, nil, func(m *Machine) error {
		for _, v := range m.library.vars {
			add(v)
		}
		return nil
	})
	if err != nil || len(unused) == 0 {
		t.Fatalf("library.py has no functions: %v", err)
	}
	onUse = func(member string) { delete(unused, member) }
	t.Cleanup(func() { onUse = nil })
	return unused
}
