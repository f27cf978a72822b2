package integration_test

import (
	"fmt"
	"slices"

	"hedgehog/strategy"
)

// releasedAccounts are the nodes with dca, grids and baskets in the recordings since release 0.16. The expected orders follow from the
// settings, by the rules of the manual.
var releasedAccounts = []releasedAccount{
	{
		dir: "real-money", money: strategy.RealMoney, limits: wideLimits,
		books: []releasedBook{
			trailingDeal, dealBeforeItsTrail, gridWithStopPrice, gridWithStopInPercent,
			dealWithAddedFunds, finishingDealWithSafetyOrder, signalledDeal, basketAfterStop, stoppedScript,
		},
	},
	{
		dir: "own-coins", money: strategy.Simulated, limits: wideLimits,
		books: []releasedBook{ownDealAtAGain, ownDealAtALoss, ownGridAtAGain, ownGridAtALoss},
	},
	{
		dir: "daily-loss", money: strategy.Simulated, limits: `{"budget":"20000","daily_loss":"50"}`,
		books: []releasedBook{dealsThatLose, dealBesideLosses},
	},
	feesInBNB,
	{dir: "okx-books", money: strategy.Simulated, books: []releasedBook{shortDealWithAddition, longGrid}},
}

// accountsOf015 are those of release 0.15. Later releases refuse some of their settings, or give them another meaning.
var accountsOf015 = []releasedAccount{
	{
		dir: "real-money", money: strategy.RealMoney,
		books: []releasedBook{
			trailingDeal, dealBeforeItsTrail, finishingDeal, dealWithTakeProfit, dealWithTrailingStop, gridWithStopPrice, gridWithStopLoss,
			// The first deal loses 55.50 of 300, and the second wins 1 % of two purchases.
			dealAfterLoss("UNIUSDT", "", 100, 100),
			dealAfterLoss("NEARUSDT", `,"reinvest":true`, 244.5/3, (244.5+1.63)/3),
		},
	},
	feesInBNB,
	// The simulation of Binance's futures forgets at a restart that a position's margin is isolated.
	{dir: "okx-short", money: strategy.Simulated, books: []releasedBook{shortDealWithAddition}},
}

var feesInBNB = releasedAccount{
	dir: "fees-in-bnb", money: strategy.Simulated, limits: wideLimits, paysInBNB: true, books: []releasedBook{dealAfterWin},
}

// wideLimits are limits that no account reaches.
const wideLimits = `{"budget":"20000","daily_loss":"300"}`

// evenPlan has the parameters of a deal with three purchases for the same amount, 2 % apart.
const evenPlan = `"safety_orders":"2","deviation":"0.02","step_scale":"1","volume_scale":"1"`

// evenSettings are those of dealAt.
const evenSettings = `{"strategy":"dca","budget":"300","params":{` + evenPlan + `}}`

// evenDeal is a deal of evenPlan on spot.
type evenDeal struct {
	start    float64 // price of the first purchase
	amount   float64 // of each purchase, in USDT
	stopLoss float64 // 0: none
}

// purchases returns the first purchase and the safety orders.
func (d evenDeal) purchases() []plainOrder {
	return []plainOrder{buyFor(d.start, d.amount), buyFor(d.start*0.98, d.amount), buyFor(d.start*0.96, d.amount)}
}

// holding returns the average price and the quantity of the first n purchases.
func (d evenDeal) holding(n int) (average, quantity float64) {
	for _, o := range d.purchases()[:n] {
		quantity += o.quantity
	}
	return d.amount * float64(n) / quantity, quantity
}

// sale returns the order that sells the first n purchases with a profit of 1 % after two fees of 0.1 %.
func (d evenDeal) sale(n int) plainOrder {
	average, quantity := d.holding(n)
	return sellAt(average*1.01/0.999/0.999, quantity)
}

// orders returns the open orders after n purchases.
func (d evenDeal) orders(n int) []plainOrder {
	open := append(d.purchases()[n:], d.sale(n))
	if d.stopLoss > 0 {
		average, quantity := d.holding(n)
		open = append(open, stopAt(average*(1-d.stopLoss), quantity))
	}
	return open
}

// begins returns the stage in which the deal begins, after the sales of the deal before it.
func (d evenDeal) begins(sales ...plainOrder) bookStage {
	return bookStage{price: d.start, fills: append(sales, d.purchases()[0]), open: d.orders(1)}
}

