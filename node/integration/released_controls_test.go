package integration_test

// These recorded books have been changed by their user, by signals or by a loss limit.

import (
	"fmt"
	"slices"

	"hedgehog/strategy"
)

// total returns the average price and the quantity of purchases.
func total(purchases ...plainOrder) (average, quantity float64) {
	cost := 0.0
	for _, o := range purchases {
		cost += o.price * o.quantity
		quantity += o.quantity
	}
	return cost / quantity, quantity
}

// saleOf returns the order that sells purchases with a profit after two fees of 0.1 %.
func saleOf(profit float64, purchases ...plainOrder) plainOrder {
	average, quantity := total(purchases...)
	return sellAt(average*(1+profit)/0.999/0.999, quantity)
}

// withAddedFunds are the purchases of dealWithAddedFunds, in the order of their fills.
var withAddedFunds = []plainOrder{buyFor(1, 100), buyFor(1, 50), buyFor(0.98, 100), buyFor(0.96, 100), buyFor(0.93, 70)}

// Of its added funds, 50 have bought, and 70 wait for their price. They end with the deal.
var dealWithAddedFunds = releasedBook{
	symbol: "ATOMUSDT", settings: evenSettings,
	recorded: []bookStage{
		dealAt(1).begins(),
		{
			request: `POST /positions/deal {"symbol":"ATOMUSDT","book":"dca","number":0,"spend":"50"}`,
			price:   1, fills: withAddedFunds[1:2], open: append(slices.Clone(withAddedFunds[2:4]), saleOf(0.01, withAddedFunds[:2]...)),
		},
		{
			request: `POST /positions/deal {"symbol":"ATOMUSDT","book":"dca","number":0,"spend":"70","price":"0.93"}`,
			price:   1, open: append(slices.Clone(withAddedFunds[2:]), saleOf(0.01, withAddedFunds[:2]...)),
		},
	},
	continued: []bookStage{
		{price: 0.929, fills: withAddedFunds[2:], open: []plainOrder{saleOf(0.01, withAddedFunds...)}},
		dealAt(1).begins(saleOf(0.01, withAddedFunds...)),
	},
}

var finishingDealWithSafetyOrder = releasedBook{
	symbol: "DOTUSDT", settings: evenSettings,
	recorded: []bookStage{
		dealAt(1).begins(),
		dealAt(1).dips(),
		{request: setStatus("DOTUSDT", strategy.Shutdown), price: 0.97, status: strategy.Shutdown, open: dealAt(1).orders(2)},
	},
	continued: []bookStage{
		{price: 0.95, status: strategy.Shutdown, fills: dealAt(1).purchases()[2:], open: dealAt(1).orders(3)},
		{price: 1.01, status: strategy.Off, fills: dealAt(1).orders(3)},
	},
}

// dealSignal returns the request with a signal for signalledDeal.
func dealSignal(id, action string) string {
	return fmt.Sprintf(`POST /baskets/signalled/signals {"request_id":%q,"symbol":"TRX","action":%q}`, id, action)
}

// Each entry permits one deal, also if it is sent again after the upgrade.
var signalledDeal = releasedBook{
	symbol: "TRXUSDT", settings: evenSettings, basket: "signalled", onSignal: true,
	recorded: []bookStage{{price: 1}, dealAt(1).begins().after(dealSignal("first", "enter_long"))},
	continued: []bookStage{
		dealAt(1).dips(),
		{price: 1.01, fills: []plainOrder{dealAt(1).sale(2)}},
		{request: dealSignal("first", "enter_long"), price: 1.01},
		dealAt(1.01).begins().after(dealSignal("second", "enter_long")),
		{request: dealSignal("exit", "exit_long"), price: 1.01, fills: []plainOrder{sellAt(1.01, 100/1.01)}},
	},
}

