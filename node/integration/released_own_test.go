package integration_test

// These recorded books have begun with the user's own coins.

// cheapCoins are the coins of ownDealAtAGain, and its first safety order.
var cheapCoins = []plainOrder{{"buy", 0.8, 100}, buyFor(0.98, 110)}

// Its target counts from the price paid. The safety orders share the 220 that the coins' cost leaves of the budget.
var ownDealAtAGain = releasedBook{
	symbol: "LINKUSDT", own: "100@0.8", settings: `{"strategy":"dca","budget":"300","params":{"profit_target":"0.3",` + evenPlan + `}}`,
	recorded: []bookStage{{price: 1, open: []plainOrder{buyFor(0.98, 110), buyFor(0.96, 110), saleOf(0.3, cheapCoins[0])}}},
	continued: []bookStage{
		{price: 0.979, fills: cheapCoins[1:], open: []plainOrder{buyFor(0.96, 110), saleOf(0.3, cheapCoins...)}},
		{
			price: 1.17, fills: []plainOrder{saleOf(0.3, cheapCoins...), buyFor(1.17, 100)},
			open: append(dealAt(1.17).purchases()[1:], saleOf(0.3, buyFor(1.17, 100))),
		},
	},
}

// dearCoins are the coins of ownDealAtALoss, and what its safety orders buy for the rest of the budget.
var dearCoins = []plainOrder{{"buy", 1.08, 100}, buyFor(0.98, 96), buyFor(0.96, 96)}

// dearOrders returns the sale and the stop of the first n of dearCoins.
func dearOrders(n int) []plainOrder {
	average, quantity := total(dearCoins[:n]...)
	return []plainOrder{saleOf(0.01, dearCoins[:n]...), stopAt(average*0.9, quantity)}
}

// Its stop sells for 267.70 what has cost 300. The coins had lost 8 before the handover, so 275.70 are left, or 91 %.
var ownDealAtALoss = releasedBook{
	symbol: "AVAXUSDT", own: "100@1.08",
	settings: `{"strategy":"dca","budget":"300","stop_loss":"0.1","pause":"1m","params":{` + evenPlan + `}}`,
	recorded: []bookStage{
		{price: 1, open: append(dearOrders(1), buyFor(0.98, 96), buyFor(0.96, 96))},
		{price: 0.979, fills: []plainOrder{buyFor(0.98, 96)}, open: append(dearOrders(2), buyFor(0.96, 96))},
	},
	continued: []bookStage{
		{price: 0.959, fills: []plainOrder{buyFor(0.96, 96)}, open: dearOrders(3)},
		evenDeal{start: 0.9, amount: 273 / 3, stopLoss: 0.1}.begins(sellAt(0.9, 297.7)),
	},
}

// The coins are worth 100 for each of its two upper levels.
var ownGridAtAGain = gridWithOwnCoins("XLMUSDT", "202@0.5", 101)

// The coins have cost 100 for each of its two upper levels.
var ownGridAtALoss = gridWithOwnCoins("ALGOUSDT", "160@1.25", 80)

// gridWithOwnCoins returns a grid that begins with two lots of own coins. It has sold one of them, and buys with cash at that level.
// What the coins had gained or lost before the handover does not change the amounts.
func gridWithOwnCoins(symbol, own string, lot float64) releasedBook {
	levels := []plainOrder{buyFor(1.05, 100), buyFor(1, 100), buyFor(0.95, 100), buyFor(0.9, 100)}
	return releasedBook{
		symbol: symbol, own: own, settings: `{"strategy":"grid","budget":"400","params":{` + fourLevels + `}}`,
		profit: lot * (1.05*0.999 - coinsOf(own).Price.InexactFloat64()),
		recorded: []bookStage{
			{price: 0.99, open: append([]plainOrder{sellAt(1.05, lot), sellAt(1.1, lot)}, levels[2:]...)},
			{price: 1.06, fills: []plainOrder{sellAt(1.05, lot)}, open: append([]plainOrder{sellAt(1.1, lot)}, levels[1:]...)},
		},
		continued: []bookStage{
			{price: 0.999, fills: levels[1:2], open: append([]plainOrder{sellAt(1.05, 100), sellAt(1.1, lot)}, levels[2:]...)},
			{price: 1.101, fills: []plainOrder{sellAt(1.05, 100), sellAt(1.1, lot)}, open: levels},
		},
	}
}
