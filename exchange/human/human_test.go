package human_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
)

// check parses each text. Its value must print as wanted; "" stands for an error.
func check[T any](t *testing.T, parse func(string) (T, error), cases map[string]string) {
	t.Helper()
	for text, want := range cases {
		value, err := parse(text)
		if (err != nil) != (want == "") || err == nil && fmt.Sprint(value) != want {
			t.Errorf("%q: got %v, %v; want %q", text, value, err, want)
		}
	}
}

func TestParseNumber(t *testing.T) {
	check(t, human.ParseNumber, map[string]string{
		"0.001": "0.001", " 12 ": "12", "1_000.000_5": "1000.0005", ".5": "0.5", "-.5": "-0.5", "+3": "3", "010": "10",
		"": "", "-": "", ".": "", "1,000": "", "0,5": "", "5%": "", "1e9": "", "_1": "", "1__0": "", "1 0": "", strings.Repeat("9", 41): "",
	})
}

func TestParseFraction(t *testing.T) {
	check(t, human.ParseFraction, map[string]string{
		"0.5": "0.5", "0.1%": "0.001", "50 %": "0.5", "-2%": "-0.02", "1_000%": "10", "5": "5",
		"%": "", "5%%": "", "0,5%": "", "0." + strings.Repeat("1", 39) + "%": "",
	})
}

func TestWholeNumbersAreNeverOctalByTheirZeros(t *testing.T) {
	check(t, human.ParseInt, map[string]string{
		"010": "10", "042": "42", "089": "89", "0": "0", "000": "0", "-010": "-10", "+7": "7", "1_000": "1000", "0_10": "10", "100": "100", " 5 ": "5", "0x2A": "42",
		"": "", "1.5": "", "1,000": "", "9223372036854775808": "",
	})
	check(t, human.ParseUint, map[string]string{"042": "42", "18446744073709551615": "18446744073709551615", "-1": ""})
}

func TestParseBool(t *testing.T) {
	check(t, human.ParseBool, map[string]string{"TRUE": "true", "Yes": "true", "on": "true", "1": "true", "F": "false", "no": "false", "off ": "false", "": "", "maybe": ""})
}

func TestParseDuration(t *testing.T) {
	check(t, human.ParseDuration, map[string]string{
		"0": "0s", "90s": "1m30s", "1h30m": "1h30m0s", "1d12h": "36h0m0s", "1.5d": "36h0m0s", "2w": "336h0m0s", "-250ms": "-250ms", "+1µs": "1µs",
		"15 minutes": "15m0s", "1 h 30 min": "1h30m0s", "1D": "24h0m0s", "1_000s": "16m40s",
		"": "", "15": "", "1M": "", "h": "", "1h30": "", "1y": "", "1d-2h": "", "--1s": "", "1,5h": "", "200000d": "",
	})
}

func TestParseTime(t *testing.T) {
	in := func(name string) func(string) (string, error) {
		zone, err := human.ParseZone(name)
		if err != nil {
			t.Fatal(err)
		}
		return func(text string) (string, error) {
			at, err := human.ParseTime(text, zone)
			return at.UTC().Format("2006-01-02 15:04:05.999999"), err
		}
	}
	const midnight, morning = "2019-10-11 00:00:00", "2019-10-11 08:30:00"
	check(t, in("utc"), map[string]string{
		"2019-10-11": midnight, "2019/10/11": midnight, "20191011": midnight, "11.10.2019": midnight, "11 Oct 2019": midnight,
		"11-oct-2019": midnight, "October 11, 2019": midnight, "2019-10-11 UTC": midnight, "10/11/2019": "", "2019-10-11 12:00 AM": midnight,
		"2019-10-11 08:30": morning, " 2019-10-11T08:30:00Z ": morning, "2019-10-11 8:30 am": morning, "2019-10-11T10:30:00+02:00": morning,
		"2019-10-11 03:00-0530": morning, "2019-10-11 10:30 UTC+2": morning, "2019-10-11 10:30 Europe/Berlin": morning, "2019-10-11 04:30 America/New_York": morning,
		"2019-10-11 08:30:00.000123456789": morning + ".000123", "10/25/2019 8:30 PM": "2019-10-25 20:30:00", "25/10/2019": "2019-10-25 00:00:00",
		"3/03/2019": "2019-03-03 00:00:00", "June 1, 2019": "2019-06-01 00:00:00",
		"": "", "2019": "", "2019-13-01": "", "2019-02-29": "", "11.10.19": "", "2019-10-11T23Z": "", "2019-10-11 24:00": "", "2019-10-11 13:00 PM": "",
		"2019-10-11 08:30 CEST": "", "2019-10-11-08": "", "1570752000": "", "yesterday": "",
	})
	check(t, in("Europe/Berlin"), map[string]string{
		"2019-10-11": "2019-10-10 22:00:00", "2019-10-11 10:30": morning, "2019-10-11T08:30Z": morning, "2019-10-11 10:30 CEST": morning,
		"2024-10-27 02:30 CEST": "2024-10-27 00:30:00", "2024-10-27 02:30 CET": "2024-10-27 01:30:00", "2024-10-27 03:00": "2024-10-27 02:00:00",
		"2024-10-27 02:30": "", "2024-03-31 02:30": "",
	})
	check(t, in("America/Sao_Paulo"), map[string]string{"2018-11-04": "2018-11-04 03:00:00"}) // a day without midnight
}

