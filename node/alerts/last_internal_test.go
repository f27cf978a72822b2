package alerts

import (
	"errors"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestHeartbeatNeedsAMinuteOfTrading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var beats atomic.Int64
		w.handler = http.HandlerFunc(func(http.ResponseWriter, *http.Request) { beats.Add(1) })
		w.config.TelegramToken, w.config.TelegramChats = "", nil
		w.config.HeartbeatURL = "https://heartbeat.invalid/"
		want := func(count int64, when string) {
			if got := beats.Swap(0); got != count {
				t.Errorf("%d heartbeats %s, want %d", got, when, count)
			}
		}
		for range 5 {
			stop := w.lead()
			time.Sleep(55 * time.Second)
			stop()
		}
		want(0, "in a restart loop")
		defer w.lead()()
		time.Sleep(time.Second)
		for _, hindrance := range []error{errors.New("stalled"), nil} {
			w.cluster.set(func() { w.cluster.hindrance = hindrance })
			time.Sleep(30 * time.Second)
		}
		want(0, "after a minute with a fault")
		time.Sleep(2 * time.Minute)
		want(2, "in two good minutes")
	})
}

func TestLastAlertDoesNotFlood(t *testing.T) {
	for name, test := range map[string]struct {
		dir    string
		uptime time.Duration
		want   int
	}{
		"restart loop":                      {".", time.Minute, 2},
		"restart loop without a directory":  {"gone", time.Minute, 0},
		"rare failures":                     {".", 30 * time.Minute, 4},
		"rare failures without a directory": {"gone", 30 * time.Minute, 4},
	} {
		synctest.Test(t, func(t *testing.T) {
			w, sent := newWorld(t), 0
			w.config.Transport = inMemory{w.telegram}
			f := Failure{Err: errors.New("the disk is full"), Uptime: test.uptime, DataDir: filepath.Join(t.TempDir(), test.dir)}
			for range 2 * time.Hour / test.uptime {
				time.Sleep(test.uptime)
				SendLast(t.Context(), w.config, f, w.log)
				if strings.Contains(w.received(), "CRITICAL: node down n1: Node n1 has ended with an error: the disk is full.") {
					sent++
				}
			}
			if sent != test.want {
				t.Errorf("%s: %d alerts in two hours, want %d", name, sent, test.want)
			}
		})
	}
}
