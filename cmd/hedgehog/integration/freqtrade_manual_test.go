package integration_test

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// featherCandles returns 600 candles of 15 minutes that rise and fall in waves, as freqtrade stores them.
func featherCandles(t *testing.T) []byte {
	t.Helper()
	fields := []arrow.Field{{Name: "date", Type: &arrow.TimestampType{Unit: arrow.Millisecond, TimeZone: "UTC"}}}
	for _, name := range []string{"open", "high", "low", "close", "volume"} {
		fields = append(fields, arrow.Field{Name: name, Type: arrow.PrimitiveTypes.Float64})
	}
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema(fields, nil))
	price := func(row int) float64 { return math.Round(1000 + 100*math.Sin(float64(row)/20)) }
	for row := range 600 {
		b.Field(0).(*array.TimestampBuilder).AppendTime(time.Date(2025, 1, 1, 0, 15*row, 0, 0, time.UTC))
		open, end := price(row), price(row+1)
		for i, value := range []float64{open, max(open, end), min(open, end), end, 1000} {
			b.Field(i + 1).(*array.Float64Builder).Append(value)
		}
	}
	var file bytes.Buffer
	w, err := ipc.NewFileWriter(&file, ipc.WithSchema(b.Schema()))
	if err != nil || w.Write(b.NewRecordBatch()) != nil || w.Close() != nil {
		t.Fatal("encode the candles")
	}
	return file.Bytes()
}

const crossStrategy = `from freqtrade.strategy import IStrategy
import talib.abstract as ta

class Cross(IStrategy):
    timeframe = "15m"
    minimal_roi = {"0": 0.05, "60": 0.02}
    stoploss = -0.03

    def populate_indicators(self, dataframe, metadata):
        dataframe["fast"] = ta.EMA(dataframe, timeperiod=9)
        dataframe["slow"] = ta.EMA(dataframe, timeperiod=21)
        return dataframe

    def populate_entry_trend(self, dataframe, metadata):
        dataframe.loc[dataframe["fast"] > dataframe["slow"], "enter_long"] = 1
        return dataframe

    def populate_exit_trend(self, dataframe, metadata):
        dataframe.loc[dataframe["fast"] < dataframe["slow"], "exit_long"] = 1
        return dataframe
`

func TestManualsExampleForUsersOfFreqtrade(t *testing.T) {
	page := read(t, "docs/start/from-freqtrade.md")
	t.Chdir(t.TempDir())
	const candles = "user_data/data/binance/"
	files := map[string][]byte{
		"user_data/strategies/Cross.py": []byte(crossStrategy),
		"user_data/config.json":         []byte(regexp.MustCompile("(?s)```json\n(.*?)```").FindStringSubmatch(page)[1]),
	}
	var symbols []string
	for _, pair := range regexp.MustCompile(`"(\w+)/USDT"`).FindAllStringSubmatch(page, -1) {
		files[candles+pair[1]+"_USDT-15m.feather"] = featherCandles(t)
		symbols = append(symbols, pair[1]+"USDT")
	}
	for name, content := range files {
		if os.MkdirAll(filepath.Dir(name), 0o700) != nil || os.WriteFile(name, content, 0o600) != nil {
			t.Fatalf("write %s", name)
		}
	}

	// A simulated exchange takes the place of Binance.
	url := programtest.Start(t, "exchange", "--listen", "127.0.0.1:0", "--symbols", strings.Join(symbols, ",")).Await("simulated exchange listening")["url"].(string)
	socket := strings.Replace(url, "http", "ws", 1)
	var output string
	for _, args := range commandsIn(page, "strategy", "data", "backtest", "node", "basket") {
		if args[0] == "node" {
			n := programtest.Start(t, append(args, "--http", "127.0.0.1:0", "--rest-url", url, "--stream-url", socket, "--ws-api-url", socket+"/ws-api/v3")...)
			t.Setenv("HEDGEHOG_NODE", n.Await("node started")["http"].(string))
			programtest.MustRun(t, "status", "--wait", "20s", "--json")
			continue
		}
		if last := len(args) - 1; strings.Contains(args[last], "*") {
			names, _ := filepath.Glob(args[last]) // without files, the command fails
			args = append(args[:last], names...)
		}
		r := programtest.Run(t.Context(), args...)
		if output = r.Stdout; r.Code != program.ExitOK || strings.Contains(r.Stderr, "warning") {
			t.Fatalf("hedgehog %s: %+v", strings.Join(args, " "), r)
		}
		if args[1] == "convert" {
			printed := regexp.MustCompile(`  hedgehog (backtest|strategy add|basket) .*`).FindAllString(output, -1)
			if len(printed) != 3 || slices.ContainsFunc(printed, func(line string) bool { return !strings.Contains(page, line) }) {
				t.Errorf("the manual's commands are not those that the converter prints:\n%s", output)
			}
		}
		if args[0] == "backtest" {
			checkThreeOfFourReinvest(t, args)
		}
	}
	for _, want := range append(symbols, "of 3 positions", "reinvest") {
		if !strings.Contains(output, want) {
			t.Errorf("the basket lacks %q:\n%s", want, output)
		}
	}
}

// checkThreeOfFourReinvest checks a backtest of four symbols with the same prices, which all want to buy at once.
func checkThreeOfFourReinvest(t *testing.T, args []string) {
	t.Helper()
	var basket struct {
		Results []struct {
			Positions []struct {
				Cost float64 `json:",string"`
			}
		}
	}
	commandtest.MustDecode(t, programtest.Run(t.Context(), slices.Concat(args, []string{"--json"})...).Stdout, &basket)
	var got []string
	for _, r := range basket.Results {
		if n := len(r.Positions); n > 0 {
			got = append(got, fmt.Sprintf("%.0f, more: %t", r.Positions[0].Cost, r.Positions[n-1].Cost > 310))
		}
	}
	if want := slices.Repeat([]string{"300, more: true"}, 3); !slices.Equal(got, want) {
		t.Errorf("the symbols' first and last positions cost %q, want %q", got, want)
	}
}
