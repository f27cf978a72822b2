package binanceserver_test

import (
	"net/http"
	"strings"
	"testing"
)

func TestAnswersHaveTheFieldsThatTheSchemaRequires(t *testing.T) {
	f := open(t, options{})
	for fields, got := range map[string]answer{
		"icebergAllowed ocoAllowed otoAllowed quoteOrderQtyMarketAllowed allowTrailingStop cancelReplaceAllowed isMarginTradingAllowed " +
			"permissionSets defaultSelfTradePreventionMode allowedSelfTradePreventionModes": f.request(t, "GET", "/api/v3/exchangeInfo", "symbol=XRPETH", ""),
		"enableInternalTransfer permitsUniversalTransfer enableVanillaOptions enableFutures enableMargin " +
			"tradingAuthorityExpirationTime": f.signed(t, "GET", "/sapi/v1/account/apiRestrictions", ""),
	} {
		for field := range strings.FieldsSeq(fields) {
			if !strings.Contains(got.body, `"`+field+`":`) {
				t.Errorf("no field %s", field)
			}
		}
	}
}

func TestSymbolsHaveNoExecutionRules(t *testing.T) {
	got := open(t, options{}).request(t, "GET", "/api/v3/executionRules", "symbol=XRPETH", "")
	if got.status != http.StatusOK {
		t.Fatalf("status %d", got.status)
	}
	sameJSON(t, got.body, `{"symbolRules":[{"symbol":"XRPETH","rules":[]}]}`)
}