func TestAmbiguousTimesHaveBothMeanings(t *testing.T) {
	berlin, _ := human.ParseZone("Europe/Berlin")
	for text, want := range map[string]string{
		"01/02/2024":       "write 2024-02-01 or 2024-01-02",
		"2024-10-27 02:30": "write 2024-10-27T02:30:00+02:00 or 2024-10-27T02:30:00+01:00",
	} {
		_, err := human.ParseTime(text, berlin)
		if _, ok := errors.AsType[*human.AmbiguousTimeError](err); !ok || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: %v, want …%s", text, err, want)
		}
	}
}

func TestParseZone(t *testing.T) {
	check(t, human.ParseZone, map[string]string{
		"utc": "UTC", "Asia/Tokyo": "Asia/Tokyo", "local": time.Local.String(), "+2": "+02:00", "UTC-0530": "-05:30", "": "", "Mars/Base": "", "+25": "",
	})
}

func TestParseSymbol(t *testing.T) {
	check(t, human.ParseSymbol, map[string]string{
		"btcusdt": "BTCUSDT", "btc-usdt": "BTCUSDT", " BTC/USDT ": "BTCUSDT", "XRP_ETH": "XRPETH", "币安人生/usdt": "币安人生USDT", "A-B-C": "A-B-C",
		"": "", "BTC/": "", "../x": "", "./x": "", "a/b/c": "", "BTC USDT": "", "BTC/USD:BTC": "",
		"BTC/USDT:USDT": "BTCUSDT.P", "btc-usdt.p": "BTCUSDT.P",
	})
	check(t, func(text string) (string, error) { return human.Hyphenate(text), nil }, map[string]string{"btcusdt.p": "BTC-USDT.P", "BTC/USDT:USDT": "BTC-USDT.P"})
	find := func(text string) (string, error) {
		return human.FindSymbol(text, func(name string) bool { return name == "XRP_ETH" })
	}
	check(t, find, map[string]string{"xrp_eth": "XRP_ETH", "XRP-ETH": "XRPETH", "btc_usdt": "BTCUSDT"})
}

func TestFindSymbolFindsTheNamesOfOKX(t *testing.T) {
	check(t, func(text string) (string, error) {
		return human.FindSymbol(text, func(name string) bool {
			return strings.Contains(" BTC-USDT BTC-USD SOL-XYZ ETH-EUR ETHEUR ", " "+name+" ")
		})
	}, map[string]string{"btcusdt": "BTC-USDT", "BTC/USDT": "BTC-USDT", "btcusd": "BTC-USD", "sol_xyz": "SOL-XYZ", "etheur": "ETHEUR", "xrpusdt": "XRPUSDT"})
}

func TestFindSymbolReadsASwapAsItsPerpetual(t *testing.T) {
	check(t, func(text string) (string, error) {
		return human.FindSymbol(text, func(name string) bool {
			return strings.Contains(" BTC-USDT.P XRPUSDT.P ETH-USDT.P ETH-USDT-SWAP ", " "+name+" ")
		})
	}, map[string]string{"btc-usdt-swap": "BTC-USDT.P", "XRP-USDT-SWAP": "XRPUSDT.P", "ETH-USDT-SWAP": "ETH-USDT-SWAP", "SOL-USDT-SWAP": "SOL-USDT-SWAP"})
}

