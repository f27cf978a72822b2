package data_test

import (
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/data"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
)

func TestReplay(t *testing.T) {
	node := commandtest.NewNode(t)
	t.Setenv("HEDGEHOG_NODE", node.URL)
	node.Lines = []string{
		`{"symbol":"XRPETH","published":0,"done":false}`,
		`{"symbol":"XRPETH","published":7,"at_us":1570795200000000,"done":true}`,
	}
	if got, want := programtest.MustRun(t, "data", "replay", "xrpeth"), "7 trades replayed, up to 2019-10-11 12:00:00.000 UTC\n"; got != want {
		t.Errorf("printed %q, want %q", got, want)
	}
	var last api.ReplayProgress
	text := programtest.MustRun(t, "data", "replay", "XRPETH", "--from", "2019-10-11", "--to", "2019-10-12", "--speed", "max", "--json")
	if err := json.Unmarshal([]byte(text), &last); err != nil || !reflect.DeepEqual(last, api.ReplayProgress{Symbol: "XRPETH", Published: 7, AtUS: commandtest.Noon, Done: true}) {
		t.Errorf("printed %s: %+v, %v", text, last, err)
	}
	programtest.MustRun(t, "data", "replay", "XRPETH", "--speed", "lockstep")
	programtest.MustRun(t, "data", "replay", "XRPETH", "--speed", "60x")
	want := []string{
		`{"symbol":"XRPETH","speed":1}`,
		`{"symbol":"XRPETH","from_us":1570752000000000,"to_us":1570838400000000,"speed":0}`,
		`{"symbol":"XRPETH","speed":0,"lockstep":true}`,
		`{"symbol":"XRPETH","speed":60}`,
	}
	if !slices.Equal(node.Changes, want) {
		t.Errorf("asked %q\nwant %q", node.Changes, want)
	}
}

func TestReplayFailsIfTheNodeRefusesOrStops(t *testing.T) {
	for _, test := range []struct {
		refusal string
		lines   []string
		want    string
	}{
		{"not possible now: XRPETH is being replayed", nil, "not possible now: XRPETH is being replayed"},
		{"", []string{`{"published":7,"error":"disk is broken"}`}, "replay XRPETH: disk is broken"},
		{"", []string{`{"published":7}`}, "replay XRPETH: the node closed the connection; it may be stopping"},
		{"", []string{`seven`}, `replay XRPETH: line "seven": invalid character 's' looking for beginning of value`},
	} {
		node := commandtest.NewNode(t)
		node.Refusal, node.Lines = test.refusal, test.lines
		programtest.CheckFailure(t, programtest.Run(t.Context(), "data", "replay", "XRPETH", "--node", node.URL), program.ExitFailure, test.want)
	}
}

func TestInterruptedReplaySaysHowToContinue(t *testing.T) {
	node := commandtest.NewNode(t)
	node.Endless = true
	node.Lines = []string{`{"published":7,"at_us":1570795200000001}`}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	client, err := api.NewClient(node.URL)
	if err != nil {
		t.Fatal(err)
	}
	last, err := client.Replay(ctx, api.Replay{Symbol: "XRPETH"}, func(api.ReplayProgress) { interrupt() })
	if !errors.Is(err, context.Canceled) || last.Published != 7 || last.AtUS != commandtest.Noon+1 {
		t.Fatalf("%+v, %v", last, err)
	}
	want := "interrupted: 7 trades replayed, up to 2019-10-11 12:00:00.000 UTC; continue with --from 2019-10-11T12:00:00.000001Z"
	if got := data.ReplayInterrupted(last, time.UTC).Error(); got != want {
		t.Errorf("said %q, want %q", got, want)
	}
	node.Changes, node.Endless = nil, false
	programtest.Run(t.Context(), "data", "replay", "XRPETH", "--from", "2019-10-11T12:00:00.000001Z", "--node", node.URL)
	if want := `{"symbol":"XRPETH","from_us":1570795200000001,"speed":1}`; !slices.Equal(node.Changes, []string{want}) {
		t.Errorf("which asks for %q, want %s", node.Changes, want)
	}
}

func TestReplayErrors(t *testing.T) {
	for args, want := range map[string]string{
		"":                        "no symbol given",
		"XRPETH BNBBTC":           "want one symbol, not 2",
		"XRPETH --speed fast":     `--speed "fast": want max, lockstep or a factor above 0`,
		"XRPETH --speed 0":        `--speed "0": want max, lockstep or a factor above 0`,
		"XRPETH --from yesterday": `--from "yesterday": want a date`,
	} {
		r := programtest.Run(t.Context(), append([]string{"data", "replay"}, strings.Fields(args)...)...)
		if r.Code != program.ExitUsage || !strings.HasPrefix(r.Stderr, "hedgehog: "+want) {
			t.Errorf("%q: %+v, want %s…", args, r, want)
		}
	}
}
