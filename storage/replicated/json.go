package replicated

import (
	"bytes"
	"encoding/json"
	"fmt"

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
	// The library varies the wording of its errors on purpose, so they come from encoding/json.
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return err
	}
	_, _ = d.Token() // the only other cause
	return fmt.Errorf("unexpected data after byte %d", d.InputOffset())
}
