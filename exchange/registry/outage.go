package registry

import "hedgehog/exchange/okx/wire"

// OutageTexts returns the parts of the exchanges' own error messages by which a slow or busy exchange shows.
func OutageTexts() []string {
	return append(wire.OutageTexts(), "status 5", "status 418", "status 429")
}
