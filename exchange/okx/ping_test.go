package okx_test

import (
	"errors"
	"testing"

	"hedgehog/exchange"
)

func TestPingNeedsTheKeyToBeAccepted(t *testing.T) {
	t.Parallel()
	m := serve(t) // it does not list the symbol that Ping asks for
	wrong, none := m.config, m.config
	wrong.Secret, none.APIKey, none.Secret, none.Passphrase = "wrong", "", "", ""
	must(t, newClient(t, m.config).Ping(t.Context()))
	must(t, newClient(t, none).Ping(t.Context()))
	if err := newClient(t, wrong).Ping(t.Context()); !errors.Is(err, exchange.ErrUnauthorized) {
		t.Errorf("with a wrong secret: %v", err)
	}
}

func TestPingOfStreamsReusesItsResult(t *testing.T) {
	t.Parallel()
	c := newClient(t, serve(t).config)
	for range 3 {
		must(t, c.PingStreams(t.Context()))
	}
	if got := c.Stats().Connections; got != 1 {
		t.Errorf("%d connections, want 1", got)
	}
}

func TestPingFailedIfTheAccountMayNotTradeItsSymbol(t *testing.T) {
	for _, code := range []string{"51155", "50123", "50124", "50032", "50033", "50052"} {
		x := &canned{answers: map[string]string{"trade/order": `200 {"code":"` + code + `","msg":"Not this one.","data":[]}`}}
		must(t, x.client(t).Ping(t.Context()))
	}
}
