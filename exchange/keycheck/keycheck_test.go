package keycheck_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/keycheck"
)

var noon = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)

// fake is an exchange with one key.
type fake struct {
	traits                exchange.Traits
	account               exchange.Account
	rights                exchange.KeyRights
	accountErr, rightsErr error
	ahead                 time.Duration // of the exchange's clock
}

// good returns an exchange with a key without findings.
func good() *fake {
	return &fake{
		account: exchange.Account{ID: "7", CanTrade: true, Balances: []exchange.Balance{{Asset: "USDT", Free: decimal.New(5, 0)}}},
		rights:  exchange.KeyRights{Read: true, Trade: true, IPRestricted: true},
	}
}

func (f *fake) Account(context.Context) (exchange.Account, error) {
	if f.accountErr != nil {
		return exchange.Account{}, f.accountErr
	}
	return f.account, nil
}

func (f *fake) KeyRights(context.Context) (exchange.KeyRights, error) { return f.rights, f.rightsErr }
func (f *fake) Traits() exchange.Traits                               { return f.traits }
func (f *fake) Clock() exchange.ClockEstimate {
	return exchange.EstimateClock(exchange.ClockSample{Sent: noon, Received: noon, Server: noon.Add(f.ahead)})
}

func rejected(code wire.Code) error {
	return fmt.Errorf("account: %w", &wire.Error{Status: 401, Code: code, Message: "no"})
}

