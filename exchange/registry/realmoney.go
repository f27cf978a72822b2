package registry

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"strings"

	"hedgehog/exchange"
)

// AccountHash identifies an account in a report that its owner may publish.
func AccountHash(name, id string) string {
	return fmt.Sprintf("%.16x", sha256.Sum256([]byte(name+" "+id)))
}

// AtOKX reports whether the exchange with the name is an account at OKX, or a simulation of one.
func AtOKX(name string) bool { return strings.HasPrefix(name, "okx") }

// RealFutures reports whether the exchange is a futures account with real money.
func (e Entry) RealFutures() bool { return e.futures && !e.TestMoney && !e.Simulated }

// RealFutures reports whether the exchange with the name is Entry.RealFutures.
func RealFutures(name string) bool {
	e, _ := Find(name)
	return e.RealFutures()
}

// NeedsUnverified reports whether real money at the exchange with the name needs the flag --unverified. At Binance's futures, the
// account's report replaces it.
func NeedsUnverified(name string) bool { return Unverified(name) && name != "binance-futures" }

// ReportAdvice says how to get the report of a real futures account, and give it to the cluster. allowed is whether the account
// has real money already.
func ReportAdvice(name string, allowed bool) string {
	flags := "--report report.json"
	if NeedsUnverified(name) && !allowed {
		flags += " --unverified"
	}
	return fmt.Sprintf("run 'hedgehog exchange verify --exchange %s --orders --json > report.json' with the node's API key, "+
		"and then 'hedgehog trade allow-real-money %s'", name, flags)
}

// SafetyOrderAdvice says why a real futures account allows no safety orders after a check that has not passed, and what to do.
func SafetyOrderAdvice(name string, allowed bool, check exchange.SafetyOrderCheck) string {
	reason := "dca and dca-short get no real money, because " + check.Explanation()
	if check.Conclusive() {
		return reason + ": choose another strategy or a demo account, and please send us the report in an issue. " +
			"To repeat the check, " + ReportAdvice(name, allowed)
	}
	return reason + ": " + ReportAdvice(name, allowed) + "; if a strategy trades Bitcoin, give verify another symbol"
}

// MarginAsset returns the usual quote asset of perpetuals at the exchange with the name.
func MarginAsset(name string) string {
	if strings.HasPrefix(name, "okx-eea") {
		return "USDC"
	}
	return "USDT"
}

// CheckAddress returns an error if Config.RESTURL can lead a futures account with play money to the real exchange. That has many
// names and addresses, but needs TLS at all of them.
func (e Entry) CheckAddress() error {
	if named, _ := Find(e.Name); !e.futures || e.RealFutures() || e.Config.RESTURL == named.Config.RESTURL {
		return nil
	}
	company := "Binance"
	if AtOKX(e.Name) {
		company = "OKX"
	}
	demo := strings.Replace(e.Name, "-url", "-demo", 1)
	u, err := url.Parse(e.Config.RESTURL)
	// A proxy in the environment could add TLS.
	if err != nil || u.Scheme != "http" || strings.Contains(strings.ToLower(u.Hostname()), strings.ToLower(company)+".") {
		return fmt.Errorf("address %s could be %s's real futures exchange: use --exchange %s without --rest-url, "+
			"or the http address of a simulated exchange", e.Config.RESTURL, company, demo)
	}
	return nil
}

// FuturesWarnings returns what a user must know about the futures exchange with the name before real money is allowed.
func FuturesWarnings(name string) []string {
	if !AtOKX(name) {
		return []string{"We have not run Hedgehog against Binance's futures or TradingView, only against a simulation."}
	}
	return []string{
		"We have not run Hedgehog against OKX or TradingView, only against a simulation.",
		"Unlike at Binance, a position exists before its stop. If OKX fails to create the stop while no node runs, the position has none.",
		"At OKX, the futures wallet is your whole trading account, so use a sub-account.",
	}
}
