package optimize

import (
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange/human"
	"hedgehog/exchange/human/phrase"
	"hedgehog/strategy"
)

// maxNamed is how many of the combinations that were left out a report names.
const maxNamed = 5

// leftOut collects the combinations that have no trial, because the strategy does not allow them.
type leftOut struct {
	all   map[int]bool // each window can propose the same one
	named []string
}

func (l *leftOut) add(c *Config, combination int, reason error) {
	if l.all == nil {
		l.all = make(map[int]bool)
	}
	if !l.all[combination] && len(l.named) < maxNamed {
		settings := space(c.Parameters).settings(c.Backtest.Settings, combination)
		values := make([]string, len(c.Parameters))
		for i, p := range c.Parameters {
			text := Format(&settings, p.Name)
			if choices := c.Backtest.Definition.Choices()[p.Name]; choices != nil {
				text = strategy.Param{Choices: choices}.Text(settings.Params[p.Name])
			}
			values[i] = p.Name + " " + text
		}
		l.named = append(l.named, fmt.Sprintf(phrase.LeftOut+" %s: %s", strings.Join(values, ", "),
			strings.ReplaceAll(reason.Error(), "\n", "; ")))
	}
	l.all[combination] = true
}

// warnings returns a line for each of the first combinations, and one that counts the others.
func (l *leftOut) warnings() []string {
	lines := slices.Clone(l.named)
	if more := len(l.all) - len(l.named); more > 0 {
		lines = append(lines, phrase.LeftOut+" "+human.Count(more, "more combination")+" that the strategy does not allow")
	}
	return lines
}
