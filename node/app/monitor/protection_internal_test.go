package monitor

import (
	"testing"

	"hedgehog/cluster"
	"hedgehog/cluster/consensus"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

func TestWhoWatchesThePrice(t *testing.T) {
	owned := cluster.Assignment{Node: "n1", Incarnation: 7}
	living := []cluster.Peer{{Name: "n1", Incarnation: 7}, {Name: "n2", Incarnation: 8}}
	health := map[string]cluster.Health{
		"n1": {Faults: []cluster.Fault{{Kind: cluster.FaultStream}}},
		"n2": {Faults: []cluster.Fault{{Kind: cluster.FaultExchange}}},
	}
	for _, tt := range []struct {
		name      string
		streaming bool
		a         cluster.Assignment
		living    []cluster.Peer
		quorum    bool
		want      string
	}{
		{"the owner", true, owned, living, true, ""},
		{"nobody without a majority", true, owned, living, false, "no quorum"},
		{"nobody without an owner", true, cluster.Assignment{}, living, true, "no node"},
		{"not a dead owner", true, owned, living[1:], true, "no node"},
		{"not an owner that has restarted", true, owned, []cluster.Peer{{Name: "n1", Incarnation: 9}}, true, "no node"},
		{"not an owner whose orders fail", true, cluster.Assignment{Node: "n2", Incarnation: 8}, living, true, "its node cannot send orders"},
		{"nobody without prices", false, owned, living, true, "streaming is off"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := unwatched(tt.streaming, tt.a, tt.living, health, tt.quorum); got != tt.want {
				t.Errorf("reason %q, want %q", got, tt.want)
			}
		})
	}
}

func TestMajorityOfTheVoters(t *testing.T) {
	servers := []consensus.Server{{Name: "n1", Voter: true}, {Name: "n2", Voter: true}, {Name: "n3", Voter: true}, {Name: "n4"}, {Name: "n5"}}
	alive := func(names ...string) (peers []cluster.Peer) {
		for _, name := range names {
			peers = append(peers, cluster.Peer{Name: name})
		}
		return peers
	}
	for _, tt := range []struct {
		living []cluster.Peer
		want   bool
	}{{alive("n1", "n3"), true}, {alive("n1", "n4", "n5"), false}, {nil, false}} {
		if got := hasMajority(servers, tt.living); got != tt.want {
			t.Errorf("majority with %v: %t, want %t", tt.living, got, tt.want)
		}
	}
}

// positionsOf returns open positions of XRPUSDT with a state.
func positionsOf(state strategy.ProtectionState, reason string, numbers ...int64) (positions []*api.Position) {
	for _, n := range numbers {
		positions = append(positions, &api.Position{
			Position:   strategy.Position{Symbol: "XRPUSDT", Book: "grid", Number: n, Held: decimal.New(10, 0)},
			Protection: &strategy.Protection{State: state, Reason: reason},
		})
	}
	return positions
}

func TestSinceWhenPositionsAreUnprotected(t *testing.T) {
	var u unprotected
	see := func(now exchange.Micros, symbol string, positions []*api.Position, want ...exchange.Micros) {
		t.Helper()
		u.update(symbol, positions, now)
		for i, p := range positions {
			if p.Protection.Since != want[i] {
				t.Errorf("at %d, position %d is unprotected since %d, want %d", now, p.Number, p.Protection.Since, want[i])
			}
		}
	}
	see(10, "", positionsOf(strategy.Unprotected, "no node", 1), 10)
	see(20, "XRPUSDT", positionsOf(strategy.Unprotected, "no node", 1, 2), 10, 20)
	see(30, "BTCUSDT", nil)
	see(40, "", positionsOf(strategy.Unprotected, "no quorum", 1, 2), 10, 20)
	see(50, "", positionsOf(strategy.ProtectedByNode, "", 1, 2), 0, 0)
	see(60, "", positionsOf(strategy.Unprotected, "no node", 1), 60)
}

func TestBuyingWithoutAStopLoss(t *testing.T) {
	book := strategy.DefaultSettings("grid")
	order := func(state strategy.OrderState) strategy.Order {
		return strategy.Order{State: state, Order: exchange.Order{Side: exchange.Buy, Price: decimal.New(5, -1), OriginalQuantity: decimal.New(100, 0)}}
	}
	open := positionsOf(strategy.NoStopLoss, "", 1, 2)
	open[0].Orders = []strategy.Order{order(strategy.Open), order(strategy.Closed)}
	open[1].Orders = []strategy.Order{order(strategy.Open), order(strategy.Pending)}
	for stopLoss, want := range map[string]int64{"0": 0, "0.05": 100} {
		book.StopLoss = decimal.RequireFromString(stopLoss)
		markets := map[string]*protectionInputs{"XRPUSDT": {
			settings: replicated.Settings{Books: []strategy.Settings{book}}, Rules: exchange.Symbol{QuoteAsset: "USDT"},
		}}
		if got := buyingUnprotected(open, markets)["USDT"]; !got.Equal(decimal.New(want, 0)) {
			t.Errorf("with a stop-loss of %s, %s USDT could be bought without one, want %d", stopLoss, got, want)
		}
	}
}
