package binanceserver

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
)

// coinJSON is an asset. The simulated exchange has no networks for deposits and withdrawals.
type coinJSON struct {
	Coin              string     `json:"coin"`
	Name              string     `json:"name"`
	Free              fixed      `json:"free"`
	Locked            fixed      `json:"locked"`
	Trading           bool       `json:"trading"`
	IsLegalMoney      bool       `json:"isLegalMoney"`
	DepositAllEnable  bool       `json:"depositAllEnable"`
	WithdrawAllEnable bool       `json:"withdrawAllEnable"`
	Networks          []struct{} `json:"networkList"`
}

// coins returns the assets of all symbols with the balances of the account.
func (s *Server) coins(r *request) (any, error) {
	balances := s.engine.Account(r.account).Balances
	for _, symbol := range s.engine.Info().Symbols {
		balances = append(balances, exchange.Balance{Asset: symbol.BaseAsset}, exchange.Balance{Asset: symbol.QuoteAsset})
	}
	// The stable order keeps the balance of the account in front.
	slices.SortStableFunc(balances, func(a, b exchange.Balance) int { return cmp.Compare(a.Asset, b.Asset) })
	balances = slices.CompactFunc(balances, func(a, b exchange.Balance) bool { return a.Asset == b.Asset })
	coins := make([]coinJSON, 0, len(balances))
	for _, b := range balances {
		coins = append(coins, coinJSON{Coin: b.Asset, Name: b.Asset, Free: fixed{b.Free}, Locked: fixed{b.Locked}, Trading: true, Networks: []struct{}{}})
	}
	return coins, nil
}

func (s *Server) systemStatus(*request) (any, error) {
	return struct {
		Status  int    `json:"status"`
		Message string `json:"msg"`
	}{0, "normal"}, nil
}

// marginPairs returns no symbols: the simulated exchange has no margin trading.
func (s *Server) marginPairs(*request) (any, error) { return []struct{}{}, nil }

// delistSchedule returns the announced delistings of spot symbols.
func (s *Server) delistSchedule(*request) (any, error) {
	schedule := []map[string]any{}
	for _, symbol := range s.engine.Info().Symbols {
		if symbol.Delisting != 0 && !symbol.Perpetual() {
			schedule = append(schedule, map[string]any{"delistTime": symbol.Delisting.Millis(), "symbols": []string{symbol.Name}})
		}
	}
	return schedule, nil
}
