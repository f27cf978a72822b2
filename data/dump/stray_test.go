package dump_test

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"hedgehog/data/dump"
)

const saveAsUTF8 = "save it as UTF-8"

// describeFile returns the rows of a file as describe does, or the error of opening it.
func describeFile(t *testing.T, file, text string) string {
	r, err := newReader(t, file, text, dump.Options{})
	if err != nil {
		return err.Error()
	}
	return describe(r)
}

func TestUTF16NeedsItsByteOrderMark(t *testing.T) {
	results := map[unicode.BOMPolicy]string{unicode.UseBOM: twoCandles, unicode.IgnoreBOM: "byte order mark: " + saveAsUTF8}
	for _, order := range []unicode.Endianness{unicode.LittleEndian, unicode.BigEndian} {
		for _, text := range []string{plainCandles, "比特币的每小时价格和成交量\n" + plainCandles, candleForms["freqtrade"]} {
			for mark, want := range results {
				wide, err := unicode.UTF16(order, mark).NewEncoder().String(text)
				if got := describeFile(t, "BTCUSDT.csv", wide); err != nil || !strings.HasSuffix(got, want) {
					t.Errorf("%.30q: got %s, %v; want %s", wide, got, err, want)
				}
			}
		}
	}
}

func TestStrayBytesInValuesAreNamed(t *testing.T) {
	const header, second = "time;open;high;low;close;volume\n", "1705190400;900;990;800;950;0,3\n"
	for name, text := range map[string]string{
		"thousands":             header + "1705186800;40\xa0000;40300;39900;40200,5;1100,5\n" + second,
		"currency":              header + second + "1705194000;950;990;800;900 \x80;1\n",
		"whole first row":       header + "01.02.2024 08:00;1\xa0000;1\xa0300;1\xa0000;1\xa0200;1\xa0100\n13.02.2024 08:00;9;9;8;9;1\n",
		"after a mark":          "\ufeff" + header + "1705186800;40\xa0000;40300;39900;40200,5;1100,5\n" + second,
		"after the first rows":  strings.Repeat("#\n", 20) + header + strings.Repeat(second, 2000) + "1705194000;950;1\xa0990;800;900;1\n",
		"name of a column":      strings.Replace(candleForms["German Investing.com"], "ö", "\xf6", 1),
		"name like another one": "time;open;high;low;close;Vol.;\xd8 Volume\n1705190400;900;990;800;950;0,3;7\n",
	} {
		if got := describeFile(t, "BTCUSDT-1h.csv", text); !strings.Contains(got, saveAsUTF8) {
			t.Errorf("%s: got %.300s", name, got)
		}
	}
}

// checkEachPlace inserts a stray byte at each place of a text. That must change nothing, or be named in the error.
func checkEachPlace(t *testing.T, text string, read func(text string) string) {
	t.Helper()
	want := read(text)
	for at := range text {
		if strings.HasSuffix(text[:at], `\`) || strings.HasPrefix(text[at:], "\"a,\n") { // any character would break the quoting
			continue
		}
		damaged := text[:at] + "\xa0" + text[at:]
		if got := read(damaged); got != want && !strings.Contains(got, saveAsUTF8) {
			t.Errorf("%q: got\n%s", damaged, got)
		}
	}
}

func TestStrayByteAnywhereIsHarmlessOrNamed(t *testing.T) {
	for _, text := range candleForms {
		checkEachPlace(t, text, func(text string) string { return describeFile(t, "BTCUSDT.csv", text) })
	}
	checkEachPlace(t, goodLine+"9"+goodLine[1:], func(text string) string { return describeFile(t, "XRPETH-trades.csv", text) })
	for _, f := range fundingFiles {
		checkEachPlace(t, f.text, func(text string) string {
			content, err := readFunding(t, f.file, text, dump.Options{})
			return fmt.Sprint(content.Symbol, content.Rates, err)
		})
	}
}
