package binanceserver

import (
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
)

// keyRightsJSON has the rights of an API key. The simulated exchange grants none for transfers, margin and options.
type keyRightsJSON struct {
	IPRestrict                     bool  `json:"ipRestrict"`
	CreateTime                     int64 `json:"createTime"`
	EnableReading                  bool  `json:"enableReading"`
	EnableWithdrawals              bool  `json:"enableWithdrawals"`
	EnableSpotAndMarginTrading     bool  `json:"enableSpotAndMarginTrading"`
	TradingAuthorityExpirationTime int64 `json:"tradingAuthorityExpirationTime"` // 0: never
	EnableInternalTransfer         bool  `json:"enableInternalTransfer"`
	PermitsUniversalTransfer       bool  `json:"permitsUniversalTransfer"`
	EnableVanillaOptions           bool  `json:"enableVanillaOptions"`
	EnableFutures                  bool  `json:"enableFutures"`
	EnableMargin                   bool  `json:"enableMargin"`
}

func (s *Server) keyRights(r *request) (any, error) {
	k := s.rights()
	return keyRightsJSON{
		IPRestrict: k.IPRestricted, CreateTime: k.Created.Millis(), EnableReading: k.Read, EnableWithdrawals: k.Withdraw,
		EnableSpotAndMarginTrading: k.Trade, TradingAuthorityExpirationTime: k.TradeUntil.Millis(),
		EnableFutures: k.Trade && len(s.futures.listed()) > 0,
	}, nil
}

// rights returns the rights of all API keys.
func (s *Server) rights() exchange.KeyRights {
	if s.faults.Current().KeysRejected {
		return exchange.KeyRights{}
	}
	return s.cfg.KeyRights
}

// checkRights returns an error if the API keys lack the right for a signed request to e. Subscribing
// to the account's updates needs the right to read.
func (s *Server) checkRights(e *endpoint) error {
	rights := s.rights()
	changes := e.rest != "" && !strings.HasPrefix(e.rest, "GET ")
	if !rights.Read || changes && !rights.Trade {
		return keyRejected()
	}
	return nil
}

// keyRejected returns the error for an API key that is unknown, lacks a right or is used from another
// IP address. The real exchange does not tell these apart.
func keyRejected() *wire.Error {
	return badKey(wire.CodeKeyRejected, "Invalid API-key, IP, or permissions for action.")
}