// The stop has cancelled its last safety order, which must not return.
var basketAfterStop = releasedBook{
	symbol: "NEARUSDT", settings: evenSettings, basket: "stopped",
	recorded: []bookStage{
		dealAt(1).begins(),
		dealAt(1).dips(),
		{request: "POST /baskets/stopped/stop", price: 0.97, status: strategy.Shutdown, open: []plainOrder{dealAt(1).sale(2)}},
	},
	continued: []bookStage{
		{price: 0.95, status: strategy.Shutdown, open: []plainOrder{dealAt(1).sale(2)}},
		{price: 1.01, status: noBook, fills: []plainOrder{dealAt(1).sale(2)}},
		dealAt(1.01).begins().after("POST /baskets/stopped/start {}"),
	},
}

// scriptOrders are the target and the stop of stoppedScript.
var scriptOrders = lotOrders(1, 1.05, 0.9)

// Its position keeps its exits. The script always wants to buy, but may only after a start.
var stoppedScript = releasedBook{
	symbol: "LTCUSDT", settings: `{"strategy":"script","budget":"100","stop_loss":"0.1","pause":"0s"}`,
	stored: `{"strategy":"script@1","budget":"100","stop_loss":"0.1","pause":"0s"}`,
	script: "timeframe = \"1m\"\nwarmup = 1\nentry = close > 0\nexit = False\ntarget = close * 1.05\n",
	recorded: []bookStage{
		{price: 1, fills: []plainOrder{buyFor(1, 100)}, open: scriptOrders},
		{request: setStatus("LTCUSDT", strategy.Stopping), price: 1, status: strategy.Off, open: scriptOrders},
	},
	continued: []bookStage{
		{price: 0.95, status: strategy.Off, open: scriptOrders},
		{price: 1.06, status: strategy.Off, fills: []plainOrder{sellAt(1.05, 100)}},
		{price: 1, status: strategy.Off},
		{request: `POST /symbols/start {"symbols":["LTCUSDT"]}`, price: 1, fills: []plainOrder{buyFor(1, 100)}, open: scriptOrders},
	},
}

// losingDeals are the deals of dealsThatLose. Each has what the one before it has left of the budget, in whole percent.
var losingDeals = []evenDeal{
	{start: 1, amount: 100, stopLoss: 0.1},
	{start: 0.8, amount: 243 / 3, stopLoss: 0.1},
	{start: 0.7, amount: 216 / 3, stopLoss: 0.1},
}

// falls returns the stage in which both safety orders fill.
func (d evenDeal) falls() bookStage {
	return bookStage{price: d.start * 0.959, fills: d.purchases()[1:], open: d.orders(3)}
}

// soldAt returns the fill of the stop-loss after all purchases.
func (d evenDeal) soldAt(price float64) plainOrder {
	_, quantity := d.holding(3)
	return sellAt(price, quantity)
}

// The daily loss is 50. The first deal exceeds it with 55.50, and the user resumes. The second deal loses 26.50 before the upgrade,
// and the third 34 after it. Only both together reach the limit, so that no fourth deal begins.
var dealsThatLose = releasedBook{
	symbol: "UNIUSDT", settings: `{"strategy":"dca","budget":"300","stop_loss":"0.1","pause":"1m","params":{` + evenPlan + `}}`,
	recorded: []bookStage{
		losingDeals[0].begins(),
		losingDeals[0].falls(),
		{price: 0.8, fills: []plainOrder{losingDeals[0].soldAt(0.8)}},
		losingDeals[1].begins().after(`POST /halt {"level":""}`),
		losingDeals[1].falls(),
		losingDeals[2].begins(losingDeals[1].soldAt(0.7)),
	},
	continued: []bookStage{
		losingDeals[2].falls(),
		{price: 0.58, fills: []plainOrder{losingDeals[2].soldAt(0.58)}},
		{price: 0.58},
	},
}

// It has no safety orders while dealsThatLose has reached the daily loss.
var dealBesideLosses = releasedBook{
	symbol: "DOTUSDT", settings: evenSettings,
	recorded: []bookStage{
		dealAt(1).begins(),
		dealAt(1).begins().unchanged(),
		{price: 1, open: []plainOrder{dealAt(1).sale(1)}},
		{price: 1, open: dealAt(1).orders(1)},
	},
	continued: []bookStage{
		dealAt(1).dips(),
		{price: 0.979, open: []plainOrder{dealAt(1).sale(2)}},
		{price: 1.01, fills: []plainOrder{dealAt(1).sale(2)}},
	},
}
