package socket

import (
	"testing"

	"pgregory.net/rapid"
)

func TestOutboxIsLimitedAndKeepsOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const limit = 5
		o := newOutbox(limit)
		var next, taken byte
		var waiting int
		var spare []queuedFrame
		t.Repeat(map[string]func(*rapid.T){
			"push": func(t *rapid.T) {
				if o.push(queuedFrame{opcode: next}) {
					next++
					waiting++
				} else if waiting != limit {
					t.Fatalf("refused with %d of %d frames queued", waiting, limit)
				}
				if waiting > limit {
					t.Fatalf("%d frames queued", waiting)
				}
			},
			"take": func(t *rapid.T) {
				items, _ := o.take(spare)
				for _, i := range items {
					if i.opcode != taken {
						t.Fatalf("took %d, want %d", i.opcode, taken)
					}
					taken++
				}
				spare, waiting = items, 0
				if taken != next {
					t.Fatalf("took up to %d of %d", taken, next)
				}
			},
		})
	})
}
