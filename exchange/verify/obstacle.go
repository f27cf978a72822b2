package verify

import (
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/keycheck"
	"hedgehog/exchange/okx/wire"
)

// isObstacle reports whether a request was refused for the API key, the account or the location. That says nothing about how the
// exchange behaves. A refused signature does, once the check of the account has passed with the same secret.
func isObstacle(err error) bool {
	if key, ok := errors.AsType[*exchange.KeyError](err); ok {
		return key.Field == exchange.KeyRejected
	}
	_, ofAccount := errors.AsType[*exchange.ObstacleError](err)
	return ofAccount || errors.Is(err, exchange.ErrRestrictedLocation)
}

// isPause reports whether OKX has refused a request for a state that soon ends, such as the settlement of funding.
func isPause(err error) bool {
	answer, ok := errors.AsType[*wire.Error](err)
	return ok && answer.Paused()
}

// rejectsOrder reports whether the exchange has rejected an order for its own terms, which can be the answer to a question.
func rejectsOrder(err error) bool {
	return errors.Is(err, exchange.ErrOrderRejected) && !isObstacle(err) && !isPause(err)
}

// noteObstacle sets the error with which the run ends.
func (s *session) noteObstacle(err error) {
	if s.obstacle != nil {
		return
	}
	if obstacle, ok := errors.AsType[*exchange.ObstacleError](err); ok {
		s.obstacle = obstacle
		return
	}
	if errors.Is(err, exchange.ErrRestrictedLocation) {
		s.obstacle = fmt.Errorf("%w\n%s", exchange.ErrRestrictedLocation, keycheck.LocationText(err))
		return
	}
	s.obstacle = fmt.Errorf("%w\n%s\n'hedgehog exchange check-key' shows what the key may do",
		exchange.ErrUnauthorized, keycheck.RejectionText(err, s.Perpetuals()))
}
