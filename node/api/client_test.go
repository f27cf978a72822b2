package api_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"hedgehog/node/api"
)

// hungNode returns a client of a node that accepts requests and never answers.
func hungNode(t *testing.T) *api.Client {
	t.Helper()
	stop := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-stop }))
	t.Cleanup(server.Close)
	t.Cleanup(func() { close(stop) })
	client, err := api.NewClient(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func TestHungNodeIsReportedAsUnreachable(t *testing.T) {
	client := hungNode(t)
	client.SetTimeout(time.Millisecond)
	_, err := client.Halt(t.Context(), api.Halt{})
	if !errors.Is(err, api.ErrUnreachable) || !strings.Contains(err.Error(), "may still be carried out") {
		t.Errorf("halt: error %v", err)
	}
	_, err = client.Account(t.Context())
	if !errors.Is(err, api.ErrUnreachable) || strings.Contains(err.Error(), "may still be carried out") {
		t.Errorf("account: error %v", err)
	}
}

func TestErrorsShowedThePasswordOfTheURL(t *testing.T) {
	client, err := api.NewClient("anna:hush@127.0.0.1:1")
	if err != nil {
		t.Fatal(err)
	}
	_, refused := client.Status(t.Context())
	_, invalid := api.NewClient("ftp://anna:hush@127.0.0.1")
	for _, err := range []error{refused, invalid} {
		if err == nil || strings.Contains(err.Error(), "hush") || !strings.Contains(err.Error(), "127.0.0.1") {
			t.Errorf("error %v", err)
		}
	}
}

func TestOnlyAnUnknownRouteAsksForAnUpgrade(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, `{"error":"no such address: GET `+r.URL.Path+`"}`, http.StatusNotFound)
	}))
	t.Cleanup(server.Close)
	for _, tt := range []struct {
		base, name string
		want       bool
	}{{"", "grid", true}, {"", "", false}, {"/wrong", "grid", false}} {
		client, err := api.NewClient(server.URL + tt.base)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := client.Strategy(t.Context(), tt.name); err == nil || strings.Contains(err.Error(), "upgrade it first") != tt.want {
			t.Errorf("%+v: error %v", tt, err)
		}
	}
}
