package okxserver_test

import (
	"testing"

	"hedgehog/exchange/okx/wire"
)

func TestAnAmendedOrderKeepsItsIDs(t *testing.T) {
	f := open(t)
	id := f.post("order", limitBuy+"clOrdId=a", "0").get("ordId")
	orders := f.follow("private", wire.ChannelOrders)
	for fields, code := range map[string]string{
		"": "51500", "newSz=5000": "51502", "newPx=110": wire.CodeBuyPriceLimit, "clOrdId=b newSz=2": "51503",
	} {
		f.post("amend-order", "clOrdId=a "+fields, code)
	}
	f.want(f.post("amend-order", "clOrdId=a newPx=80 newSz=2 reqId=r", "0"), "reqId=r ordId="+id)
	orders.next("state=live px=80 sz=2 amendResult=0 amendSource=1 clOrdId=a ordId=" + id)
	f.get("trade/orders-pending", "px=80 sz=2 clOrdId=a ordId="+id)

	f.post("amend-order", "clOrdId=a newPx=100.1", "0")
	orders.next("state=live px=100.1", "state=filled fillPx=100 execType=T")
	orders.idle()
	f.post("amend-order", "clOrdId=a newSz=3", "51503")
}

func TestAnAmendedOCOIsTriggeredAtItsNewPrices(t *testing.T) {
	f := open(t)
	f.buy()
	id := " algoId=" + f.post("order-algo", ocoSell, "0").get("algoId")
	algos := f.follow("business", wire.ChannelAlgos)
	f.post("amend-algos", "newSlTriggerPx=101"+id, wire.CodeStopLossTooHigh)
	f.post("amend-algos", "newTpTriggerPx=0"+id, "51526")
	f.post("amend-algos", "newSlTriggerPx=60 newSlOrdPx=59 newTpTriggerPx=120 newTpOrdPx=125 newSz=0.5"+id, "0")
	terms := "slTriggerPx=60 slOrdPx=59 tpTriggerPx=120 tpOrdPx=125 sz=0.5" + id
	algos.next("state=live amendResult=0 " + terms)
	f.trade("61")
	f.trade("119")
	algos.idle()

	f.trade("120")
	algos.next("state=effective")
	f.post("amend-algos", "newSz=1"+id, "51527")
	child := " ordId=" + f.get("trade/orders-pending", "px=125 sz=0.5")[0].get("ordId")
	f.post("amend-order", "newPx=130 newSz=0.4"+child, "0")
	f.get("trade/orders-pending", "px=130 sz=0.4"+child+id)
	f.get("trade/order-algo?"+id[1:], terms)
	algos.idle()
}

func TestAnAttachedStopIsAmendedInContracts(t *testing.T) {
	f := open(t, withPerpetuals)
	f.post("order", longEntry, "0")
	f.post("amend-algos", xperp+" algoClOrdId=s newTpTriggerPx=120", "51526")
	f.post("amend-algos", xperp+" algoClOrdId=s newSlTriggerPx=60 newSz=20", "0")
	f.get(stopQuery, "state=live slTriggerPx=60 sz=20")
	f.post("amend-algos", xperp+" algoClOrdId=s newSlTriggerPx=85", "0")
	f.trade("86")
	f.get("account/positions", "pos=50")
	f.trade("85")
	f.get("account/positions", "pos=30")
}
