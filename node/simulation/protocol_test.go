package simulation_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	simulated "hedgehog/exchange/sim/protocol"
)

// protocolName is the name of an exchange, as --exchange has it.
type protocolName string

const (
	binanceSpot    protocolName = simulated.Binance
	okxSpot        protocolName = simulated.OKX
	binanceFutures protocolName = simulated.BinanceFutures
	okxFutures     protocolName = simulated.OKXFutures
	paperOKX       protocolName = "paper-okx" // perpetuals
)

// protocol is how the nodes of a run trade.
var protocol = binanceSpot

func init() {
	all := []protocolName{paperOKX}
	for _, p := range simulated.All() {
		all = append(all, protocolName(p.Name))
	}
	flag.Func("protocol", fmt.Sprintf("trade in this protocol, with its faults: %s", all), func(name string) error {
		if protocol = protocolName(name); !slices.Contains(all, protocol) {
			return fmt.Errorf("want one of %s", all)
		}
		return nil
	})
}

// useProtocol changes the protocol until the test ends.
func useProtocol(tb testing.TB, p protocolName) {
	before := protocol
	tb.Cleanup(func() { protocol = before })
	protocol = p
}

// servedProtocol returns the protocol in which the nodes talk to the simulated exchange.
func servedProtocol() simulated.Protocol {
	p, _ := simulated.Find(strings.TrimPrefix(string(protocol), "paper-"))
	return p
}

// atOKX reports whether the nodes talk to OKX, if only for market data.
func atOKX() bool { return protocol == okxSpot || protocol == okxFutures || onPaper() }

// onPaper reports whether the nodes paper trade, so that the exchange's journal stays empty.
func onPaper() bool { return protocol == paperOKX }

// onFutures reports whether the nodes have a futures account.
func onFutures() bool { return protocol == binanceFutures || protocol == okxFutures }

// onPerpetuals reports whether the symbols are perpetuals.
func onPerpetuals() bool { return onPaper() || servedProtocol().Perpetuals }
