package gobinance

import (
	"errors"
	"fmt"
	"testing"

	"github.com/adshao/go-binance/v2"
	"github.com/adshao/go-binance/v2/common"

	"hedgehog/exchange/sim/binanceserver"
)

const symbol = "XRPETH"

func TestMarketData(t *testing.T) {
	f := open(t)
	f.trade(t, "0.0014")
	f.trade(t, "0.0013")

	info := do(t, f.NewExchangeInfoService().Symbols(symbol, "BTCUSDT"))
	if s := info.Symbols[1]; s.Symbol != symbol && info.Symbols[0].Symbol != symbol || len(info.Symbols) != 2 || s.PriceFilter() == nil || s.LotSizeFilter() == nil {
		t.Errorf("exchange info %+v", info)
	}
	if now := do(t, f.NewServerTimeService()); now == 0 {
		t.Error("no server time")
	}
	if book := do(t, f.NewDepthService().Symbol(symbol).Limit(5)); len(book.Bids) != 1 || book.Asks[0].Price != "0.00130000" {
		t.Errorf("order book %+v", book)
	}
	if trades := do(t, f.NewHistoricalTradesService().Symbol(symbol).Limit(1)); len(trades) != 1 || trades[0].ID != 2 || trades[0].Price != "0.00130000" {
		t.Errorf("trades %+v", trades)
	}
	if trades := do(t, f.NewAggTradesService().Symbol(symbol)); len(trades) != 2 || trades[0].Price != "0.00140000" {
		t.Errorf("aggregate trades %+v", trades)
	}
	for _, interval := range []string{"1d", "1w", "1M"} {
		klines := do(t, f.NewKlinesService().Symbol(symbol).Interval(interval))
		if k := klines[len(klines)-1]; k.TradeNum < 1 || k.Close != "0.00130000" {
			t.Errorf("klines of %s: %+v", interval, k)
		}
	}
	if klines := do(t, f.NewUiKlinesService().Symbol(symbol).Interval("1d")); len(klines) == 0 {
		t.Error("no klines for a chart")
	}
	if p := do(t, f.NewListPricesService().Symbol(symbol)); len(p) != 1 || p[0].Price != "0.00130000" {
		t.Errorf("price %+v", p)
	}
	if p := do(t, f.NewAveragePriceService().Symbol(symbol)); p.Price != "0.00135000" {
		t.Errorf("average price %+v", p)
	}
	if b := do(t, f.NewListBookTickersService().Symbol(symbol)); len(b) != 1 || b[0].AskPrice != "0.00130000" {
		t.Errorf("best prices %+v", b)
	}
	if s := do(t, f.NewListPriceChangeStatsService()); len(s) != 1 || s[0].Count != 2 || s[0].OpenPrice != "0.00140000" {
		t.Errorf("statistics of a day %+v", s)
	}
	if s := do(t, f.NewListSymbolTickerService().Symbol(symbol).WindowSize("2h")); len(s) != 1 || s[0].Count != 2 {
		t.Errorf("statistics of two hours %+v", s)
	}
}

func TestAccount(t *testing.T) {
	f := open(t)
	if a := do(t, f.NewGetAccountService()); !a.CanTrade || len(a.Balances) != 2 || a.Balances[0].Asset != "ETH" || a.Balances[0].Free != "100.00000000" {
		t.Errorf("account %+v", a)
	}
	fees, err := f.NewTradeFeeService().Symbol(symbol).Do(t.Context())
	if err != nil || len(fees) != 1 || fees[0].TakerCommission != "0.001" {
		t.Errorf("fees %+v, %v", fees, err)
	}
	if c := do(t, f.NewGetCommissionRatesService().Symbol(symbol)); c.StandardCommission.Maker != "0.00100000" {
		t.Errorf("commission %+v", c)
	}
	if key := do(t, f.NewGetAPIKeyPermission()); !key.EnableSpotAndMarginTrading {
		t.Errorf("rights %+v", key)
	}
	if limits := do(t, f.NewRateLimitService()); len(limits) != 2 {
		t.Errorf("limits %+v", limits)
	}
}

