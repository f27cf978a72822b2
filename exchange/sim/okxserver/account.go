package okxserver

import (
	"slices"
	"strconv"

	"hedgehog/exchange/okx/wire"
)

func (s *Server) accountConfig(r *request) (any, error) {
	id, rights := s.engine.Account(r.account).ID, s.cfg.KeyRights
	c := wire.AccountConfig{UID: id, MainUID: id, Level: strconv.Itoa(s.cfg.AccountMode), FeeType: "0", Label: "simulated", Permissions: "read_only"}
	c.KYCLevel = strconv.Itoa(s.cfg.KYCLevel)
	c.SettleCcy = s.cfg.SettleCurrency
	c.PositionMode = wire.NetMode
	if s.faults.Current().HedgeMode {
		c.PositionMode = wire.HedgeMode
	}
	if rights.Withdraw {
		c.Permissions += ",withdraw"
	}
	if rights.Trade {
		c.Permissions += ",trade"
	}
	if rights.IPRestricted {
		c.Addresses = "192.0.2.1" // not enforced
	}
	return []wire.AccountConfig{c}, nil
}

func (s *Server) balance(r *request) (any, error) {
	all := wire.Balances{Details: []wire.Balance{}, Updated: itoa(s.engine.Now().UnixMilli())}
	for _, b := range s.engine.Account(r.account).Balances {
		total := b.Free.Add(b.Locked)
		isolated, profit := s.isolatedEquity(r.account, b.Asset)
		if equity := total.Add(isolated); !equity.IsZero() && r.selects("ccy", b.Asset) {
			all.Details = append(all.Details, wire.Balance{
				Ccy: b.Asset, Available: b.Free.String(), Frozen: b.Locked.String(), Total: total.String(),
				Equity: equity.String(), Isolated: isolated.String(), IsolatedProfit: profit.String(),
			})
		}
	}
	return []wire.Balances{all}, nil
}

func (s *Server) fees(r *request) (any, error) {
	r.require("instType")
	r.oneOf("instType", wire.Spot, wire.Swap, wire.Futures)
	if r.params["instId"] != "" {
		s.requiredSymbol(r)
	}
	a := s.engine.Account(r.account)
	maker, taker := a.MakerCommission.Neg().String(), a.TakerCommission.Neg().String()
	if perpetuals := s.perpetuals(r); len(perpetuals) > 0 {
		rates, err := s.engine.Commission(perpetuals[0].Name)
		r.fail(err)
		maker = rates.Standard.Maker.Neg().String()
		taker = rates.Standard.Taker.Neg().String()
	}
	groups := []wire.FeeGroup{{ID: feeGroup, Maker: maker, Taker: taker}}
	return []wire.Fees{{InstType: r.params["instType"], Maker: maker, Taker: taker, Groups: groups}}, nil
}

// currencies lists the assets, none of which can be deposited or withdrawn.
func (s *Server) currencies(r *request) (any, error) {
	var assets []string
	for _, symbol := range s.engine.Info().Symbols {
		assets = append(assets, symbol.BaseAsset, symbol.QuoteAsset)
	}
	slices.Sort(assets)
	assets = slices.DeleteFunc(slices.Compact(assets), func(asset string) bool { return !r.selects("ccy", asset) })
	return convert(assets, func(asset string) map[string]any {
		return map[string]any{"ccy": asset, "name": asset, "chain": asset + "-" + asset, "wdTickSz": "8", "canDep": false, "canWd": false}
	}), nil
}
