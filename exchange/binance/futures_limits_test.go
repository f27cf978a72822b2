package binance_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/sim/binanceserver"
)

func TestOnlyPlayMoneyTriesExitsAndStopsDuringABan(t *testing.T) {
	for shared, config := range map[bool]exchange.Config{true: binance.FuturesDemo(), false: binance.FuturesProduction()} {
		withFutures(t, func(f *futures) {
			f.config.SharedBans = config.SharedBans
			f.restart()
			f.place(entryOf("2"))
			f.faults(binanceserver.Faults{ReadsBannedUntil: time.Now().Add(time.Hour)})
			if _, err := f.client.OpenOrders(f.ctx, perpetual); !errors.Is(err, exchange.ErrRateLimited) {
				f.Fatalf("a read during the ban: %v", err)
			}
			f.faults(binanceserver.Faults{})
			time.Sleep(10 * time.Minute)
			f.refused(entryOf("2"), exchange.ErrRateLimited, "")
			first := stopOf("2", "95")
			first.Precedes, first.Prepared = &exchange.Entry{Quantity: first.Quantity, Leverage: 5}, true
			f.refused(first, exchange.ErrRateLimited, "")
			for _, o := range []exchange.OrderRequest{stopOf("2", "95"), exitOf("2")} {
				if shared {
					f.place(o)
				} else {
					f.refused(o, exchange.ErrRateLimited, "")
				}
			}
		})
	}
}

func TestEntryIsAdmittedWhileOtherProgramsLeaveRoom(t *testing.T) {
	for _, clients := range []int{1, 3} {
		withFutures(t, func(f *futures) {
			other := f.client
			f.restart()
			f.client.ShareLimits(clients, clients)
			time.Sleep(time.Second) // into the minute
			for _, c := range []struct {
				reads int // with a weight of 40
				want  bool
			}{{33, true}, {21, false}} { // 55 % and 90 %
				for range c.reads {
					_, err := other.OpenStops(f.ctx, "")
					f.must(err)
				}
				_, err := f.client.OpenStops(f.ctx, perpetual)
				f.must(err)
				if got := f.client.AdmitEntry(); got != c.want {
					f.Errorf("%d clients, a weight of %d: admitted is %t", clients, f.front.FuturesWeight("127.0.0.1"), got)
				}
			}
		})
	}
}

func TestEntryNeedsSettingsThatLimitItsLoss(t *testing.T) {
	withFutures(t, func(f *futures) {
		f.faults(binanceserver.Faults{AutoAddMargin: true})
		f.refused(entryOf("2"), exchange.ErrOrderRejected, "auto-add margin")
		f.faults(binanceserver.Faults{SettingsIgnored: true})
		f.refused(entryOf("2"), exchange.ErrUnavailable, "marginType")
		f.faults(binanceserver.Faults{})
		for _, answer := range []string{"ok", "{}", `{"leverage":20}`} {
			f.inject("POST", "/fapi/v1/leverage", notExecuted(status(http.StatusOK, answer)))
			f.refused(entryOf("2"), exchange.ErrUnavailable, "leverage")
		}
		f.place(entryOf("2"))
		if leverage := f.engine.Position(holder, perpetual).Leverage; leverage != 5 {
			f.Errorf("the position has leverage %d, want 5", leverage)
		}
	})
}

func TestUnopenedAccountSaysSo(t *testing.T) {
	withFutures(t, func(f *futures) {
		f.inject("GET", "/fapi/v3/balance", notExecuted(status(http.StatusOK, `[{"asset":"USDT","balance":"","crossWalletBalance":""}]`)))
		if a, err := f.client.Account(f.ctx); err != nil || a.CanTrade || !strings.Contains(a.Obstacle, "not opened") {
			f.Errorf("account %+v, %v", a, err)
		}
	})
}
