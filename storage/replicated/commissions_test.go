package replicated_test

import (
	"reflect"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

func commission(symbol string, read exchange.Micros) replicated.Commission {
	rates := exchange.CommissionRates{Maker: dec("0.001"), Taker: dec("0.002"), Buyer: dec("0.003"), Seller: dec("0.004")}
	return replicated.Commission{ReadTime: read, Commission: exchange.Commission{
		Symbol: symbol, Standard: rates, Special: rates, Tax: rates, DiscountAsset: "BNB", DiscountFactor: dec("0.75"),
	}}
}

func TestLatestCommissionsAreKept(t *testing.T) {
	db := storagetest.New(t)
	latest := commission("A", 7)
	latest.Tax.Buyer = dec("0.01")
	for _, c := range []replicated.Commission{commission("A", 5), commission("B", 6), latest} {
		storagetest.Apply(t, db, replicated.Command{Commission: &c})
	}
	got, err := db.Replicated.Commissions(t.Context())
	if want := map[string]replicated.Commission{"A": latest, "B": commission("B", 6)}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("commissions %+v, %v, want %+v", got, err, want)
	}
}
