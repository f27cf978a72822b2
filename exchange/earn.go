package exchange

import (
	"strings"

	"hedgehog/exchange/decimal"
)

// EarnAsset returns the asset of a balance in Binance's Simple Earn, which the account lists with the prefix LD, as in
// LDXRP. Orders cannot use these coins. ok is false for other balances, such as that of the coin LDO.
func (b Balance) EarnAsset() (asset string, ok bool) {
	asset, ok = strings.CutPrefix(b.Asset, "LD")
	return asset, ok && asset != "" && b.Asset != "LDO"
}

// InEarn returns the quantity of an asset that is in Simple Earn.
func InEarn(balances []Balance, asset string) decimal.Decimal {
	for _, b := range balances {
		if name, ok := b.EarnAsset(); ok && name == asset {
			return b.Free.Add(b.Locked)
		}
	}
	return decimal.Zero
}