// dips returns the stage in which the first safety order fills.
func (d evenDeal) dips() bookStage {
	return bookStage{price: d.start * 0.979, fills: d.purchases()[1:2], open: d.orders(2)}
}

// dealAt returns a deal with a budget of 300 and without a stop-loss.
func dealAt(price float64) evenDeal { return evenDeal{start: price, amount: 100} }

// trailSettings are those of the manual's example. It buys for 100, 200 and 300.
const trailSettings = `{"strategy":"dca","budget":"600","params":{"safety_orders":"2","deviation":"0.02","step_scale":"1",` +
	`"first_scale":"0.5","profit_target":"0.015","trail":"0.002"}}`

// trailBegins returns the stage in which a deal of trailSettings begins, after the sales of the deal before it.
func trailBegins(price float64, sales ...plainOrder) bookStage {
	safetyOrders := []plainOrder{buyFor(price*0.98, 200), buyFor(price*0.96, 300)}
	return bookStage{price: price, fills: append(sales, buyFor(price, 100)), open: safetyOrders}
}

var trailingDeal = releasedBook{
	symbol: "LINKUSDT", settings: trailSettings,
	recorded: []bookStage{
		trailBegins(1),
		{price: 0.959, fills: []plainOrder{buyFor(0.98, 200), buyFor(0.96, 300)}},
		{price: 1.01, open: []plainOrder{stopAt(1.01*0.998, 616)}},
	},
	continued: []bookStage{
		{price: 1.02, open: []plainOrder{stopAt(1.02*0.998, 616)}},
		trailBegins(1.017, sellAt(1.017, 616)),
	},
}

// Its trail starts at 1.0034.
var dealBeforeItsTrail = releasedBook{
	symbol: "AVAXUSDT", settings: trailSettings,
	recorded: []bookStage{
		trailBegins(1),
		{price: 0.979, fills: []plainOrder{buyFor(0.98, 200)}, open: []plainOrder{buyFor(0.96, 300)}},
	},
	continued: []bookStage{
		{price: 1.002, open: []plainOrder{buyFor(0.96, 300)}},
		{price: 1.01, open: []plainOrder{stopAt(1.01*0.998, 304)}},
		trailBegins(1.007, sellAt(1.007, 304)),
	},
}

// setStatus returns the request that gives a symbol's book a status.
func setStatus(symbol string, status strategy.Status) string {
	return fmt.Sprintf(`PATCH /symbols/%s {"trading":{"status":%q}}`, symbol, status)
}

// In 0.15, finishing has cancelled its last safety order, which must not return.
var finishingDeal = releasedBook{
	symbol: "DOTUSDT", settings: evenSettings,
	recorded: []bookStage{
		dealAt(1).begins(),
		dealAt(1).dips(),
		{request: setStatus("DOTUSDT", strategy.Shutdown), price: 0.97, status: strategy.Shutdown, open: []plainOrder{dealAt(1).sale(2)}},
	},
	continued: []bookStage{
		{price: 0.95, status: strategy.Shutdown, open: []plainOrder{dealAt(1).sale(2)}},
		{price: 1.01, status: strategy.Off, fills: []plainOrder{dealAt(1).sale(2)}},
	},
}

// Its own target is nearer than the take-profit, and so applies.
var dealWithTakeProfit = releasedBook{
	symbol: "ATOMUSDT", settings: `{"strategy":"dca","budget":"300","take_profit":"0.05","params":{` + evenPlan + `}}`,
	recorded:  []bookStage{dealAt(1).begins(), dealAt(1).dips()},
	continued: []bookStage{dealAt(1.01).begins(dealAt(1).sale(2))},
}

// farTargetOrders are those of dealWithTrailingStop in 0.15, which places none for that stop.
var farTargetOrders = append(dealAt(1).purchases()[1:], sellAt(1.2/0.999/0.999, 100))

// Its stop is at 1.067, which is 3 % below a high from before the last recorded price.
var dealWithTrailingStop = releasedBook{
	symbol: "TRXUSDT", settings: `{"strategy":"dca","budget":"300","trailing_stop":"0.03","params":{"profit_target":"0.2",` + evenPlan + `}}`,
	recorded: []bookStage{
		{price: 1, fills: dealAt(1).purchases()[:1], open: farTargetOrders},
		{price: 1.1, open: farTargetOrders},
		{price: 1.08, open: farTargetOrders},
	},
	added: []plainOrder{stopAt(1.1*0.97, 100)},
	continued: []bookStage{
		{price: 1.07, open: append(slices.Clone(farTargetOrders), stopAt(1.1*0.97, 100))},
		{price: 1.065, fills: []plainOrder{sellAt(1.065, 100)}},
	},
}

