package program_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
)

func TestRefusalsByRelease06AskForAnUpgrade(t *testing.T) {
	for line, refusal := range map[string]string{
		"why XRPUSDT": "no such address: GET /api/v1/why",
		"trade settings XRPUSDT --trailing-from 5%": `invalid settings: change of settings: json: unknown field "trailing_from"`,
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			commandtest.Answer(w, http.StatusBadRequest, api.Problem{Error: refusal})
		}))
		t.Cleanup(node.Close)
		result := programtest.Run(t.Context(), strings.Fields(line+" --node "+node.URL)...)
		programtest.CheckFailureContains(t, result, program.ExitFailure, "upgrade it first")
	}
}
