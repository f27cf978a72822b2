package symbols

// Distinct returns the symbols or patterns of a request in their order, each once, so that repetitions cause no work.
func Distinct(names []string) (once []string) {
	seen := make(map[string]bool)
	for _, name := range names {
		if !seen[name] {
			seen[name] = true
			once = append(once, name)
		}
	}
	return once
}
