package exchange_test

import (
	"testing"

	"hedgehog/exchange"
)

func TestClientWithoutTraitsGetsNoDefaultsOfAnotherExchange(t *testing.T) {
	var traits exchange.Traits
	if traits.Validate() == nil {
		t.Error("trade ids count as consecutive")
	}
	if traits.Archive.HasPerpetuals() || exchange.Archive("other").HasPerpetuals() {
		t.Error("an unknown archive has perpetuals")
	}
}
