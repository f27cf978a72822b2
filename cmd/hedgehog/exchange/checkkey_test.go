package exchange_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

var roundTrip = regexp.MustCompile(`(round trip +|"round_trip_us": ?)[1-9]\d*( ms.*)?`)

func TestCheckKey(t *testing.T) {
	for _, test := range []struct {
		golden string
		rights string
		args   []string
		secret string // empty: the default key of simulated exchanges
		code   int
	}{
		{"key_good", "read,trade", nil, "", program.ExitOK},
		{"key_withdrawals", "read,trade,withdraw,any-address", nil, "", program.ExitFailure},
		{"key_withdrawals_allowed", "read,trade,withdraw", []string{"--allow-withdrawals"}, "", program.ExitOK},
		{"key_no_trading", "read", nil, "", program.ExitFailure},
		{"key_rejected", "trade", nil, "", program.ExitFailure},
		{"key_wrong_secret", "read,trade", nil, "another", program.ExitFailure},
		{"key_json", "read,trade,withdraw", []string{"--json"}, "", program.ExitFailure},
	} {
		t.Run(test.golden, func(t *testing.T) {
			x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--key-rights", test.rights)
			address := x.Await("simulated exchange listening")["url"].(string)
			if test.secret != "" {
				t.Setenv("HEDGEHOG_API_KEY", "hedgehog-sim")
				t.Setenv("HEDGEHOG_API_SECRET", test.secret)
			}
			r := programtest.Run(t.Context(), append([]string{"exchange", "check-key", "--exchange", address}, test.args...)...)
			wantError := ""
			if test.code != program.ExitOK {
				wantError = "hedgehog: this API key cannot be used for trading\n"
			}
			if r.Code != test.code || r.Stderr != wantError {
				t.Errorf("exit code %d, errors %q, want %d, %q", r.Code, r.Stderr, test.code, wantError)
			}
			output := roundTrip.ReplaceAllString(r.Stdout, "${1}TIME")
			commandtest.CheckGolden(t, test.golden, strings.ReplaceAll(output, address, "http://127.0.0.1:9090"))
		})
	}
}

func TestKeyFilesOfWindows(t *testing.T) {
	x := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0")
	t.Setenv("HEDGEHOG_API_KEY_FILE", commandtest.WriteFile(t, "key.txt", "\ufeff hedgehog-sim\r\n"))
	t.Setenv("HEDGEHOG_API_SECRET_FILE", commandtest.WriteFile(t, "secret.txt", "\xff\xfe"+strings.Join(strings.Split("hedgehog-sim-secret\r\n", ""), "\x00")+"\x00"))
	programtest.MustRun(t, "exchange", "check-key", "--exchange", x.Await("simulated exchange listening")["url"].(string))
}

func TestCheckKeyNeedsAnExchangeThatAnswers(t *testing.T) {
	r := programtest.Run(t.Context(), "exchange", "check-key", "--exchange", "http://127.0.0.1:1")
	programtest.CheckFailureContains(t, r, program.ExitFailure, "check the API key: account:")
	r = programtest.Run(t.Context(), "exchange", "check-key", "--exchange", "sim")
	programtest.CheckFailureContains(t, r, program.ExitUsage, "start 'hedgehog exchange'")
}

func TestCheckKeyWithoutAKey(t *testing.T) {
	r := programtest.Run(t.Context(), "exchange", "check-key", "--exchange", "binance", "--json")
	var report struct{ Findings []struct{ Code string } }
	if err := json.Unmarshal([]byte(r.Stdout), &report); err != nil || r.Code != program.ExitFailure || len(report.Findings) != 1 || report.Findings[0].Code != "key-missing" {
		t.Errorf("exit code %d, %v, output %s, errors %s", r.Code, err, r.Stdout, r.Stderr)
	}
}
