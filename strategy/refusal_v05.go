package strategy

import (
	"encoding/json"
	"strings"
)

// For returns the refusal as a cluster of a version has it. Without RefusalValues, that is only its kind and the message of that version.
func (r *Refusal) For(v ClusterVersion) *Refusal {
	if v.Has(RefusalValues) {
		return r
	}
	return &Refusal{Kind: r.Kind, Text: r.message(v)}
}

// unmarshalMessage reads a refusal from a JSON string, which starts with the kind.
func (r *Refusal) unmarshalMessage(data []byte) error {
	err := json.Unmarshal(data, &r.Text)
	r.Kind, _, _ = strings.Cut(r.Text, ":")
	return err
}

// resumeAdvice returns Resume in the wording of a version.
func (v ClusterVersion) resumeAdvice() string {
	switch {
	case !v.Has(RecoveryExplained):
		return "'hedgehog resume'"
	case !v.Has(RefusalValues):
		return "'hedgehog resume', which resets the limits of losses"
	default:
		return Resume
	}
}

// drawdownEnd says what ends a drawdown limit in a version.
func (v ClusterVersion) drawdownEnd() string {
	if !v.Has(LossLimitsLast) {
		return "it has risen, or until " + v.resumeAdvice()
	}
	return v.resumeAdvice()
}

// slots returns the word for a basket's slots in a refusal. Clusters without RefusalValues store it.
func (v ClusterVersion) slots() string {
	if !v.Has(RefusalValues) {
		return "places"
	}
	return "slots"
}
