package script

import "testing"

func TestSlowDecisionsExceededTheLimitTogether(t *testing.T) {
	const source = "timeframe = \"1m\"\nwarmup = 1\ndef decide(m):\n    for i in range(100000): pass"
	c := newInterpreter(t.Context())
	if r := c.respond(&request{Name: "x", Source: source, Load: true}); r.Error != "" {
		t.Fatal(r.Error)
	}
	const n = 512
	var inputs []float64
	for i := range n {
		inputs = append(inputs, 1, float64(i+1)*60e6, 0, 1, 1, 1, 1, 1, 1) // price, time, no reset, and one candle
	}
	if r := c.respond(&request{Inputs: inputs}); len(r.Answers) == 0 || len(r.Answers) == n || r.Answers[0].Error != "" {
		t.Errorf("%d answers to %d inputs, want fewer after %s", len(r.Answers), n, maxBatchTime)
	}
}
