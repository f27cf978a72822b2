package integration_test

import (
	"context"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// watched has an event of each kind, by topic, as sent by a node.
var watched = map[string]string{
	"TRADE_EVENTS:XRPETH": `{"symbol":"XRPETH","trade_id":7,"price":"0.0014","quantity":"12","trade_time":1570795200000000,"source":"live"}`,
	"ORDERS:XRPETH":       `{"symbol":"XRPETH","order_id":3,"side":"BUY","status":"PARTIALLY_FILLED","price":"0.0014","original_quantity":"12","executed_quantity":"5","update_time":1570795200000000}`,
	"OHLC:XRPETH":         `{"symbol":"XRPETH","minutes":5,"start_time":1570795200000000,"open":"1","high":"4","low":"0.5","close":"2","volume":"9","trades":3}`,
	"POSITIONS:XRPETH":    `{"symbol":"XRPETH","book":"naive","number":10,"held":"0","orders":[{"side":"BUY","type":"LIMIT","status":"NEW","state":"open","price":"0.0014","original_quantity":"12"}]}`,
	"SETTINGS:XRPETH":     `{"book":"naive","strategy":"naive","status":"on","budget":"10","params":{"profit_target":"0.2"},"stop_loss":"0.05"}`,
	"RULES:XRPETH":        `{"symbol":"XRPETH","status":"HALT","quote_asset":"ETH","filters":{"tick_size":"0.00000001","step_size":"1","min_notional":"0.005"}}`,
}

func TestWatchFormatsEveryKindOfEvent(t *testing.T) {
	for topic, want := range map[string]string{
		"TRADE_EVENTS:XRPETH": "2019-10-11 12:00:00.000 UTC  trade 7  0.0014 × 12\n",
		"ORDERS:XRPETH":       "2019-10-11 12:00:00.000 UTC  order 3  buy 12 at 0.0014  partially filled, 5 filled\n",
		"OHLC:XRPETH":         "2019-10-11 12:00:00.000 UTC  5 min  open 1  high 4  low 0.5  close 2  volume 9  trades 3\n",
		"POSITIONS:XRPETH":    "naive 10  buying  holds 0  orders buy 12 at 0.0014\n",
		"SETTINGS:XRPETH":     "naive trading, budget 10, profit_target 20 %, stop_loss 5 %\n",
		"RULES:XRPETH":        "trading halted by the exchange  tick 0.00000001  step 1  minimum value 0.005 ETH\n",
	} {
		t.Run(topic, func(t *testing.T) {
			node := commandtest.NewNode(t)
			node.Lines = []string{`{"topic":"` + topic + `","event":` + watched[topic] + `}`}
			if got := programtest.MustRun(t, "watch", strings.ToLower(topic), "--count", "1", "--node", node.URL); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestWatchMarksTradesThatAreNotLive(t *testing.T) {
	node := commandtest.NewNode(t)
	trade := strings.Replace(watched["TRADE_EVENTS:XRPETH"], `"live"`, `"replay"`, 1)
	node.Lines = []string{`{"topic":"TRADE_EVENTS:XRPETH","event":` + trade + `}`}
	want := "2019-10-11 12:00:00.000 UTC  trade 7  0.0014 × 12  (replay)\n"
	if got := programtest.MustRun(t, "watch", "TRADE_EVENTS:XRPETH", "--count", "1", "--node", node.URL); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWatchReportsSkippedEvents(t *testing.T) {
	node := commandtest.NewNode(t)
	event := `{"topic":"ORDERS:XRPETH","event":` + watched["ORDERS:XRPETH"] + `}`
	node.Lines = []string{event, "", `{"dropped":4}`, event, event}
	t.Setenv("HEDGEHOG_NODE", node.URL)

	lines := strings.Split(programtest.MustRun(t, "watch", "ORDERS:XRPETH", "--count", "2"), "\n")
	if len(lines) != 4 || lines[1] != "(4 events skipped)" {
		t.Errorf("printed lines %q", lines)
	}
	raw := programtest.MustRun(t, "watch", "ORDERS:XRPETH", "--count", "2", "--json")
	if want := event + "\n{\"dropped\":4}\n" + event + "\n"; raw != want {
		t.Errorf("JSON lines %q, want %q", raw, want)
	}
}

func TestWatchFailsWhenTheNodeStops(t *testing.T) {
	node := commandtest.NewNode(t)
	r := programtest.Run(t.Context(), "watch", "ORDERS:XRPETH", "--node", node.URL)
	programtest.CheckFailure(t, r, program.ExitFailure, "watch ORDERS:XRPETH: the node closed the connection; it may be stopping")
}

func TestWatchReportsInvalidLines(t *testing.T) {
	node := commandtest.NewNode(t)
	node.Lines = []string{`{"event":{"trade_id":"seven"}}`}
	r := programtest.Run(t.Context(), "watch", "TRADE_EVENTS:XRPETH", "--node", node.URL)
	if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, `watch TRADE_EVENTS:XRPETH: event {"trade_id":"seven"}: `) {
		t.Errorf("exit code %d, errors %q", r.Code, r.Stderr)
	}
}

func TestInterruptedWatchIsNoFailure(t *testing.T) {
	node := commandtest.NewNode(t)
	node.Endless = true
	node.Lines = []string{`{"event":` + watched["ORDERS:XRPETH"] + `}`}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var errors strings.Builder
	if code := program.Run(ctx, commandtest.OnWrite(interrupt), &errors, []string{"watch", "ORDERS:XRPETH", "--node", node.URL}); code != program.ExitOK || errors.Len() > 0 {
		t.Errorf("exit code %d, errors %q", code, errors.String())
	}
}
