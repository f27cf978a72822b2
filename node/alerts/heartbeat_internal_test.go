package alerts

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// monitored is a world with a heartbeat URL, in which Telegram can refuse messages.
type monitored struct {
	*world
	beats   atomic.Int64
	refused atomic.Pointer[string] // a part of the requests that fail
}

var haltIssue = api.Issue{Severity: api.Critical, Kind: api.IssueHalted, Text: "Trading is halted."}

func newMonitored(t *testing.T) *monitored {
	m := &monitored{world: newWorld(t)}
	m.config.HeartbeatURL = "https://heartbeat.invalid/"
	m.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Host == "heartbeat.invalid" {
			m.beats.Add(1)
			return
		}
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(strings.NewReader(string(body)))
		if part := m.refused.Load(); part != nil && strings.Contains(string(body), *part) {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		m.telegram.ServeHTTP(w, r)
	})
	return m
}

func (m *monitored) refuseAll() { m.refused.Store(new(`"chat_id"`)) }

// wantBeats lets minutes pass, and checks the number of their heartbeats.
func (m *monitored) wantBeats(minutes time.Duration, want int64, when string) {
	m.t.Helper()
	m.beats.Store(0)
	time.Sleep(minutes * time.Minute)
	if got := m.beats.Load(); got != want {
		m.t.Errorf("%d heartbeats in %d minutes %s, want %d", got, minutes, when, want)
	}
}

func TestHeartbeatsEndWhileNoAlertArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMonitored(t)
		stop := m.leadFor()
		m.refuseAll()
		m.wantBeats(2, 2, "before the first alert")
		m.cluster.setIssues(haltIssue)
		m.wantBeats(150, 0, "in which the alert is refused")
		stop()
		defer m.leadFor()()
		m.wantBeats(5, 0, "of the next leader")
		m.refused.Store(nil)
		time.Sleep(2 * time.Minute)
		m.wantBeats(5, 5, "after the outage")
		if got := m.all(); len(got) != 1 || !strings.Contains(got[0], haltIssue.Text) {
			t.Errorf("messages %q, want only the alert", got)
		}
	})
}

func TestHeartbeatsReturnWhenNoMessageIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMonitored(t)
		defer m.leadFor()()
		m.refuseAll()
		m.store(closed(1, "0.45", strategy.ExitStopLoss))
		m.wantBeats(26*60, 0, "in which the message about a trade is refused, and becomes too old")
		m.refused.Store(nil)
		time.Sleep(4 * time.Minute)
		m.wantBeats(5, 5, "after the outage")
		if got := m.all(); len(got) != 1 || !strings.Contains(got[0], "hedgehog status") {
			t.Errorf("messages %q, want one that points to the status", got)
		}
	})
}

func TestHeartbeatsContinueAfterOneFailedAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMonitored(t)
		var attempts atomic.Int64
		next := m.handler
		m.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/sendMessage") && attempts.Add(1) == 1 {
				_, _ = io.WriteString(w, `{"parameters":{"retry_after":90}}`)
				return
			}
			next.ServeHTTP(w, r)
		})
		defer m.leadFor()()
		m.cluster.setIssues(haltIssue)
		m.wantBeats(3, 3, "with one failed attempt")
		if got := attempts.Load(); got != 2 {
			t.Errorf("%d attempts, want 2", got)
		}
	})
}

func TestHeartbeatsContinueWhileOneServiceWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMonitored(t)
		m.config.TelegramChats = []int64{7, chat}
		m.refused.Store(new(`"chat_id":7`))
		defer m.leadFor()()
		m.cluster.setIssues(haltIssue)
		m.wantBeats(10, 10, "with one of two services")
	})
}

func TestTradesDoNotHideThatAlertsFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMonitored(t)
		m.refused.Store(new(haltIssue.Text))
		defer m.leadFor()()
		m.cluster.setIssues(haltIssue)
		for i := range 10 {
			m.store(closed(i, "0.45", strategy.ExitStopLoss))
			m.wantBeats(1, 0, "in which only trades arrive")
		}
		if got := len(m.all()); got != 10 {
			t.Errorf("%d messages about trades, want 10", got)
		}
	})
}

func TestUnknownCheckIsNoHeartbeat(t *testing.T) {
	for answer, works := range map[string]bool{"OK": true, "": true, `{"ok":true}`: true, "OK (not found)": false, "OK (not found)\n": false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, answer) }))
		result := Test(t.Context(), Config{HeartbeatURL: exchange.Secret(server.URL)})[0]
		server.Close()
		if (result.Error == "") != works {
			t.Errorf("answer %q: error %q", answer, result.Error)
		}
	}
}
