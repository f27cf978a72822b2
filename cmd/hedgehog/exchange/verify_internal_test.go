package exchange

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"hedgehog/exchange/verify"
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