// order returns a request for an order to buy 100 XRP.
func (f *fixture) order(kind binance.OrderType) *binance.CreateOrderService {
	return f.NewCreateOrderService().Symbol(symbol).Side(binance.SideTypeBuy).Type(kind).Quantity("100").NewOrderRespType(binance.NewOrderRespTypeFULL)
}

func TestEveryOrderType(t *testing.T) {
	f := open(t)
	f.trade(t, "0.0013")
	gtc, ioc, fok := binance.TimeInForceTypeGTC, binance.TimeInForceTypeIOC, binance.TimeInForceTypeFOK
	for name, c := range map[string]struct {
		order *binance.CreateOrderService
		want  binance.OrderStatusType
	}{
		"limit":             {f.order(binance.OrderTypeLimit).TimeInForce(gtc).Price("0.0012"), binance.OrderStatusTypeNew},
		"immediate":         {f.order(binance.OrderTypeLimit).TimeInForce(ioc).Price("0.0014"), binance.OrderStatusTypeFilled},
		"fill or kill":      {f.order(binance.OrderTypeLimit).TimeInForce(fok).Price("0.0012"), binance.OrderStatusTypeExpired},
		"maker":             {f.order(binance.OrderTypeLimitMaker).Price("0.0012"), binance.OrderStatusTypeNew},
		"market":            {f.order(binance.OrderTypeMarket), binance.OrderStatusTypeFilled},
		"stop loss":         {f.order(binance.OrderTypeStopLoss).StopPrice("0.0014"), binance.OrderStatusTypeNew},
		"stop loss limit":   {f.order(binance.OrderTypeStopLossLimit).TimeInForce(gtc).StopPrice("0.0014").Price("0.0015"), binance.OrderStatusTypeNew},
		"take profit":       {f.order(binance.OrderTypeTakeProfit).StopPrice("0.0012"), binance.OrderStatusTypeNew},
		"take profit limit": {f.order(binance.OrderTypeTakeProfitLimit).TimeInForce(gtc).StopPrice("0.0012").Price("0.0013"), binance.OrderStatusTypeNew},
		"self-trade prevention": {f.order(binance.OrderTypeLimit).TimeInForce(gtc).Price("0.0012").
			SelfTradePreventionMode(binance.SelfTradePreventionModeExpireTaker), binance.OrderStatusTypeNew},
	} {
		if err := c.order.Test(t.Context()); err != nil {
			t.Errorf("%s: test: %v", name, err)
		}
		if placed := do(t, c.order); placed.Status != c.want {
			t.Errorf("%s: status %s, want %s", name, placed.Status, c.want)
		}
	}
	if bought := do(t, f.NewCreateOrderService().Symbol(symbol).Side(binance.SideTypeBuy).Type(binance.OrderTypeMarket).QuoteOrderQty("0.13")); bought.ExecutedQuantity != "100.00000000" {
		t.Errorf("bought for an amount: %+v", bought)
	}
}

