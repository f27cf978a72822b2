package phrase_test

import (
	"testing"

	"hedgehog/exchange/human/phrase"
)

// Commands and the web UI recognize a node of an earlier release by these errors.
func TestErrorsOfEarlierReleasesKeepTheirWording(t *testing.T) {
	for got, want := range map[string]string{phrase.NoSuchAddress: "no such address", phrase.NoRequestIDs: "request_id works when"} {
		if got != want {
			t.Errorf("phrase %q, want %q", got, want)
		}
	}
}
