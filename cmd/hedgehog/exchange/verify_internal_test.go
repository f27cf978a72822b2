package exchange

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"hedgehog/exchange/verify"
	"hedgehog/node/api"
)

func TestVerifyPassesOnlyIfEveryCheckHasItsAnswer(t *testing.T) {
	for _, c := range []struct {
		last     verify.Result
		err      error
		want     string
		succeeds bool
	}{
		{want: "passed", succeeds: true},
		{last: verify.Result{Skipped: "the price has not moved"}, want: "incomplete", succeeds: true},
		{last: verify.Result{Skipped: "status 429", Unanswered: true}, want: "incomplete"},
		{err: errors.New("interrupt"), want: "incomplete"},
		{last: verify.Result{Skipped: "the connection was lost", Differences: []verify.Difference{{}}}, want: "different"},
	} {
		report := verifyReport{Results: []verify.Result{{Check: "account"}, c.last}}
		err := report.conclude(c.err)
		var output strings.Builder
		report.print(&output)
		_ = json.NewEncoder(&output).Encode(report)
		text, passes := output.String(), c.want == "passed"
		named := strings.Contains(text, "Result: "+c.want) && strings.Contains(text, `"result":"`+c.want)
		if !named || (err == nil) != c.succeeds || strings.Contains(text, "No differences") != passes {
			t.Errorf("error %v after\n%s\nwant %s", err, text, c.want)
		}
	}
}

func TestAnswersAboutSafetyOrdersChangeOnlyTheirOwnResult(t *testing.T) {
	for _, c := range []struct {
		last verify.Result
		err  error
		want string
	}{
		{want: "passed"},
		{last: verify.Result{Skipped: "the limit of 20 positions is reached"}, want: "incomplete"},
		{last: verify.Result{Skipped: "status 429", Unanswered: true}, want: "incomplete"},
		{last: verify.Result{Skipped: "the run has ended early"}, err: errors.New("close the position"), want: "incomplete"},
		{last: verify.Result{Differences: []verify.Difference{{}}}, want: "different"},
	} {
		c.last.SafetyOrders = true
		report := verifyReport{Orders: true, Results: []verify.Result{{Check: "account"}, c.last}}
		report.SafetyOrders = verify.SafetyOrderResult(report.Results)
		err := report.conclude(c.err)
		var output strings.Builder
		report.print(&output)
		data, _ := json.Marshal(report)
		q, _ := api.ParseReport(data)
		refused := strings.Contains(output.String(), "Real money for dca and dca-short: no")
		if !errors.Is(err, c.err) || q.ReportResult != "passed" || q.ReportSafetyOrders != c.want || refused == (c.want == "passed") {
			t.Errorf("error %v and %+v after\n%s\nwant %s", err, q, &output, c.want)
		}
	}
}

func TestTheAnswerAboutPartialSalesChangesOnlyItsOwnResult(t *testing.T) {
	for _, c := range []struct {
		last verify.Result
		err  error
		want string
	}{
		{want: "passed"},
		{last: verify.Result{Skipped: "status 429", Unanswered: true}, want: "incomplete"},
		{last: verify.Result{Skipped: "the run has ended early"}, err: errors.New("interrupt"), want: "incomplete"},
		{last: verify.Result{Differences: []verify.Difference{{}}}, want: "different"},
	} {
		c.last.PartialSales = true
		report := verifyReport{Orders: true, Results: []verify.Result{{Check: "account"}, {SafetyOrders: true}, c.last}}
		report.SafetyOrders = verify.SafetyOrderResult(report.Results)
		report.PartialSales = verify.PartialSaleResult(report.Results)
		err := report.conclude(c.err)
		var output strings.Builder
		report.print(&output)
		data, _ := json.Marshal(report)
		q, _ := api.ParseReport(data)
		want := api.RealMoneyQuery{ReportResult: "passed", ReportSafetyOrders: "passed"}
		saysPassed := strings.Contains(output.String(), "handles partial sales as Hedgehog expects")
		isReported := strings.Contains(string(data), `"partial_sales":"`+c.want) && saysPassed == (c.want == "passed")
		if !errors.Is(err, c.err) || q != want || !isReported {
			t.Errorf("error %v and %+v after\n%s\nwant %s", err, q, &output, c.want)
		}
	}
}