func TestLifeOfAnOrder(t *testing.T) {
	f := open(t)
	f.trade(t, "0.0013")
	placed := do(t, f.order(binance.OrderTypeLimitMaker).Price("0.0011").NewClientOrderID("first"))
	if o := do(t, f.NewGetOrderService().Symbol(symbol).OrigClientOrderID("first")); o.OrderID != placed.OrderID || o.Status != binance.OrderStatusTypeNew {
		t.Errorf("order %+v", o)
	}
	replaced := do(t, f.NewCancelReplaceOrderService().Symbol(symbol).Side(binance.SideTypeBuy).Type(binance.OrderTypeLimitMaker).Quantity("100").Price("0.0012").
		NewClientOrderID("second").CancelReplaceMode(binance.CancelReplaceModeStopOnFailure).CancelOrderID(placed.OrderID))
	if replaced.CancelResponse.Status != binance.OrderStatusTypeCanceled || replaced.NewOrderResponse.ClientOrderID != "second" {
		t.Errorf("replaced %+v", replaced)
	}
	if open := do(t, f.NewListOpenOrdersService().Symbol(symbol)); len(open) != 1 || open[0].ClientOrderID != "second" {
		t.Errorf("open orders %+v", open)
	}
	f.trade(t, "0.0011")
	if fills := do(t, f.NewListTradesService().Symbol(symbol)); len(fills) != 1 || fills[0].Price != "0.00120000" || !fills[0].IsMaker {
		t.Errorf("fills %+v", fills)
	}
	do(t, f.order(binance.OrderTypeLimitMaker).Price("0.0010").NewClientOrderID("third"))
	if c := do(t, f.NewCancelOrderService().Symbol(symbol).OrigClientOrderID("third")); c.Status != binance.OrderStatusTypeCanceled {
		t.Errorf("cancelled %+v", c)
	}
	var refused *common.APIError
	if _, err := f.NewCancelOrderService().Symbol(symbol).OrigClientOrderID("third").Do(t.Context()); !errors.As(err, &refused) || refused.Code != -2011 {
		t.Errorf("cancelled twice: %v", err)
	}
	do(t, f.order(binance.OrderTypeLimitMaker).Price("0.0010"))
	if all := do(t, f.NewCancelOpenOrdersService().Symbol(symbol)); len(all.Orders) != 1 {
		t.Errorf("cancelled %+v", all)
	}
	if all := do(t, f.NewListOrdersService().Symbol(symbol)); len(all) != 4 {
		t.Errorf("%d orders, want 4", len(all))
	}
}

func TestOrderLists(t *testing.T) {
	f := open(t)
	f.trade(t, "0.0013")
	for _, id := range []string{"a", "b"} {
		list := do(t, f.NewCreateOCOService().Symbol(symbol).Side(binance.SideTypeSell).Quantity("100").ListClientOrderID(id).
			Price("0.0015").StopPrice("0.0012").StopLimitPrice("0.0011").StopLimitTimeInForce(binance.TimeInForceTypeGTC))
		if list.ListOrderStatus != "EXECUTING" || len(list.OrderReports) != 2 {
			t.Errorf("placed %+v", list)
		}
	}
	if lists := do(t, f.NewListOpenOcoService()); len(lists) != 2 || lists[0].ListClientOrderID != "a" {
		t.Errorf("open lists %+v", lists)
	}
	if list := do(t, f.NewCancelOCOService().Symbol(symbol).ListClientOrderID("a")); list.ListOrderStatus != "ALL_DONE" {
		t.Errorf("cancelled %+v", list)
	}
	if all := do(t, f.NewCancelOpenOrdersService().Symbol(symbol)); len(all.OCOOrders) != 1 || all.OCOOrders[0].ListClientOrderID != "b" {
		t.Errorf("cancelled %+v", all)
	}
}