func TestSplitList(t *testing.T) {
	check(t, func(text string) (string, error) { return strings.Join(human.SplitList(text), "|"), nil }, map[string]string{
		" a,b, c;d\r\ne,": "a|b|c|d|e", "api key\n": "api key", "1 %, 2 %": "1 %|2 %",
	})
}

func TestReadText(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	check(t, func(content string) (string, error) {
		if err := os.WriteFile(filepath.Join(home, "key"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		text, err := human.ReadText("~/key", 10)
		return string(text), err
	}, map[string]string{
		"kéy": "kéy", "\xef\xbb\xbfkéy": "kéy", "\xff\xfek\x00\xe9\x00y\x00": "kéy", "\xfe\xff\x00k\x00\xe9\x00y": "kéy",
		"k\xe9y": "k\xe9y", "k\x00\xe9\x00y\x00": "", "\x00k\x00\xe9\x00y": "", "eleven byte": "",
	})
	check(t, human.ExpandHome, map[string]string{"~": home, "~/a": home + "/a", "~a": "~a", "a/~": "a/~", "./~": "./~"})
	t.Chdir(t.TempDir())
	if err := os.MkdirAll("~/old", 0o700); err != nil {
		t.Fatal(err)
	}
	check(t, human.ExpandHome, map[string]string{"~/old": "./~/old", "~/new": home + "/new"})
}

func TestCheckText(t *testing.T) {
	for text, want := range map[string]error{
		"": nil, "kéy 价格": nil, "k\xe9y": human.ErrNotUTF8, "k\ufffdy": human.ErrNotUTF8, "k\x00\xe9\x00": human.ErrNotText,
	} {
		if err := human.CheckText("valid", text); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", text, err, want)
		}
	}
}

// FuzzParse checks that what is formatted reads as the same value, and that the forms of the standard library
// mean the same here.
func FuzzParse(f *testing.F) {
	for _, text := range []string{"0.5%", "1_000", "1h30m", "-1.5d", "2019-10-11T08:30:00.5+02:00", "Oct 11, 2019 8:30 PM", "btc/usdt", "\xff\xfea\x00"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if n, err := human.ParseFraction(text); err == nil && exchange.CheckAmount("n", n) != nil {
			t.Errorf("%q is no amount", text)
		}
		d, err := human.ParseDuration(text)
		if again, _ := human.ParseDuration(human.Duration(d)); again != d {
			t.Errorf("%q is %v, then %v", text, d, again)
		}
		if want, invalid := time.ParseDuration(text); invalid == nil && len(text) < 20 && (err != nil || (d-want).Abs() > 10) {
			t.Errorf("%q is %v, %v; want %v", text, d, err, want)
		}
		at, err := human.ParseTime(text, time.UTC)
		if want, invalid := time.Parse(time.RFC3339, text); invalid == nil && want.Year() > 0 && !strings.HasSuffix(text, ":60") && !at.Equal(want) {
			t.Errorf("%q is %v, %v; want %v", text, at, err, want)
		}
		if name, err := human.ParseSymbol(text); err == nil && !exchange.ValidSymbolName(name) {
			t.Errorf("%q is the symbol %q", text, name)
		}
		_, _ = human.ParseInt(text)
		streamed, _ := io.ReadAll(human.NewTextReader(iotest.OneByteReader(strings.NewReader(text))))
		if whole, err := human.DecodeText([]byte(text)); err == nil && string(streamed) != string(whole) {
			t.Errorf("%q is %q as a whole, and %q as a stream", text, whole, streamed)
		}
	})
}

func TestMoney(t *testing.T) {
	for amount, want := range map[string]string{"0": "0.00", "144.61985": "144.62", "-0.24651702": "-0.247", "0.0019916": "0.00199", "0.00000001": "0.00000001"} {
		if got := human.Money(decimal.RequireFromString(amount)); got != want {
			t.Errorf("Money(%s) = %q, want %q", amount, got, want)
		}
	}
}

func TestCount(t *testing.T) {
	for n, want := range []string{"0 minutes", "1 minute", "2 minutes"} {
		if got := human.Count(n, "minute"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