// dealAfterLoss returns a book whose first deal has ended far below its stop-loss. The purchases of the second deal, which is
// open, and of the third have the given amounts.
func dealAfterLoss(symbol, moreSettings string, second, third float64) releasedBook {
	lost := evenDeal{start: 1, amount: 100, stopLoss: 0.1}
	open := evenDeal{start: 0.8, amount: second, stopLoss: 0.1}
	next := evenDeal{start: 0.81, amount: third, stopLoss: 0.1}
	_, held := lost.holding(3)
	return releasedBook{
		symbol:   symbol,
		settings: fmt.Sprintf(`{"strategy":"dca","budget":"300","stop_loss":"0.1","pause":"1m","params":{%s}%s}`, evenPlan, moreSettings),
		recorded: []bookStage{
			lost.begins(),
			{price: 0.959, fills: lost.purchases()[1:], open: lost.orders(3)},
			open.begins(sellAt(0.8, held)),
		},
		continued: []bookStage{open.dips(), next.begins(open.sale(2))},
	}
}

var dealAfterWin = releasedBook{
	symbol: "XRPUSDT", settings: evenSettings,
	recorded:  []bookStage{dealAt(1).begins(), dealAt(1.02).begins(dealAt(1).sale(1)), dealAt(1.02).dips()},
	continued: []bookStage{dealAt(1.03).begins(dealAt(1.02).sale(2))},
}

// fourLevels has the parameters of a grid that buys at 0.9, 0.95, 1 and 1.05.
const fourLevels = `"lower":"0.9","upper":"1.1","levels":"4"`

// lotOrders returns the sale and the stop of a grid's lot that has cost 100 USDT.
func lotOrders(bought, sale, stop float64) []plainOrder {
	return []plainOrder{sellAt(sale, 100/bought), stopAt(stop, 100/bought)}
}

// lotsAbove has the orders of the two lots that gridWithStopPrice buys at its start.
var lotsAbove = slices.Concat(lotOrders(0.99, 1.05, 0.85), lotOrders(0.99, 1.1, 0.85))

var gridWithStopPrice = releasedBook{
	symbol: "XLMUSDT", settings: `{"strategy":"grid","budget":"400","stop_price":"0.85","params":{"buy_above":"1",` + fourLevels + `}}`,
	recorded: []bookStage{
		{
			price: 0.99, fills: []plainOrder{buyFor(0.99, 100), buyFor(0.99, 100)},
			open: slices.Concat(lotsAbove, []plainOrder{buyFor(0.95, 100), buyFor(0.9, 100)}),
		},
		{
			price: 0.949, fills: []plainOrder{buyFor(0.95, 100)},
			open: slices.Concat(lotsAbove, lotOrders(0.95, 1, 0.85), []plainOrder{buyFor(0.9, 100)}),
		},
	},
	continued: []bookStage{
		{
			price: 1.051, fills: []plainOrder{sellAt(1, 100/0.95), sellAt(1.05, 100/0.99)},
			open: append(lotOrders(0.99, 1.1, 0.85), buyFor(1, 100), buyFor(0.95, 100), buyFor(0.9, 100)),
		},
		{
			price: 0.84, status: strategy.Off,
			fills: []plainOrder{
				buyFor(1, 100), buyFor(0.95, 100), buyFor(0.9, 100),
				sellAt(0.84, 100/0.99), sellAt(0.84, 100), sellAt(0.84, 100/0.95), sellAt(0.84, 100/0.9),
			},
		},
	},
}

var gridWithStopLoss = releasedBook{
	symbol: "ALGOUSDT", settings: `{"strategy":"grid","budget":"400","stop_loss":"0.08","pause":"1m","params":{` + fourLevels + `}}`,
	recorded: []bookStage{
		{price: 1.01, open: []plainOrder{buyFor(1, 100), buyFor(0.95, 100), buyFor(0.9, 100)}},
		{
			price: 0.949, fills: []plainOrder{buyFor(1, 100), buyFor(0.95, 100)},
			open: slices.Concat(lotOrders(1, 1.05, 0.92), lotOrders(0.95, 1, 0.95*0.92), []plainOrder{buyFor(0.9, 100)}),
		},
	},
	continued: []bookStage{ // the stop loses 8.3 after the upgrade, and the next sale gains 5.1 of that back
		{price: 0.919, fills: []plainOrder{sellAt(0.919, 100)}, open: append(lotOrders(0.95, 1, 0.95*0.92), buyFor(0.9, 97))},
		{price: 1.01, fills: []plainOrder{sellAt(1, 100/0.95)}, open: []plainOrder{buyFor(1, 100), buyFor(0.95, 100), buyFor(0.9, 100)}},
	},
}

