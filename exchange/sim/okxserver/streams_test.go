package okxserver_test

import (
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/fault"
	"hedgehog/exchange/sim/okxserver"
)

func TestTradesAreStreamed(t *testing.T) {
	f := open(t)
	s, trades := f.dial("business"), wire.Arg{Channel: wire.ChannelTrades, InstID: "BTC-USDT"}
	s.ask("subscribe", wire.Arg{Channel: wire.ChannelTrades, InstID: "BTCUSDT"}, "event=error code=60018")
	s.ask("subscribe", trades, "event=subscribe")
	s.ask("subscribe", trades, "event=subscribe")
	f.trade("101")
	s.next("instId=BTC-USDT tradeId=2 px=101 sz=1 side=buy")
	s.ask("unsubscribe", trades, "event=unsubscribe")
	f.trade("102")
	s.idle()
	f.dial("public").ask("subscribe", trades, "event=error code=60018")
}

func TestOrdersNeedALogin(t *testing.T) {
	f := open(t)
	s := f.dial("private")
	for code, spoil := range map[string]func(*wire.Arg){
		"60005": func(a *wire.Arg) { a.APIKey = "other" },
		"60006": func(a *wire.Arg) { a.Timestamp = "1" },
		"60007": func(a *wire.Arg) { a.Sign = "other" },
		"60024": func(a *wire.Arg) { a.Passphrase = "other" },
	} {
		a := f.credentials()
		spoil(&a)
		s.ask("login", a, "event=error code="+code)
	}
	s.ask("subscribe", wire.Arg{Channel: wire.ChannelOrders, InstType: wire.Spot}, "event=error code=60011")
	s.ask("order", wire.Arg{}, "event=error code=60012")
}

func TestOCOIsOneAlgoOrder(t *testing.T) {
	f := open(t)
	orders, algos := f.follow("private", wire.ChannelOrders), f.follow("business", wire.ChannelAlgos)
	f.buy()
	orders.next("state=live sz=200 tgtCcy=quote_ccy", "state=partially_filled tradeId=1 fillSz=2 fillFee=-0.002 execType=T", "state=filled tradeId= fee=-0.002")

	f.post("cancel-algos", "algoId="+f.post("order-algo", ocoSell, "0").get("algoId"), "0")
	algos.next("ordType=oco state=live", "ordType=oco state=canceled")

	ids := " algoClOrdId=a tag=t algoId=" + f.post("order-algo", ocoSell+"algoClOrdId=a tag=t", "0").get("algoId")
	f.trade("110")
	f.trade("111")
	algos.next("state=live slTriggerPx=90 tpTriggerPx=110"+ids, "state=effective actualSide=tp"+ids)
	orders.next("state=live ordType=limit px=110"+ids, "state=filled fillPx=110 fillFee=-0.11"+ids)

	f.post("order-algo", ocoSell, "51279")
	f.trade("100")
	f.post("order-algo", ocoSell, "0")
	f.trade("90")
	algos.next("state=live", "state=order_failed actualSide=sl")
	algos.idle()
	orders.idle()
}

func TestFramesRepeat(t *testing.T) {
	f := open(t)
	f.server.ChangeFaults(func(s *fault.Set) { s.RepeatFrames = true })
	s := f.follow("private", wire.ChannelOrders)
	f.post("order", limitBuy+"clOrdId=a", "0")
	s.next("clOrdId=a state=live", "clOrdId=a state=live")
	s.idle()
}

func TestUpgradeIsAnnounced(t *testing.T) {
	f := open(t, func(c *okxserver.Config, _ *sim.Config) { c.ShutdownNotice = time.Millisecond })
	s := f.dial("public")
	f.server.Upgrade()
	s.next("event=notice code=64008")
	if _, _, err := s.ReadMessage(); !websocket.IsCloseError(err, websocket.CloseNormalClosure) {
		t.Errorf("after the notice: %v", err)
	}
}

func TestSilentConnectionEnds(t *testing.T) {
	f := open(t, func(c *okxserver.Config, _ *sim.Config) { c.MaxSilence = time.Millisecond })
	if _, _, err := f.dial("public").ReadMessage(); !websocket.IsCloseError(err, 4004) {
		t.Error(err)
	}
}
