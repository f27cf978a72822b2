package exchangetest_test

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"log/slog"
	"net"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/verify"
)

// serve runs a simulated exchange on a loopback address until the test ends. It returns
// the URL and a Fixture's Trade function.
func serve(t *testing.T, cfg binanceserver.Config) (string, func(price, quantity string) int64) {
	t.Helper()
	cfg.PingInterval = time.Second
	engine, trade := openEngine(t)
	log := slog.New(slog.DiscardHandler)
	s, err := binanceserver.New(cfg, engine, log)
	if err != nil {
		t.Fatalf("create server: %v", err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatalf("listen: %v", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx, listener) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil && !errors.Is(err, context.Canceled) {
			t.Errorf("server: %v", err)
		}
	})
	return "http://" + listener.Addr().String(), trade
}

// fixture returns a Fixture with a client that uses cfg.
func fixture(t *testing.T, cfg exchange.Config, trade func(price, quantity string) int64) exchangetest.Fixture {
	t.Helper()
	x := registry.At(cfg.RESTURL)
	x.Config = cfg
	target, closeIdle, err := verify.NewTarget(x, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatalf("create client: %v", err)
	}
	t.Cleanup(closeIdle)
	return exchangetest.Fixture{Exchange: target.Exchange, Symbol: exchangetest.Symbol(), Trade: trade, Verify: target}
}

func TestClientPassesSuite(t *testing.T) {
	exchangetest.Run(t, func(t *testing.T) exchangetest.Fixture {
		address, trade := serve(t, binanceserver.DefaultConfig())
		cfg := binance.At(address)
		cfg.APIKey, cfg.Secret = binanceserver.DefaultAPIKey, binanceserver.DefaultAPISecret
		return fixture(t, cfg, trade)
	})
}

func TestClientWithEd25519KeyPassesSuite(t *testing.T) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	exchangetest.Run(t, func(t *testing.T) exchangetest.Fixture {
		serverConfig := binanceserver.DefaultConfig()
		serverConfig.Keys = []binanceserver.Key{{APIKey: "ed25519", Account: "alice", PublicKey: public}}
		address, trade := serve(t, serverConfig)
		cfg := binance.At(address)
		cfg.APIKey = "ed25519"
		cfg.Secret = exchange.Secret(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded}))
		return fixture(t, cfg, trade)
	})
}
