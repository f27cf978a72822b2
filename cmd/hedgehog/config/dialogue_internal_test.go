package config

import "testing"

func TestAnOptionIsChosenByItsNumberOrItsName(t *testing.T) {
	for answer, want := range map[string]int{"1": 0, "y": 0, "Yes": 0, "2": 1, "N": 1, "no": 1, "3": -1, "yo": -1, "": -1} {
		if got := optionIndex([]string{"yes", "no"}, answer); got != want {
			t.Errorf("%q chooses %d, want %d", answer, got, want)
		}
	}
	if got := optionIndex([]string{"play money", "real money"}, "r"); got != -1 {
		t.Errorf("a single letter chooses %d", got)
	}
}
