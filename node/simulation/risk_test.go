package simulation_test

import (
	"context"
	"net/http"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// riskManager is a client that changes the limits of the cluster, and halts and resumes trading.
type riskManager struct{ *client }

// act sends one random request to a random node. The request may fail. Most of the time, nothing is halted,
// and the limits are high.
func (a *riskManager) act() {
	w := a.w
	m := w.machines[w.names[a.random.IntN(len(w.names))]]
	method, path, body := http.MethodPost, "/halt", any(api.Halt{})
	switch a.random.IntN(8) {
	case 0:
		levels := []strategy.HaltLevel{strategy.HaltBuying, strategy.HaltBuying, strategy.HaltCancel, strategy.HaltSell}
		body = api.Halt{Level: levels[a.random.IntN(len(levels))]}
	case 1, 2:
		method, path, body = http.MethodPut, "/limits", a.limits()
	case 3:
		method, path, body = http.MethodPut, "/limits", strategy.DefaultLimits()
	case 4, 5:
	default:
		return
	}
	err := w.callAPI(context.Background(), m, method, path, body, nil)
	w.logf("%s: %s %s %+v at %s: %s", a.name, method, path, body, m.name, outcome(err))
}

// limits returns one or two limits that are reached soon. The checker knows the first four. The matrix judges all nine.
func (a *riskManager) limits() strategy.Limits {
	l := strategy.DefaultLimits()
	var asset strategy.AssetLimits
	for range 1 + a.random.IntN(2) {
		switch a.random.IntN(9) {
		case 0:
			asset.Budget = decimal.NewFromInt(int64(500 + a.random.IntN(5000)))
		case 1:
			asset.SymbolBudget = decimal.NewFromInt(int64(200 + a.random.IntN(2000)))
		case 2:
			l.Positions = 1 + a.random.IntN(40)
		case 3:
			l.OrdersPerMinute = 1 + a.random.IntN(200)
		case 4:
			asset.DailyLoss = decimal.New(1+a.random.Int64N(100), -2)
		case 5:
			asset.Drawdown = decimal.New(1+a.random.Int64N(100), -2)
		case 6:
			asset.Reserve = decimal.NewFromInt(initialBalance - 500 - a.random.Int64N(5000))
		case 7:
			l.Distance = decimal.New(1+a.random.Int64N(100), -4)
		case 8:
			l.PriceAge = strategy.Duration(time.Duration(1+a.random.IntN(500)) * time.Millisecond)
		}
	}
	l.Assets = map[string]strategy.AssetLimits{"USDT": asset}
	return l
}
