package node

import (
	"testing"
	"time"

	"hedgehog/exchange"
)

// unmeasured is an exchange whose clock has not been measured yet.
type unmeasured struct{ exchange.Client }

func (unmeasured) Clock() exchange.ClockEstimate { return exchange.ClockEstimate{} }

// With the zero estimate, the time was centuries ago, and the pause until the node's turn to check the account overflowed.
func TestTimeIsTheLocalOneUntilTheClockIsMeasured(t *testing.T) {
	local := time.Unix(1_800_000_000, 0)
	exchangeTime := connection{client: unmeasured{}}.clock(func() time.Time { return local })
	if got := exchangeTime().Time(); !got.Equal(local) {
		t.Errorf("the time is %v, want %v", got, local)
	}
}
