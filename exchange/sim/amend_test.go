package sim_test

import (
	"path/filepath"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim"
)

func TestAnAmendedOrderLocksAndFillsAtItsNewTermsAfterARestart(t *testing.T) {
	cfg := testConfig(t)
	cfg.DataDir = t.TempDir()
	cfg.Journal = filepath.Join(t.TempDir(), "journal")
	e := mustOpen(t, cfg)
	mustTrade(t, e, "1")
	o := mustPlace(t, e, request(alice, "old", exchange.Buy, "0.9", "100"))
	amend := sim.AmendRequest{Account: alice, Ref: exchange.OrderRef{Symbol: symbol, ID: o.ID}, ClientID: "new", Quantity: dec("2000")}
	_, err := e.Amend(amend)
	wantRefused(t, err, wire.CodeOrderRejected, wire.MessageInsufficientBalance)
	wantBalance(t, e, alice, "USDT", "910", "90")

	amend.Quantity, amend.Price = dec("50"), dec("0.8")
	if _, err := e.Amend(amend); err != nil {
		t.Fatal(err)
	}
	lines := readJournal(t, cfg.Journal)
	if l := lines[len(lines)-1]; l.Event+" "+l.ClientID+" "+l.Price+" "+l.Quantity != "amend new 0.8 50" {
		t.Errorf("the journal ends with %+v", l)
	}

	cfg.DataDir, cfg.Journal = copyDir(t, cfg.DataDir), ""
	e = mustOpen(t, cfg)
	wantBalance(t, e, alice, "USDT", "960", "40")
	_, err = e.Place(request(alice, "new", exchange.Buy, "0.5", "100"))
	wantRefused(t, err, wire.CodeOrderRejected, wire.MessageDuplicate)
	mustTrade(t, e, "0.85")
	wantOrder(t, e, alice, o.ID, exchange.New, "0")
	mustTrade(t, e, "0.79")
	wantOrder(t, e, alice, o.ID, exchange.Filled, "50")
	wantBalance(t, e, alice, "USDT", "960", "0")
	mustPlace(t, e, request(alice, "old", exchange.Buy, "0.5", "100"))
	_, err = e.Amend(amend)
	wantRefused(t, err, wire.CodeNoSuchOrder, "")
}
