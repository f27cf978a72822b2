package okx

import (
	"errors"
	"strings"
	"testing"

	"hedgehog/exchange/okx/wire"
)

func FuzzClientIDsAreRestored(f *testing.F) {
	f.Add("k3x9a-0-1q2w3e-7-0-s2v-1", "k3x9a-0-1q2w3e-7-0-s0-12", true)
	f.Add("BUY_Z.1", "Y:/", false)
	f.Add("a-1", "a", true)
	f.Fuzz(func(t *testing.T, stop, profit string, maker bool) {
		first, errFirst := encodeID(stop)
		second, errSecond := encodeID(profit)
		kind := map[bool]byte{true: tagMaker, false: tagTakeProfit}[maker]
		tag, err := encodeTag(kind, first, second)
		if errors.Join(errFirst, errSecond, err) != nil || stop == profit {
			return
		}
		decoded, restored := decodeTag(first, tag)
		if decodeID(first, 1) != stop || decodeID(restored, 1) != profit || decoded != kind || !wire.ValidID(tag, wire.MaxTag) {
			t.Errorf("%q with the tag %q becomes %q and %q, kind %c", first, tag, decodeID(first, 1), decodeID(restored, 1), decoded)
		}
	})
}

func TestIDsThatCannotBeRestoredAreRefused(t *testing.T) {
	for _, id := range []string{"", strings.Repeat("a", 33), strings.Repeat("_", 17), "ord:5", "ä"} {
		if encoded, err := encodeID(id); err == nil {
			t.Errorf("%q becomes %q", id, encoded)
		}
	}
}
