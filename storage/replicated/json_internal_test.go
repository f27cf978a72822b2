package replicated

import (
	"bytes"
	"encoding/json"
	"os"
	"reflect"
	"testing"
)

// Earlier releases decode the log with encoding/json. Their nodes must come to the same state.
func FuzzCommandsDecodeAsWithEncodingJSON(f *testing.F) {
	recorded, err := os.ReadFile("testdata/commands.txt")
	if err != nil {
		f.Fatal(err)
	}
	for line := range bytes.Lines(recorded) {
		if _, rest, ok := bytes.Cut(line, []byte("{")); ok {
			f.Add(append([]byte("{"), rest...))
		}
	}
	for _, odd := range []string{`{"V":1,"v":2,"Seed":["\xff"]}`, `{"v":1} {}`, `{"v":1,"halt":null,"unknown":1}`, `{"v":1.0}`, `{"steps":[null,{"price":1}]}`} {
		f.Add([]byte(odd))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var got, want envelope
		d := json.NewDecoder(bytes.NewReader(data))
		d.DisallowUnknownFields()
		valid := json.Valid(data) && d.Decode(&want) == nil
		if err := decodeStrictly(data, &got); (err == nil) != valid || valid && !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v; want %+v, valid: %t", data, got, err, want, valid)
		}
	})
}