// shortOrders returns the open orders of a short deal at leverage 2: the target, which earns 1 % after two fees of 0.05 %, and the
// margin stop. Its safety orders do not rest at the exchange.
func shortOrders(prices ...float64) []plainOrder {
	quantity := 0.0
	for _, price := range prices {
		quantity += 200 / price
	}
	average := 200 * float64(len(prices)) / quantity
	return []plainOrder{{kind: "buy", price: average * 0.989, quantity: quantity}, stopAt(average*1.25, quantity)}
}

var shortDealWithAddition = releasedBook{
	symbol: "ADA-USDT.P", settings: `{"strategy":"dca-short","budget":"300","leverage":2,"params":{` + evenPlan + `}}`,
	recorded: []bookStage{
		{price: 1, fills: []plainOrder{sellAt(1, 200)}, open: shortOrders(1)},
		{price: 1.021, fills: []plainOrder{sellAt(1.021, 200/1.021)}, open: shortOrders(1, 1.021)},
	},
	continued: []bookStage{
		{price: 1.041, fills: []plainOrder{sellAt(1.041, 200/1.041)}, open: shortOrders(1, 1.021, 1.041)},
		{price: 1, fills: []plainOrder{shortOrders(1, 1.021, 1.041)[0], sellAt(1, 200)}, open: shortOrders(1)},
	},
}

// Its range has followed a rise from 1 to 1.06. Its stop price has stayed 5 % below the first range.
var gridWithStopInPercent = releasedBook{
	symbol:   "ALGOUSDT",
	settings: `{"strategy":"grid","budget":"300","stop_price":"5%","params":{"levels":"3","width":"0.05"}}`,
	stored:   `{"strategy":"grid","budget":"300","stop_price":"0.9025","params":{"levels":"3","width":"0.05"}}`,
	recorded: []bookStage{
		{price: 1, open: []plainOrder{buyFor(0.9833, 100), buyFor(0.95, 100)}},
		{price: 1.06, open: []plainOrder{buyFor(1.0423, 100), buyFor(1.007, 100)}},
		{price: 1.04, fills: []plainOrder{buyFor(1.0423, 100)}, open: append(lotOrders(1.0423, 1.0777, 0.9025), buyFor(1.007, 100))},
	},
	continued: []bookStage{
		{
			price: 0.92, fills: []plainOrder{buyFor(1.007, 100)},
			open: slices.Concat(lotOrders(1.0423, 1.0777, 0.9025), lotOrders(1.007, 1.0423, 0.9025)),
		},
		{price: 0.9, status: strategy.Off, fills: []plainOrder{sellAt(0.9, 100/1.0423), sellAt(0.9, 100/1.007)}},
	},
}

// longLot is the quantity of a lot of longGrid, by the manual's formula.
const longLot = 0.98 * 400 / (4*0.9/2 + 0.05 + 0.1 + 0.15)

// longOrders returns the open orders of longGrid: the sale of its lowest lot, and the stop of all.
func longOrders(sale, lots float64) []plainOrder {
	return []plainOrder{sellAt(sale, longLot), stopAt(0.85, lots*longLot)}
}

var longGrid = releasedBook{
	symbol: "XRP-USDT.P", settings: `{"strategy":"grid-long","budget":"400","leverage":2,"stop_price":"0.85","params":{` + fourLevels + `}}`,
	recorded: []bookStage{
		{price: 0.99, fills: []plainOrder{{"buy", 0.99, 2 * longLot}}, open: longOrders(1.05, 2)},
		{price: 0.949, fills: []plainOrder{{"buy", 0.949, longLot}}, open: longOrders(1, 3)},
	},
	continued: []bookStage{
		{price: 1.001, fills: []plainOrder{sellAt(1, longLot)}, open: longOrders(1.05, 2)},
		{price: 0.949, fills: []plainOrder{{"buy", 0.949, longLot}}, open: longOrders(1, 3)},
		{price: 0.84, status: strategy.Shutdown, fills: []plainOrder{sellAt(0.84, 3*longLot)}},
		{price: 0.99, status: strategy.Off},
	},
}