func TestFindings(t *testing.T) {
	for _, c := range []struct {
		name    string
		change  func(*fake, *keycheck.Options)
		want    string // severities and codes
		text    string // part of the first sentence
		trading bool
	}{
		{"a good key", func(*fake, *keycheck.Options) {}, "", "", true},
		{"coins in Earn", func(f *fake, o *keycheck.Options) {
			one := decimal.New(1, 0)
			f.account.Balances = []exchange.Balance{{Asset: "LDO", Free: one}, {Asset: "LDXRP", Free: one}, {Asset: "LDBTC"}, {Asset: "LDLDO", Free: one}}
			o.WarnOfEarn = true
		}, "warning coins-in-earn", "has XRP, LDO in Binance Earn", true},
		{"no right to trade futures", func(f *fake, _ *keycheck.Options) { f.traits.OnlyPerpetuals, f.rights.Trade = true, false }, "error no-trading", "Enable Futures", false},
		{"no key", func(f *fake, _ *keycheck.Options) { f.accountErr = exchange.ErrUnauthorized }, "error key-missing", "set HEDGEHOG_API_KEY", false},
		{"no valid key", func(f *fake, _ *keycheck.Options) { f.accountErr = rejected(wire.CodeKeyFormat) }, "error key-invalid", "copy the whole key", false},
		{"a rejected key", func(f *fake, _ *keycheck.Options) { f.accountErr = rejected(wire.CodeKeyRejected) }, "error key-rejected", "IP address", false},
		{"a key that futures reject", func(f *fake, _ *keycheck.Options) {
			f.traits.OnlyPerpetuals = true
			f.accountErr = rejected(wire.CodeKeyRejected)
		}, "error key-rejected", "Portfolio Margin", false},
		{"the exchange's reason", func(f *fake, _ *keycheck.Options) {
			f.accountErr = &wire.Error{Status: 401, Code: wire.CodeKeyRejected, Message: "Invalid IP,\n\x1b192.0.2.1."}
		}, "error key-rejected", "The exchange says: Invalid IP,  192.0.2.1 (code -2015, status 401)", false},
		{"another key's secret", func(f *fake, _ *keycheck.Options) { f.accountErr = rejected(wire.CodeSignature) }, "error secret-invalid", "HEDGEHOG_API_SECRET", false},
		{"a location that is not served", func(f *fake, _ *keycheck.Options) {
			f.accountErr = &wire.Error{Status: 451, Message: "Service unavailable from a restricted location."}
		}, "error restricted-location", "--exchange paper or sim). It says: Service unavailable from a restricted location.", false},
		{"withdrawals", func(f *fake, _ *keycheck.Options) { f.rights.Withdraw = true }, "error withdrawals", "--allow-withdrawals", false},
		{"allowed withdrawals", func(f *fake, o *keycheck.Options) { f.rights.Withdraw, o.AllowWithdrawals = true, true }, "warning withdrawals", "turn off withdrawals", true},
		{"no right to trade", func(f *fake, _ *keycheck.Options) { f.rights.Trade = false }, "error no-trading", "turn on spot trading", false},
		{"any address", func(f *fake, _ *keycheck.Options) { f.rights.IPRestricted = false }, "warning any-address", "restrict it", true},
		{"the right to trade ends soon", func(f *fake, _ *keycheck.Options) {
			f.rights.TradeUntil = exchange.MicrosOf(noon.Add(13 * 24 * time.Hour))
		},
			"warning trading-expires", "until 2026-06-14 12:00 UTC", true},
		{"the right to trade ends later", func(f *fake, _ *keycheck.Options) {
			f.rights.TradeUntil = exchange.MicrosOf(noon.Add(15 * 24 * time.Hour))
		}, "", "", true},
		{"no rights in demo mode", func(f *fake, _ *keycheck.Options) {
			f.rights, f.rightsErr = exchange.KeyRights{}, exchange.ErrNotSupported
		}, "", "", true},
		{"the rights are unavailable", func(f *fake, _ *keycheck.Options) {
			f.rights, f.rightsErr = exchange.KeyRights{}, exchange.ErrUnavailable
		},
			"warning rights-unknown", "exchange unavailable.", true},
		{"the rights are unavailable but known", func(f *fake, o *keycheck.Options) {
			f.rights, f.rightsErr = exchange.KeyRights{}, exchange.ErrUnavailable
			o.Rights = &exchange.KeyRights{Read: true, Trade: true, IPRestricted: true, Withdraw: true}
		}, "error withdrawals", "", false},
		{"a blocked account", func(f *fake, _ *keycheck.Options) { f.account.CanTrade = false }, "error account-blocked", "log in", false},
		{"an empty account", func(f *fake, _ *keycheck.Options) { f.account.Balances[0].Free = decimal.Zero }, "notice account-empty", "deposit", true},
		{"money in orders only", func(f *fake, _ *keycheck.Options) {
			f.account.Balances[0] = exchange.Balance{Asset: "USDT", Locked: decimal.New(5, 0)}
		}, "", "", true},
		{"a slow clock", func(f *fake, _ *keycheck.Options) { f.ahead = 3200 * time.Millisecond }, "warning wrong-clock", "3.2s behind", true},
		{"a fast clock", func(f *fake, _ *keycheck.Options) { f.ahead = -time.Minute }, "warning wrong-clock", "1m0s ahead of", true},
		{"a clock that is nearly right", func(f *fake, _ *keycheck.Options) { f.ahead = time.Second }, "", "", true},
		{"several problems", func(f *fake, _ *keycheck.Options) { f.rights = exchange.KeyRights{Read: true} }, "error no-trading, warning any-address", "", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, o := good(), keycheck.Options{Now: func() time.Time { return noon }}
			c.change(f, &o)
			r, err := keycheck.Check(t.Context(), f, o)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, finding := range r.Findings {
				got = append(got, string(finding.Severity)+" "+finding.Code)
				if !r.Has(finding.Code) {
					t.Errorf("Has(%q) is false", finding.Code)
				}
			}
			if strings.Join(got, ", ") != c.want || r.MayTrade() != c.trading {
				t.Errorf("findings %+v, may trade %t, want %q, %t", r.Findings, r.MayTrade(), c.want, c.trading)
			}
			if len(r.Findings) > 0 && !strings.Contains(r.Findings[0].Text, c.text) {
				t.Errorf("text %q, want %q in it", r.Findings[0].Text, c.text)
			}
			if rejected := f.accountErr != nil; rejected != (r.Account == nil) || !rejected && r.Account.ID != "7" {
				t.Errorf("account %+v", r.Account)
			}
		})
	}
}

func TestCheckFailsIfTheExchangeIsUnavailable(t *testing.T) {
	f := good()
	f.accountErr = exchange.ErrUnavailable
	if r, err := keycheck.Check(t.Context(), f, keycheck.Options{}); !errors.Is(err, exchange.ErrUnavailable) || len(r.Findings) > 0 {
		t.Errorf("%+v, %v, want only ErrUnavailable", r, err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	cause := errors.New("stopped")
	cancel(cause)
	f = good()
	f.rightsErr = context.Canceled
	if _, err := keycheck.Check(ctx, f, keycheck.Options{}); !errors.Is(err, cause) {
		t.Errorf("error %v, want the cause of the context", err)
	}
}
