package examples_test

import (
	"path/filepath"
	"testing"

	"hedgehog/strategy/script"
	"hedgehog/strategy/script/examples"
)

func TestAllHasEveryFileWithItsSummary(t *testing.T) {
	all := examples.All()
	if files, err := filepath.Glob("*.star"); err != nil || len(files) != len(all) || all[0].Source != examples.First {
		t.Errorf("%d examples, but the files %v, %v", len(all), files, err)
	}
	for _, s := range all {
		if d, err := script.Local(t.Context(), s, nil); err != nil || d.Summary != s.Summary {
			t.Errorf("%s with the summary %q: %+v, %v", s.Name, s.Summary, d, err)
		}
	}
}
