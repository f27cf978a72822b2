package api

import "encoding/json"

// ParseReport returns what a node needs of the output of "hedgehog exchange verify --json". ok is false for other data.
func ParseReport(data []byte) (_ RealMoneyQuery, ok bool) {
	var report struct {
		Account, Result string
		SafetyOrders    string `json:"safety_orders"`
	}
	if json.Unmarshal(data, &report) != nil || report.Result == "" {
		return RealMoneyQuery{}, false
	}
	return RealMoneyQuery{ReportAccount: report.Account, ReportResult: report.Result, ReportSafetyOrders: report.SafetyOrders}, true
}
