package backtests

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/klauspost/compress/gzip"

	"hedgehog/data/backtest"
)

// withWarningList converts the JSON of a saved backtest or chart whose result has the field warning. Up to release 0.14, only that
// field had the warnings, as one text. Release 0.15 has saved it beside the list. Other documents are returned as they are.
func withWarningList(content []byte) ([]byte, error) {
	if !bytes.Contains(content, []byte(`"warning":`)) {
		return content, nil
	}
	var document, result map[string]json.RawMessage
	if err := json.Unmarshal(content, &document); err != nil {
		return nil, err
	}
	if json.Unmarshal(document["result"], &result) != nil || result["warning"] == nil {
		return content, nil
	}
	var joined string
	err := json.Unmarshal(result["warning"], &joined)
	if err != nil {
		return nil, err
	}
	delete(result, "warning")
	if result["warnings"] == nil && joined != "" {
		if result["warnings"], err = json.Marshal(splitWarnings(joined)); err != nil {
			return nil, err
		}
	}
	if document["result"], err = json.Marshal(result); err != nil {
		return nil, err
	}
	return json.Marshal(document)
}

// chartWithWarningList is withWarningList for a chart, which is compressed.
func chartWithWarningList(packed []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, fmt.Errorf("read the chart: %w", err)
	}
	content, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("read the chart: %w", err)
	}
	converted, err := withWarningList(content)
	if err != nil {
		return nil, fmt.Errorf("read the chart: %w", err)
	}
	if bytes.Equal(converted, content) {
		return packed, nil
	}
	return compress(json.RawMessage(converted))
}

// example matches the second half of a warning such as "2 of 3 symbols could not always buy; in BTCUSDT, …".
var example = regexp.MustCompile(`^in \S+, `)

func splitWarnings(joined string) (warnings []backtest.Warning) {
	for part := range strings.SplitSeq(joined, "; ") {
		if last := len(warnings) - 1; last >= 0 && example.MatchString(part) {
			warnings[last].Message += "; " + part
		} else {
			warnings = append(warnings, backtest.Warning{Kind: backtest.WarnUnknown, Message: part})
		}
	}
	return warnings
}