func TestMarketStreams(t *testing.T) {
	f := open(t)
	f.trade(t, "0.0014")
	trades := follow(t, func(handle func(*binance.WsTradeEvent), failed binance.ErrHandler) (chan struct{}, chan struct{}, error) {
		return binance.WsTradeServe(symbol, handle, failed)
	})
	combined := follow(t, func(handle func(*binance.WsCombinedTradeEvent), failed binance.ErrHandler) (chan struct{}, chan struct{}, error) {
		return binance.WsCombinedTradeServe([]string{symbol, "BTCUSDT"}, handle, failed)
	})
	aggregates := follow(t, func(handle func(*binance.WsAggTradeEvent), failed binance.ErrHandler) (chan struct{}, chan struct{}, error) {
		return binance.WsAggTradeServe(symbol, handle, failed)
	})
	klines := follow(t, func(handle func(*binance.WsKlineEvent), failed binance.ErrHandler) (chan struct{}, chan struct{}, error) {
		return binance.WsKlineServe(symbol, "1M", handle, failed)
	})
	depth := follow(t, func(handle func(*binance.WsDepthEvent), failed binance.ErrHandler) (chan struct{}, chan struct{}, error) {
		return binance.WsDepthServe(symbol, handle, failed)
	})
	book := follow(t, func(handle func(*binance.WsBookTickerEvent), failed binance.ErrHandler) (chan struct{}, chan struct{}, error) {
		return binance.WsBookTickerServe(symbol, handle, failed)
	})
	day := follow(t, func(handle func(*binance.WsMarketStatEvent), failed binance.ErrHandler) (chan struct{}, chan struct{}, error) {
		return binance.WsMarketStatServe(symbol, handle, failed)
	})
	all := follow(t, func(handle func(binance.WsAllMiniMarketsStatEvent), failed binance.ErrHandler) (chan struct{}, chan struct{}, error) {
		return binance.WsAllMiniMarketsStatServe(handle, failed)
	})
	f.trade(t, "0.0013")
	if e := await(t, trades); e.TradeID != 2 || e.Price != "0.00130000" {
		t.Errorf("trade %+v", e)
	}
	if e := await(t, combined); e.Stream != "xrpeth@trade" || e.Data.TradeID != 2 {
		t.Errorf("combined trade %+v", e)
	}
	if e := await(t, aggregates); e.Price != "0.00130000" {
		t.Errorf("aggregate trade %+v", e)
	}
	if e := await(t, klines); e.Kline.Interval != "1M" || e.Kline.Close != "0.00130000" {
		t.Errorf("kline %+v", e)
	}
	if e := await(t, depth); len(e.Bids) != 2 {
		t.Errorf("order book %+v", e)
	}
	if e := await(t, book); e.BestAskPrice != "0.00130000" {
		t.Errorf("best prices %+v", e)
	}
	if e := await(t, day); e.Count != 2 {
		t.Errorf("ticker %+v", e)
	}
	if e := await(t, all); len(e) != 1 || e[0].LastPrice != "0.00130000" {
		t.Errorf("all tickers %+v", e)
	}
}

func TestUserDataStream(t *testing.T) {
	f := open(t)
	f.trade(t, "0.0013")
	news := follow(t, func(handle func(*binance.WsUserDataEvent), failed binance.ErrHandler) (chan struct{}, chan struct{}, error) {
		return binance.WsUserDataServeSignature(binanceserver.DefaultAPIKey, binanceserver.DefaultAPISecret, common.KeyTypeHmac, 0,
			func(e *binance.WsUserDataEvent) { handle(e) }, failed)
	})
	// The library does not report when it is subscribed. Place orders until one is reported.
	for probes := 0; len(news) == 0; probes++ {
		do(t, f.order(binance.OrderTypeLimitMaker).Quantity("10").Price("0.001").NewClientOrderID(fmt.Sprint("probe-", probes)))
		do(t, f.NewCancelOpenOrdersService().Symbol(symbol))
	}
	do(t, f.order(binance.OrderTypeLimitMaker).Price("0.0012").NewClientOrderID("mine"))
	f.trade(t, "0.0011")
	for {
		e := await(t, news)
		if o := e.OrderUpdate; e.Event != binance.UserDataEventTypeExecutionReport || o.ClientOrderId != "mine" || o.ExecutionType != "TRADE" {
			continue
		} else if o.Status != "FILLED" || o.TradeId != 2 || o.LatestPrice != "0.00120000" || o.FeeCost != "0.10000000" || o.FeeAsset != "XRP" || !o.IsMaker {
			t.Errorf("fill %+v", o)
		}
		break
	}
	if e := await(t, news); e.Event != binance.UserDataEventTypeOutboundAccountPosition || len(e.AccountUpdate.WsAccountUpdates) != 2 {
		t.Errorf("balances %+v", e)
	}
}

func TestOrdersOnTheWebSocketAPI(t *testing.T) {
	f := open(t)
	f.trade(t, "0.0013")
	orders, err := f.NewOrderCreateWsService()
	if err != nil {
		t.Fatal(err)
	}
	placed, err := orders.SyncDo("1", binance.NewOrderCreateWsRequest().Symbol(symbol).Side(binance.SideTypeBuy).Type(binance.OrderTypeMarket).
		Quantity("100").NewOrderRespType(binance.NewOrderRespTypeRESULT))
	if err != nil || placed.Status != 200 || placed.Result.Status != binance.OrderStatusTypeFilled {
		t.Errorf("placed %+v, %v", placed, err)
	}
}
