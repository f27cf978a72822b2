package verify_test

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/okxserver"
)

func TestEachFalseAssumptionAboutOKXIsADifference(t *testing.T) {
	// Each case replaces a pattern in the requests or the answers, from the end of the previous check on.
	for name, c := range map[string]struct{ previous, check, request, answer, replacement string }{
		"old timestamps pass":       {"order updates", "question 1,", `^\d{4}-.*Z$`, "", "NOW"},
		"orders appear late":        {"question 1,", "question 2,", "", `"cTime":"94`, `"cTime":"95`},
		"an OCO loses its tag":      {"question 2,", "question 3,", "", `"tag":"\w+"`, `"tag":""`},
		"a limit lasts":             {"question 4,", "question 5,", "", `^\{"code":"0"`, `{"code":"50011"`},
		"a new order stays unknown": {"question 5,", "question 6,", "", `^\{"code":"0"(.*"cTime")`, `{"code":"51603"$1`},
		"a stop borrows":            {"question 6,", "question 7,", "", `"tdMode":"cash"`, `"tdMode":"cross"`},
		"an amount is refused":      {"question 9,", "question 10,", `quote_ccy`, "", "other"},
		"no price is amended":       {"question 10,", "question 11,", `,"pxAmendType":"1"`, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := serve(t, "okx", time.Millisecond, binanceserver.Faults{}, 1)
				replace := func(pattern, text string) string {
					if report := f.soFar(); pattern == "" || !strings.Contains(report, c.previous) || strings.Contains(report, c.check) {
						return text
					}
					now := time.Now().UTC().Format("2006-01-02T15:04:05.000Z")
					return regexp.MustCompile(pattern).ReplaceAllString(text, strings.ReplaceAll(c.replacement, "NOW", now))
				}
				f.disturb(func(r *http.Request, send sendFunc) (*http.Response, error) {
					body, stamp := replace(c.request, drain(r.Body)), replace(c.request, r.Header.Get(wire.HeaderTimestamp))
					if r = r.Clone(r.Context()); body != "" {
						r.Body, r.ContentLength = io.NopCloser(strings.NewReader(body)), int64(len(body))
					}
					r.Header.Set(wire.HeaderTimestamp, stamp)
					r.Header.Set(wire.HeaderSign, wire.Sign(okxserver.DefaultAPISecret, stamp, r.Method, r.URL.RequestURI(), body))
					response, err := send(r)
					if err == nil {
						response.Body = io.NopCloser(strings.NewReader(replace(c.answer, drain(response.Body))))
					}
					return response, err
				})
				report, err := f.run(t.Context())
				if _, first, _ := strings.Cut(report, "DIFFERENT "); !strings.HasPrefix(first, c.check) {
					t.Errorf("error %v after\n%s", err, report)
				}
			})
		})
	}
}

func drain(body io.ReadCloser) string {
	if body == nil {
		return ""
	}
	text, _ := io.ReadAll(body)
	_ = body.Close()
	return string(text)
}
