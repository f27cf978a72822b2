package okxserver_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/fault"
	"hedgehog/exchange/sim/okxserver"
)

const (
	holder    = "hedgehog"
	perpetual = "BTCUSDC.P"
	xperp     = "instId=BTC-USD_UM_XPERP-310404"
	longEntry = xperp + ` tdMode=isolated side=buy ordType=market sz=50 clOrdId=e attachAlgoOrds=[{"attachAlgoClOrdId":"s","slTriggerPx":"90","slOrdPx":"-1"}]`
	longExit  = xperp + " tdMode=isolated side=sell ordType=market reduceOnly=true"
	stopQuery = "trade/order-algo?algoClOrdId=s"
)

// withPerpetuals adds a swap and an X-Perp to a fixture.
func withPerpetuals(_ *okxserver.Config, c *sim.Config) {
	for _, name := range []string{"BTCUSDT.P", perpetual} {
		symbol, _ := sim.SymbolFor(name) // the names are valid
		c.Info.Symbols = append(c.Info.Symbols, symbol)
	}
	c.Balances["USDC"] = decimal.New(1000, 0)
	c.Netting = true
}

func TestAnEntryInContractsIsStoppedByItsAttachedStop(t *testing.T) {
	for contract, size := range map[string]string{"0.0001": "5000", "0.01": "50", "1": "0.5", "1000000": "0.0000005"} {
		f := open(t, withPerpetuals, func(c *okxserver.Config, _ *sim.Config) {
			c.Contracts = map[string]decimal.Decimal{"BTC": decimal.RequireFromString(contract)}
		})
		f.get("public/instruments?instType=FUTURES", "settleCcy=USD lever=50 ctVal="+contract)
		f.get("account/instruments?instType=FUTURES", "settleCcy=USDC lever=10")
		f.post("order", longEntry+" sz="+size, "0")
		f.get("account/positions", "mgnMode=isolated avgPx=100 lever=3 pos="+size)
		f.get("trade/orders-algo-pending?ordType=conditional", "algoClOrdId=s side=sell reduceOnly=true sz="+size)
		f.trade("90")
		f.get("account/positions")
		f.get("account/positions?"+xperp, "pos=0 avgPx=")
		f.get("trade/fills", "fillPnl=-5 fee=-0.0225 fillSz="+size, "fillPnl=0 fee=-0.025 feeCcy=USDC")
		f.get("trade/fills?instType=SPOT")
	}
}

func TestAnAttachedStopCanFailOrBeLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := open(t, withPerpetuals)
		f.server.ChangeFaults(func(s *fault.Set) { s.AttachedStopsFail = true })
		f.post("order", longEntry, "0")
		entry := f.get("trade/order?clOrdId=e&"+xperp, "state=filled accFillSz=50")[0]
		if !strings.Contains(entry.get("attachAlgoOrds"), "failCode:51020") {
			t.Errorf("the entry does not report the failure: %v", entry)
		}
		f.server.ChangeFaults(func(s *fault.Set) { *s = fault.Set{OutsidePriceBand: true} })
		f.post("order", longEntry, "0") // it does not fill
		f.server.ChangeFaults(func(s *fault.Set) { *s = fault.Set{AttachLate: func(string) time.Duration { return time.Second }} })
		f.post("order", longEntry, "0")
		f.refuses(stopQuery, "51603")
		time.Sleep(2 * time.Second)
		f.get(stopQuery, "state=live")
	})
}

func TestOversizedExitsAreRefusedAndStopsCutDownOrFail(t *testing.T) {
	for fails, want := range map[bool]string{false: "state=effective sz=50 actualSz=30", true: "state=order_failed failCode=51169"} {
		f := open(t, withPerpetuals)
		f.server.ChangeFaults(func(s *fault.Set) { s.OversizedStopsFail = fails })
		f.post("order", longExit+" sz=50", "51169")
		f.post("order", longEntry, "0")
		f.post("order", longExit+" sz=60", "51169")
		f.post("order", longExit+" sz=20 tdMode=cross", "51169")
		f.post("order", longExit+" sz=20", "0")
		f.trade("90")
		f.get(stopQuery, want)
	}
}

