package okx

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange/okx/wire"
)

// OKX allows only letters and digits in client order ids. Z stands for a hyphen, which is common in those of traders. Y
// escapes the other characters.
var (
	escaper   = strings.NewReplacer("-", "Z", "Y", "YY", "Z", "YZ", ".", "Y1", ":", "Y2", "/", "Y3", "_", "Y4")
	unescaper = strings.NewReplacer("Z", "-", "YY", "Y", "YZ", "Z", "Y1", ".", "Y2", ":", "Y3", "/", "Y4", "_")
)

// unnamed and the order id are the client order id of an order that has none, such as one from the exchange's website.
const unnamed = "ord:"

// encodeID returns the exchange's form of a client order id.
func encodeID(clientID string) (string, error) {
	encoded := escaper.Replace(clientID)
	if encoded == "" || !wire.ValidID(encoded, wire.MaxClientID) || strings.HasPrefix(clientID, unnamed) {
		return "", fmt.Errorf("client order id %.50q: want at most %d letters, digits and hyphens, and no %q at the start", clientID, wire.MaxClientID, unnamed)
	}
	return encoded, nil
}

// decodeID returns the client order id of the order with the id. If encoded is no result of encodeID, the order is unnamed.
func decodeID(encoded string, id int64) string {
	clientID := unescaper.Replace(encoded)
	if again, err := encodeID(clientID); err != nil || again != encoded {
		return unnamed + formatID(id)
	}
	return clientID
}

// An OCO has the client order id of its stop-loss. Its tag describes the other order: a letter for the type, a digit in base
// 36 for the number of characters that both encoded ids start with, and the rest of its id.
const (
	tagMaker      = 'L' // an exchange.LimitMaker
	tagTakeProfit = 'P'
)

// ProfitOffset is what the second order of an OCO adds to the id of the algo order. The lowest 12 bits of OKX's ids count the
// orders of one server in a millisecond, which are far fewer. The sum keeps its place in a list that is sorted by id.
const ProfitOffset = 2048

// encodeTag returns the tag of an OCO. The ids are encoded.
func encodeTag(kind byte, stopID, profitID string) (string, error) {
	common := 0
	for common < min(len(stopID), len(profitID)) && stopID[common] == profitID[common] {
		common++
	}
	tag := string(kind) + strconv.FormatInt(int64(common), 36) + profitID[common:]
	if len(tag) > wire.MaxTag {
		return "", fmt.Errorf("the client order ids of an OCO: want them to differ only in the last %d characters", wire.MaxTag-2)
	}
	return tag, nil
}

// decodeTag reverses encodeTag. It returns zero values if the tag is from another program.
func decodeTag(stopID, tag string) (kind byte, profitID string) {
	if len(tag) < 2 || !slices.Contains([]byte{tagMaker, tagTakeProfit, tagMakerV09, tagTakeProfitV09}, tag[0]) {
		return 0, ""
	}
	common, err := strconv.ParseUint(tag[1:2], 36, 8)
	if err != nil || int(common) > len(stopID) {
		return 0, ""
	}
	kind, profitID = tag[0], stopID[:common]+tag[2:]
	if again, _ := encodeTag(kind, stopID, profitID); again != tag || profitID == stopID {
		return 0, ""
	}
	return kind, profitID
}
