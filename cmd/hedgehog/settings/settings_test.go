package settings_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/settings"
	"hedgehog/strategy/builtin"
)

func TestHelpShowsWhatANewStrategyGets(t *testing.T) {
	for _, d := range builtin.Definitions() {
		for _, p := range d.Params {
			value, stored := d.Initial(nil)[p.Name]
			if !stored {
				value = p.Default
			}
			if want := fmt.Sprintf("  %s=%s  %s", p.Name, p.Text(value), p.Help); !strings.Contains(settings.Strategies(), want) {
				t.Errorf("the help of %s lacks %q", d.Name, want)
			}
		}
	}
}
