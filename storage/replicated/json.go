package replicated

import (
	jsonv2 "github.com/go-json-experiment/json"
	jsonv1 "github.com/go-json-experiment/json/v1"
)

// These options give the results of encoding/json in less than half of its time.
var (
	lenient = jsonv2.JoinOptions(jsonv1.DefaultOptionsV1(), jsonv1.ReportErrorsWithLegacySemantics(false))
	strict  = jsonv2.JoinOptions(lenient, jsonv2.RejectUnknownMembers(true))
)

// decode decodes a single JSON value.
func decode(data []byte, into any) error { return jsonv2.Unmarshal(data, into, lenient) }

// decodeStrictly is decode, but rejects unknown fields. Its errors are the same on every node.
func decodeStrictly(data []byte, into any) error {
	if jsonv2.Unmarshal(data, into, strict) == nil {
		return nil
	}
	// The library varies the wording of its own errors on purpose. Those of encoding/json take another pass over the data.
	return jsonv2.Unmarshal(data, into, strict, jsonv1.ReportErrorsWithLegacySemantics(true))
}
