package verify_test

import (
	"net/url"
	"strings"
	"testing"
	"testing/synctest"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim/binanceserver"
)

// This exchange fits a stop to the position and the orders only when it is placed. A replaced stop would hide that.
func TestStopThatIgnoresALaterOrderIsADifference(t *testing.T) {
	for question, previous := range map[string]string{"question 8": "question 7", "question 9": "question 8", "question 11": "question 10"} {
		t.Run(question, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := serveBitcoin(t, 250, binanceserver.Faults{}, sawtooth)
				var outdated string // a stop's client id
				a.target.Futures = intercepted{a.target.Futures, func(_ string, params url.Values, send func() ([]byte, error)) ([]byte, error) {
					open := a.engine.OpenOrders(account, perpetual)
					followsStop := params.Has("newClientOrderId") && len(open) == 1
					if followsStop && strings.Contains(a.soFar(), previous) {
						outdated = open[0].ClientID
					}
					body, err := send()
					triggered := strings.Contains(string(body), "FINISHED") || strings.Contains(string(body), "REJECTED")
					isOutdated := outdated != "" && params.Get("clientAlgoId") == outdated
					if !triggered || !isOutdated {
						return body, err
					}
					outdated = ""
					return body, a.overfill(body, decimal.New(1, -3))
				}}
				report := a.check(t)
				if !strings.Contains(report, "DIFFERENT "+question) {
					t.Errorf("no difference in\n%s", report)
				}
			})
		})
	}
}

// sawtooth rises by a tick with each trade, and falls below its former low every 31 seconds.
func sawtooth(id int64) int64 {
	if id%100 == 0 {
		return -110
	}
	return 1
}
