package httpapi

import (
	"bytes"
	"encoding/json"
	"testing"

	"hedgehog/exchange/human"
)

func TestPlainBody(t *testing.T) {
	for body, want := range map[string]string{
		`{"assets":{"USDT":{"budget":"5_000"}},"distance":"10%","positions":3}`: `{"assets":{"USDT":{"budget":"5000"}},"distance":"0.1","positions":3}`,
		`{"params":{"pause":"1%","levels":null},"symbols":["btc/usdt"]}`:        `{"params":{"levels":null,"pause":"0.01"},"symbols":["BTCUSDT"]}`,
		`{"spend":"5%", "reason":"1_0", "pause":"soon"}`:                        `{"spend":"5%", "reason":"1_0", "pause":"soon"}`,
		`{"budget":"1_0"} {}`: `{"budget":"1_0"} {}`,
	} {
		if got := plainBody([]byte(body), human.ParseSymbol); string(got) != want {
			t.Errorf("%s: got %s, want %s", body, got, want)
		}
	}
}

func FuzzPlainBody(f *testing.F) {
	f.Add([]byte(`{"symbol":"a/b","trading":{"max_age":"1w","params":{"a":"1%"}}}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		plain := plainBody(body, human.ParseSymbol)
		if json.Valid(body) && !json.Valid(plain) || !bytes.Equal(plainBody(plain, human.ParseSymbol), plain) {
			t.Errorf("%q becomes %q", body, plain)
		}
	})
}
