package node

import (
	"path/filepath"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/registry"
	"hedgehog/storage"
	"hedgehog/storage/releasedtest"
)

func TestConvertedBooksKeepTheirMoney(t *testing.T) {
	for _, test := range []struct {
		exchange    string
		realAllowed bool
		free        string // of the 10000 USDT in the wallet, after what the positions have cost
	}{
		{"binance", true, ""},
		{"binance-testnet", false, ""},
		{"okx", false, ""},
		{registry.Sim, false, "8210.66159103"},
	} {
		t.Run(test.exchange, func(t *testing.T) {
			c := DefaultConfig()
			c.DataDir = filepath.Join(releasedtest.Unpack(t, "b596399"), "data")
			db, err := storage.Open(t.Context(), c.databasePath())
			if err != nil {
				t.Fatal(err)
			}
			defer db.Close()
			c.Exchange, c.Wallet = test.exchange, map[string]decimal.Decimal{"USDT": decimal.New(10000, 0)}
			n := &Node{config: c, env: DefaultEnvironment()}
			if n.exchange, err = registry.Find(test.exchange); err != nil {
				t.Fatal(err)
			}
			if err := n.continueConverted(t.Context(), db); err != nil {
				t.Fatal(err)
			}
			safety, err := db.Replicated.RiskState(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if safety.Account.RealMoneyAllowed != test.realAllowed {
				t.Errorf("real money is allowed: %t, want %t", safety.Account.RealMoneyAllowed, test.realAllowed)
			}
			if free, known := safety.Assets["USDT"].Free(); known != (test.free != "") || known && free.String() != test.free {
				t.Errorf("free %s, known: %t, want %q", free, known, test.free)
			}
		})
	}
}