func TestAStopEndsTheLimitSaleWhichIsThenForgotten(t *testing.T) {
	const saleQuery = "trade/order?" + xperp + "&clOrdId=sale"
	f := open(t, withPerpetuals)
	f.post("order", longEntry, "0")
	f.post("order", longExit+" ordType=limit px=110 sz=40 clOrdId=sale", "0")
	f.trade("90")
	f.pass(2 * time.Hour)
	f.get(saleQuery, "state=canceled cancelSource=23")
	f.pass(time.Second)
	f.want(row{"code": f.call("GET", saleQuery, "").code}, "code=51603")
}

func TestALimitSaleCanBlockTheOtherExits(t *testing.T) {
	f := open(t, withPerpetuals)
	f.server.ChangeFaults(func(s *fault.Set) { s.LimitExits = sim.LimitExitsBlock })
	f.post("order", longEntry, "0")
	f.post("order", longExit+" ordType=limit px=110 sz=40", "0")
	f.post("order", longExit+" sz=20", "51206")
	f.post("order", longExit+" sz=10", "0")
	f.trade("90")
	f.get(stopQuery, "state=order_failed failCode=51206")
	f.get("account/positions", "pos=40")
}

func TestTheLeverageCannotBeSetBesideAStop(t *testing.T) {
	f := open(t, withPerpetuals)
	f.post("order", longEntry, "0")
	a := f.call("POST", "account/set-leverage", object(xperp+" mgnMode=isolated lever=3"))
	f.want(row{"code": a.code}, "code=59668")
}

func TestWrongSettingsOpenNothing(t *testing.T) {
	for code, change := range map[string]func(*okxserver.Config, *sim.Config){
		"51010": func(c *okxserver.Config, _ *sim.Config) { c.AccountMode = 1 },
		"51008": func(c *okxserver.Config, _ *sim.Config) { c.SettleCurrency = "USDG" },
		"51155": func(c *okxserver.Config, _ *sim.Config) { c.QuoteAssets = []string{"USDT"} },
	} {
		open(t, withPerpetuals, change).post("order", longEntry, code)
	}
	f := open(t, withPerpetuals)
	f.post("order", strings.Replace(longEntry, "90", "110", 1), "51051")
	f.post("order", strings.Replace(longEntry, "buy", "sell", 1), "51053")
	for _, faults := range []fault.Set{{IsolatedRefused: true}, {HedgeMode: true}} {
		f.server.ChangeFaults(func(s *fault.Set) { *s = faults })
		f.post("order", longEntry, "51000")
	}
	f.get("account/config", "posMode=long_short_mode settleCcy=USDC")
	f.get("account/positions")
	for leverage, code := range map[int]string{0: "51000", 10: "0", 11: "59102"} {
		a := f.call("POST", "account/set-leverage", object(fmt.Sprint(xperp, " mgnMode=isolated lever=", leverage)))
		f.want(row{"code": a.code}, "code="+code)
	}
	f.get("account/leverage-info?mgnMode=isolated&"+xperp, "lever=10")
	f.get("account/leverage-info?mgnMode=cross&"+xperp, "lever=3")
}

func TestBillsHaveFundingAndForcedFills(t *testing.T) {
	f := open(t, withPerpetuals)
	spot := f.follow("private", wire.ChannelOrders)
	f.must(f.server.TradeByHand(holder, perpetual, decimal.New(1, 0)))
	f.pass(time.Second)
	rate := exchange.FundingRate{Time: exchange.MicrosOf(f.engine.Now()), Rate: sim.DefaultFundingRate}
	_, err := f.engine.Fund(holder, perpetual, sim.Funding{FundingRate: rate}, decimal.New(100, 0))
	f.must(err)
	f.pass(time.Second)
	f.must(f.engine.Deleverage(holder, perpetual, decimal.New(4, -1)))
	f.trade("60")
	rows := f.get("account/bills", "type=5 subType=107 sz=60", "type=9 subType=128 sz=40", "type=8 subType=173 pnl=-0.01", "type=2 fee=-0.05")
	f.want(row{"sign": rows[0].get("tradeId")[:1]}, "sign=-")
	f.get("account/bills?type=8", "ccy=USDC")
	f.get("trade/fills?subType=128", "fillSz=40")
	f.get("trade/orders-history?instType=FUTURES", "category=full_liquidation tradeId=0", "category=adl", "category=normal")
	spot.idle()
}
