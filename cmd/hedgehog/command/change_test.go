package command_test

import (
	"encoding/json"
	"testing"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

func TestChangeNamedFieldsThatOnlyNodesSet(t *testing.T) {
	for _, tt := range []struct{ name, earlier, change, want string }{
		{"start after finish", `{"status":"shutdown"}`, `{"status":"on"}`, "dca trading, budget 1000"},
		{"same pause", `{}`, `{"pause":"10m"}`, "dca trading, budget 1000, pause after each deal"},
		{"same pause again", `{"pause":"10m"}`, `{"pause":"10m"}`, "dca trading, budget 1000"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			running := strategy.DefaultSettings("dca")
			running.Status = strategy.On
			before, err := running.Merge(json.RawMessage(tt.earlier))
			if err != nil {
				t.Fatal(err)
			}
			after, err := before.Merge(json.RawMessage(tt.change))
			if err != nil {
				t.Fatal(err)
			}
			budget := api.Budget{Given: after.Budget, Present: after.Budget}
			if got := command.FormatBookChange(before, after, budget, nil); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
