package problems

import (
	"context"
	"errors"
	"fmt"

	"hedgehog/exchange"
)

// NotChecked returns the warning that an error has prevented a check, or none if err is nil.
func NotChecked(what string, err error) []string {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, exchange.ErrRateLimited):
		return []string{fmt.Sprintf("Not checked: %s. The exchange has not answered in time, or its rate limit is used up.", what)}
	default:
		return []string{fmt.Sprintf("Not checked: %s (%v).", what, err)}
	}
}
