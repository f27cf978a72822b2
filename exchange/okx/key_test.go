package okx_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/keycheck"
	"hedgehog/exchange/sim/okxserver"
)

func wantText(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("%q lacks %q", got, part)
		}
	}
}

func TestReasonForARejectedAddressWasDropped(t *testing.T) {
	const key = "01234567-89ab-cdef-0123-456789abcdef"
	x := &canned{answers: map[string]string{"account/config": `401 {"code":"50110","msg":"Your IP 2001:db8::1 is not in the list of ` + key + `."}`}}
	r, err := keycheck.Check(t.Context(), x.client(t), keycheck.Options{})
	must(t, err)
	wantText(t, r.Findings[0].Text, "2001:db8::1", "code 50110", "--exchange-ipv4")
	if strings.Contains(r.Findings[0].Text, key) {
		t.Errorf("%q has the API key", r.Findings[0].Text)
	}
}

func TestLowKYCLevelIsFoundBeforeTheFirstOrder(t *testing.T) {
	m := serve(t, func(c *okxserver.Config) { c.KYCLevel = 1 })
	c := newClient(t, m.config)
	r, err := keycheck.Check(t.Context(), c, keycheck.Options{})
	if err != nil || !r.Has(keycheck.AccountLimited) || !r.MayTrade() {
		t.Errorf("findings %+v, %v, want a warning", r.Findings, err)
	}
	_, err = c.PlaceOrder(t.Context(), oco(m.symbol.Name, "0.4", "0.6").Above)
	want(t, errors.Is(err, exchange.ErrOrderRejected), nil, "true")
	wantText(t, err.Error(), "code 59113", "KYC level 2")
}

func TestOrderInOtherCoinsThanTheKeysGetsAdvice(t *testing.T) {
	x := &canned{answers: map[string]string{"POST trade/order": `401 {"code":"50123","msg":"No permission."}`}}
	_, err := x.client(t).PlaceOrder(t.Context(), oco("SOL-EUR", "100", "130").Above)
	want(t, errors.Is(err, exchange.ErrOrderRejected), nil, "true")
	wantText(t, err.Error(), "No permission (code 50123)", "limited to other coins")
}

func TestRequestsAndStreamsCanBeRestrictedToIPv4(t *testing.T) {
	config := serve(t).config
	networks := make(chan string, 10)
	config.IPv4 = true
	config.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		networks <- network
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	c := newClient(t, config)
	must(t, errors.Join(c.Ping(t.Context()), c.PingStreams(t.Context())))
	want(t, []string{<-networks, <-networks}, nil, "[tcp4 tcp4]")
}
