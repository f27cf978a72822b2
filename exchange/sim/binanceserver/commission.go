package binanceserver

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

type commissionJSON struct {
	Symbol   string       `json:"symbol"`
	Standard ratesJSON    `json:"standardCommission"`
	Special  ratesJSON    `json:"specialCommission"`
	Tax      ratesJSON    `json:"taxCommission"`
	Discount discountJSON `json:"discount"`
}

type discountJSON struct {
	EnabledForAccount bool   `json:"enabledForAccount"`
	EnabledForSymbol  bool   `json:"enabledForSymbol"`
	Asset             string `json:"discountAsset"`
	Factor            fixed  `json:"discount"`
}

func ratesOf(r exchange.CommissionRates) ratesJSON {
	return ratesJSON{Maker: fixed{r.Maker}, Taker: fixed{r.Taker}, Buyer: fixed{r.Buyer}, Seller: fixed{r.Seller}}
}

type tradeFeeJSON struct {
	Symbol string          `json:"symbol"`
	Maker  decimal.Decimal `json:"makerCommission"`
	Taker  decimal.Decimal `json:"takerCommission"`
}

// tradeFees returns the commission rates of one symbol or of all.
func (s *Server) tradeFees(r *request) (any, error) {
	symbols, _ := r.symbols(s)
	if r.err != nil {
		return nil, r.err
	}
	fees := make([]tradeFeeJSON, 0, len(symbols))
	for _, symbol := range symbols {
		c, err := s.engine.Commission(symbol.Name)
		if err != nil {
			return nil, err
		}
		fees = append(fees, tradeFeeJSON{symbol.Name, c.Standard.Maker, c.Standard.Taker})
	}
	return fees, nil
}

// commission returns the commission rates of the account for a symbol. The real exchange
// lists the discount also if it is not enabled.
func (s *Server) commission(r *request) (any, error) {
	symbol := r.symbol(s)
	if r.err != nil {
		return nil, r.err
	}
	c, err := s.engine.Commission(symbol.Name)
	if err != nil {
		return nil, err
	}
	discount := discountJSON{EnabledForSymbol: true, Asset: "BNB", Factor: fixed{decimal.New(75, -2)}}
	if c.DiscountAsset != "" {
		discount = discountJSON{true, true, c.DiscountAsset, fixed{c.DiscountFactor}}
	}
	return commissionJSON{c.Symbol, ratesOf(c.Standard), ratesOf(c.Special), ratesOf(c.Tax), discount}, nil
}
