package integration_test

import (
	"encoding/json"
	"math"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy/portfolio"
)

// The portfolio in the data of releases since 0.5. It is the only buyer of XRP.
const (
	portfolioSettings = `{"symbols":["SOL","XRP"],"trading":{"budget":"1000"}}`
	linkSignal        = `{"request_id":"link","symbol":"SOL","weight":0.2,"prev_market_position":"flat"}` // since 0.13
	doneSignal        = `{"request_id":"done","weights":{"SOL":0.2,"XRP":0.3}}`
	waitingSignal     = `{"request_id":"waiting","symbol":"XRP","weight":0.5}` // sent during the halt
)

// portfolioPrices are the prices of the portfolio's symbols while it is recorded.
var portfolioPrices = map[string]exchange.Units{"SOLUSDT": exchange.MustParseUnits("100"), "XRPUSDT": exchange.MustParseUnits("1")}

// signal sends a signal to the portfolio.
func (s *solitaryNode) signal(t *testing.T, token, body string) (answer api.SignalAnswer) {
	t.Helper()
	if err := json.Unmarshal([]byte(s.change(t, token, http.MethodPost, "/api/v1/baskets/core/signals", body)), &answer); err != nil {
		t.Fatal(err)
	}
	return answer
}

// continuePortfolio checks the recorded portfolio after the end of the halt. The signal that has waited is carried out,
// unless the node was restored. Repeated signals change nothing, and a new one sells what the release has bought.
func (s *solitaryNode) continuePortfolio(t *testing.T, token string, restored bool) {
	t.Helper()
	fate, want := portfolio.Done, 500.0
	if restored {
		fate, want = portfolio.Expired, 300.0
	}
	for body, fate := range map[string]portfolio.Fate{doneSignal: portfolio.Done, waitingSignal: fate} {
		if answer := s.signal(t, token, body); !answer.Duplicate || answer.Fate != fate {
			t.Errorf("the answer to %s is %+v, want a duplicate that is %s", body, answer, fate)
		}
	}
	s.checkHeldXRP(t, want)
	if answer := s.signal(t, token, `{"request_id":"new","symbol":"XRP","position":"flat"}`); answer.Duplicate {
		t.Errorf("the answer to a new signal is %+v", answer)
	}
	s.checkHeldXRP(t, 0)
}

// repeatLink checks that the node still knows linkSignal, with its sender's positions.
func (s *solitaryNode) repeatLink(t *testing.T, token string) {
	t.Helper()
	want := portfolio.Link{From: portfolio.Flat, To: portfolio.Long}
	answer := s.signal(t, token, linkSignal)
	if !answer.Duplicate || answer.Link != want {
		t.Errorf("the answer to %s is %+v, want a duplicate with %+v", linkSignal, answer, want)
	}
}

// These files have the portfolio's webhook secret, and the one that it has replaced. Releases before 0.14 have neither.
const (
	secretFile       = "secret"
	formerSecretFile = "former-secret"
)

// recordSecret gives the portfolio a new secret, and writes it to a file.
func (s *solitaryNode) recordSecret(t *testing.T, token, path string) {
	t.Helper()
	var made struct{ Secret string }
	if err := json.Unmarshal([]byte(s.change(t, token, http.MethodPost, "/api/v1/baskets/core/secret", "")), &made); err != nil {
		t.Fatal(err)
	}
	writeFile(t, path, made.Secret)
}

// checkSecrets checks that a webhook with the former secret only raises a warning, and that one with the current secret buys.
// The portfolio must hold no XRP.
func (s *solitaryNode) checkSecrets(t *testing.T, token, dir string) {
	t.Helper()
	const entry = `{"request_id":"webhook","symbol":"XRP","weight":0.1}`
	if status := s.webhook(t, readText(t, filepath.Join(dir, formerSecretFile)), entry); status != http.StatusUnauthorized {
		t.Errorf("status %d with the former secret, want 401", status)
	}
	s.checkHeldXRP(t, 0)
	if overview := s.change(t, token, http.MethodGet, "/api/v1/overview", ""); !strings.Contains(overview, "it has the former secret") {
		t.Errorf("no warning about the former secret in %s", overview)
	}
	if status := s.webhook(t, readText(t, filepath.Join(dir, secretFile)), entry); status != http.StatusOK {
		t.Errorf("status %d with the current secret, want 200", status)
	}
	s.checkHeldXRP(t, 100)
}

// webhook sends a signal to the portfolio at signalAddress, and returns the status of the answer.
func (s *solitaryNode) webhook(t *testing.T, secret, body string) int {
	t.Helper()
	transport := &http.Transport{DialContext: s.hooks.dial}
	defer transport.CloseIdleConnections()
	url := "http://" + signalAddress + "/signals/core/" + secret
	request := orFail(http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(body)))(t)
	response, err := transport.RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	return response.StatusCode
}

// checkHeldXRP checks how much XRP the account has bought and not sold, according to the exchange.
func (s *solitaryNode) checkHeldXRP(t *testing.T, want float64) {
	t.Helper()
	s.tradeAt(t, portfolioPrices)
	time.Sleep(time.Minute)
	s.tradeAt(t, portfolioPrices)
	held := 0.0
	for _, f := range s.engine.Fills("hedgehog", "XRPUSDT", sim.FillQuery{Limit: 100}) {
		if f.Side == exchange.Buy {
			held += f.Quantity.InexactFloat64()
		} else {
			held -= f.Quantity.InexactFloat64()
		}
	}
	if math.Abs(held-want) > 10 { // fees and prices change the portfolio's value a little
		t.Errorf("the portfolio holds %v XRP, want about %v", held, want)
	}
}
