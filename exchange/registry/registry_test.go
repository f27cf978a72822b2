package registry_test

import (
	"log/slog"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/registry"
)

func TestExchangesAreFoundByNameAndURL(t *testing.T) {
	const url = "http://127.0.0.1:9090"
	for _, chosen := range append(registry.Names(), url) {
		e, err := registry.Find(chosen)
		if err != nil {
			t.Fatal(err)
		}
		if want := strings.Replace(chosen, url, "url", 1); e.Name != want {
			t.Errorf("%s: name %q, want %q", chosen, e.Name, want)
		}
		if chosen == registry.Sim {
			continue // has no URL yet
		}
		client, err := e.NewClient(e.Config, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Errorf("%s: %v", chosen, err)
			continue
		}
		if err := client.Traits().Validate(); err != nil {
			t.Errorf("%s: %v", chosen, err)
		}
		client.Close()
	}
}

func TestErrorForAnUnknownExchangeHasAllNames(t *testing.T) {
	for _, chosen := range []string{"", "nasdaq", "Binance", "ws://127.0.0.1:9090", "http://"} {
		_, err := registry.Find(chosen)
		if err == nil || !strings.Contains(err.Error(), strings.Join(registry.Names(), ", ")) {
			t.Errorf("%q: error %v", chosen, err)
		}
	}
}

func TestRealMoneyAtOKXIsUnverified(t *testing.T) {
	for _, name := range registry.Names() {
		e, _ := registry.Find(name)
		if want := strings.Contains(e.Config.RESTURL, "okx") && !e.Paper && e.Config.Header.Get("x-simulated-trading") != "1" || name == "binance-futures"; registry.Unverified(name) != want {
			t.Errorf("%s: unverified is %t", name, !want)
		}
	}
	if e, err := registry.Find("okx+http://127.0.0.1:9090"); err != nil || !e.Simulated || e.Config.APIURL != "ws://127.0.0.1:9090/ws/v5/private" {
		t.Errorf("simulated exchange: %+v, %v", e, err)
	}
	if _, err := registry.Find("okx+https://exchange.example"); err == nil {
		t.Error("a URL with TLS passes for a simulated exchange")
	}
}

func TestFuturesAccountsWaitForLateChanges(t *testing.T) {
	for _, chosen := range []string{"binance-futures-demo", "binance-futures+http://127.0.0.1:9090", "okx-futures-demo", "okx-eea-futures-demo", "okx-futures+http://sim"} {
		if e, err := registry.Find(chosen); err != nil || e.Traits().LateChanges == 0 || !e.TestMoney && !e.Simulated {
			t.Errorf("%s: %+v, %v", chosen, e, err)
		}
	}
	if _, err := registry.Find("binance-futures+https://exchange.example"); err == nil {
		t.Error("a URL with TLS passes for a simulated exchange")
	}
}

func TestOnlyRealPricesHaveAnArchive(t *testing.T) {
	want := map[string]exchange.Archive{
		"paper": "binance", "binance": "binance", "paper-binance-futures": "binance", "binance-futures": "binance",
		"paper-okx": "okx", "okx": "okx", "okx-eea": "okx", "okx-us": "okx", "okx-au": "okx", "okx-tr": "okx",
	}
	for _, chosen := range append(registry.Names(), "http://sim", "okx+http://sim", "binance-futures+http://sim") {
		if e, err := registry.Find(chosen); err != nil || e.Traits().Archive != want[chosen] {
			t.Errorf("%s has the archive %q, %v, want %q", chosen, e.Traits().Archive, err, want[chosen])
		}
	}
}
