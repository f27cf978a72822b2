package dump_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/data/dump"
)

func TestFilesOfOKXAndExportsKeepTheirHyphen(t *testing.T) {
	const (
		old  = "XRP-USDT-trades-2023-05-01.csv"
		gbk  = "trade_id/\xbd\xbb\xd2\xd7id,side/\xbd\xbb\xd2\xd7\xb7\xbd\xcf\xf2,size/\xca\xfd\xc1\xbf,price/\xbc\xdb\xb8\xf1,created_time/\xb3\xc9\xbd\xbb\xca\xb1\xbc\xe4\r\n"
		rows = "9,SELL,1e-05,0.48,1682900000300\r\n7,buy,30.0,0.46,1682900000100\r\n8,sell,2,0.47,1682900000100\r\n7,buy,30.0,0.46,1682900000100\r\n"
		all  = "XRP-USDT 7 30 at 0.46 false; XRP-USDT 8 2 at 0.47 true; XRP-USDT 9 0.00001 at 0.48 true; "

		export = "symbol,trade_id,price,quantity,trade_time,buyer_is_maker\n"
		two    = "XRP-USDT,7,0.46,30,2023-05-01T00:00:00.000000Z,false\nsol/usdt,3,20,1,2023-05-01T00:00:00.000000Z,true\n"
	)
	for name, c := range map[string]struct{ file, text, symbol, want string }{
		"header in GBK":        {old, gbk + rows, "", all},
		"header in UTF-8":      {old, "trade_id/撮合id,side/交易方向,size/数量,price/价格,created_time/成交时间\n" + rows, "", all},
		"no header":            {old, rows, "", all},
		"renamed, with symbol": {"may.csv", gbk + rows, "XRPUSDT", all},
		"renamed, no header":   {"XRPUSDT.csv", rows, "", "there is no header"},
		"swap":                 {"XRP-USDT-SWAP-trades-2023-05-01.csv", gbk + rows, "", "those of the spot market"},
		"invalid row":          {old, gbk + rows + "10,hold,1,0.48,1682900000300\r\n", "", all + old + ": line 6"},
		"export":               {"a.csv", export + two, "", "XRP-USDT 7 30 at 0.46 false; SOLUSDT 3 1 at 20 true; "},
		"part of an export":    {"a.csv", export + two, "XRPUSDT", "XRP-USDT 7 30 at 0.46 false; "},
		"of another program":   {"a.csv", "symbol,id,price,qty,time,m\n" + two, "", "XRPUSDT 7 30 at 0.46 false; SOLUSDT 3 1 at 20 true; "},
	} {
		var got strings.Builder
		r, err := newReader(t, c.file, c.text, dump.Options{Symbol: c.symbol})
		if err == nil {
			for e, rowErr := range trades(r) {
				if err = rowErr; err == nil {
					fmt.Fprintf(&got, "%s %d %s at %s %t; ", e.Symbol, e.ID, e.Quantity.Decimal(), e.Price.Decimal(), e.BuyerIsMaker)
				}
			}
		}
		if err == nil && got.String() != c.want || err != nil && !strings.Contains(got.String()+err.Error(), c.want) || err != nil && strings.HasSuffix(c.want, "; ") {
			t.Errorf("%s: got %q, %v, want %q", name, &got, err, c.want)
		}
	}
}
