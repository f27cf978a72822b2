package strategy_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

var xrpusdt = exchange.Symbol{BaseAsset: "XRP", QuoteAsset: "USDT", Filters: exchange.Filters{TickSize: decimal.New(1, -2)}}

// fill adds a closed order with one fill to a position.
func fill(p *strategy.Position, side exchange.Side, quantity, price, commission, asset string) {
	d := decimal.RequireFromString
	f := exchange.Fill{Side: side, Quantity: d(quantity), Price: d(price), Commission: d(commission), CommissionAsset: asset, Time: 1}
	f.OrderID = int64(len(p.Orders) + 1)
	p.Apply(&f, &xrpusdt)
	p.Orders = append(p.Orders, strategy.Order{State: strategy.Closed, Order: exchange.Order{
		ID: f.OrderID, Side: side, ExecutedQuantity: f.Quantity, QuoteQuantity: f.Quantity.Mul(f.Price),
	}})
}

func TestCommissionOfAPosition(t *testing.T) {
	for asset, want := range map[string]string{"XRP": "2.3", "USDT": "1.3", "BNB": "0.3"} {
		p := new(strategy.Position)
		fill(p, exchange.Buy, "100", "2", "1", asset)
		fill(p, exchange.Sell, "50", "3", "0.3", "USDT")
		// The fills of this one are not known yet.
		p.Orders = append(p.Orders, strategy.Order{State: strategy.Open, Order: exchange.Order{
			Side: exchange.Sell, ExecutedQuantity: decimal.New(10, 0), QuoteQuantity: decimal.New(30, 0),
		}})
		if got := p.Commission(); got.String() != want {
			t.Errorf("with a commission in %s: %s, want %s", asset, got, want)
		}
	}
}

func TestProfitsOfTheSalesAddUpToThatOfThePosition(t *testing.T) {
	p := new(strategy.Position)
	fill(p, exchange.Buy, "101", "2", "1", "XRP")
	fill(p, exchange.Sell, "40", "3", "1.2", "USDT")
	if got := p.Realized(&p.Orders[1]); got.String() != "38" {
		t.Errorf("first sale: %s, want 38", got)
	}
	fill(p, exchange.Sell, "60", "1", "0.6", "USDT")
	if first, second := p.Realized(&p.Orders[1]), p.Realized(&p.Orders[2]); first.String() != "38" || !first.Add(second).Equal(p.Profit()) {
		t.Errorf("sales: %s and %s, want 38 and together %s", first, second, p.Profit())
	}
}

func TestStopAndTargetOfAPosition(t *testing.T) {
	d := decimal.RequireFromString
	limit := strategy.Order{State: strategy.Open, Order: exchange.Order{Side: exchange.Sell, Type: exchange.Limit, Price: d("2.1")}}
	resting := strategy.Order{State: strategy.Open, Order: exchange.Order{Side: exchange.Sell, Type: exchange.StopLoss, StopPrice: d("1.5")}}
	exits := strategy.Exits{StopLoss: d("0.051"), TakeProfit: d("0.1")}
	for name, tt := range map[string]struct {
		settings     strategy.Settings
		orders       []strategy.Order
		stop, target string
	}{
		"none":          {strategy.Settings{}, nil, "0", "0"},
		"exits":         {strategy.Settings{Exits: exits}, nil, "1.89", "2.2"},
		"limit order":   {strategy.Settings{Exits: exits}, []strategy.Order{limit}, "1.89", "2.1"},
		"unsent order":  {strategy.Settings{}, []strategy.Order{{State: strategy.Pending, Order: limit.Order}}, "0", "0"},
		"trailing stop": {strategy.Settings{Exits: strategy.Exits{StopLoss: d("0.05"), TrailingStop: d("0.1")}}, nil, "2.7", "0"},
		"exits off":     {strategy.Settings{Exits: exits, Status: strategy.Off, ExitsOff: true}, []strategy.Order{resting}, "1.5", "0"},
	} {
		p := new(strategy.Position)
		fill(p, exchange.Buy, "100", "2", "0", "")
		p.High, p.Orders = d("3"), append(p.Orders, tt.orders...)
		if stop, target := p.Bracket(&tt.settings, &xrpusdt, 0); stop.String() != tt.stop || target.String() != tt.target {
			t.Errorf("%s: stop %s and target %s, want %s and %s", name, stop, target, tt.stop, tt.target)
		}
	}
}
