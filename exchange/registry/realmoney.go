package registry

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// futuresDemo is the name of Binance's demo account for futures.
const futuresDemo = "binance-futures-demo"

// ErrRealFutures is returned when an operation would send orders to a real futures account.
var ErrRealFutures = errors.New("orders with real money are not possible at binance-futures yet: trade on the demo account with --exchange " + futuresDemo +
	", and send us the report of 'hedgehog exchange verify --exchange " + futuresDemo + " --orders'")

// RealFutures reports whether the exchange is a futures account with real money, which must get no orders.
func (e Entry) RealFutures() bool { return e.futures && !e.TestMoney && !e.Simulated }

// RealFutures reports whether the exchange with the name is Entry.RealFutures.
func RealFutures(name string) bool {
	e, _ := Find(name)
	return e.RealFutures()
}

// CheckAddress returns an error if Config.RESTURL can lead a futures account with play money to the real exchange. That has many
// names and addresses, but needs TLS at all of them.
func (e Entry) CheckAddress() error {
	if named, _ := Find(e.Name); !e.futures || e.RealFutures() || e.Config.RESTURL == named.Config.RESTURL {
		return nil
	}
	u, err := url.Parse(e.Config.RESTURL)
	// A proxy in the environment could add TLS.
	if err != nil || u.Scheme != "http" || strings.Contains(strings.ToLower(u.Hostname()), "binance.") {
		return fmt.Errorf("address %s could be Binance's real futures exchange, where orders are not possible yet: use --exchange %s without --rest-url, "+
			"or the http address of a simulated exchange", e.Config.RESTURL, futuresDemo)
	}
	return nil
}
