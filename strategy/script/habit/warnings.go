package habit

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"

	"hedgehog/strategy/script/output"
)

// Unused returns the warning about a name that the top level sets and nothing reads. value is the code after its =.
func Unused(name, value string, decide bool) string {
	warning := name + " has no effect"
	switch meant := cmp.Or(meanings[strings.ToLower(strings.ReplaceAll(name, "_", ""))], name); meant {
	case "stop", "target", "trail":
		return warning + unusedExit(name, value, meant, decide)
	case "entry", "exit", "entry_price", "exit_price", "size":
		if decide {
			return warning + onlyOrders
		}
		return warning + write + meant + " = " + value
	case "timeframe", "warmup":
		return warning + write + meant + " = " + value
	case "budget":
		return warning + ": start the strategy with --budget"
	case "short":
		return warning + ": a strategy can only sell what it has bought"
	default:
		return warning + ": nothing reads it, so use it or remove it"
	}
}

const onlyOrders = ": in a script with decide, only the orders that it returns count"

// unusedExit returns the advice for a name that is meant as the stop, the target or the trail.
func unusedExit(name, value, meant string, decide bool) string {
	// line returns the line that sets the exit to a price at the top, or to one in decide.
	line := func(series, latest string) string {
		switch {
		case !decide:
			return write + meant + " = " + series
		case meant == "trail":
			return write + "return sell(stop = " + latest + ")"
		default:
			return write + "return buy(spend = m.budget, " + meant + " = " + latest + ")"
		}
	}
	if g := firstROI().FindStringSubmatch(value); g != nil {
		value = g[1]
	}
	fraction, err := strconv.ParseFloat(value, 64)
	if fraction = math.Abs(fraction); fraction >= 1 { // a percentage
		fraction /= 100
	}
	sign, operator, price := -1.0, "-", "m.price"
	switch meant {
	case "target":
		sign, operator = 1, "+"
	case "trail":
		price = "m.peak"
	}
	switch {
	case strings.HasPrefix(value, "param("):
		factor := fmt.Sprintf(" * (1 %s abs(%s))", operator, name)
		return ": if it is a fraction, make a price of it in another line" + line("close"+factor, price+factor)
	case value == "True" || strings.HasPrefix(value, "{"):
		fraction = 0.05
	case err != nil && decide:
		return onlyOrders + line("", name+"[-1]")
	case err != nil:
		return line(value, "")
	}
	flag := map[string]string{"stop": "stop-loss", "target": "take-profit", "trail": "trailing-stop"}[meant]
	factor := fmt.Sprintf(" * %.6g", 1+sign*fraction)
	return fmt.Sprintf(": start the strategy with --%s %.4g%%, or set it in the script", flag, 100*fraction) + line("close"+factor, price+factor)
}

// meanings has what names in other programs mean, by these names in lower case without underscores.
var meanings = func() map[string]string {
	all := make(map[string]string)
	for meant, names := range map[string]string{
		"stop":      "stoploss stopprice sl",
		"target":    "takeprofit minimalroi roi profittarget tp",
		"trail":     "trailing trailingstop trailingstoppositive trailstop",
		"entry":     "enterlong entrylong longcondition buysignal entries",
		"exit":      "exitlong exitcondition sellsignal exits",
		"warmup":    "startupcandlecount",
		"timeframe": "tickerinterval interval",
		"budget":    "stakeamount initialcapital",
		"short":     "canshort entershort exitshort shortcondition leverage",
	} {
		for name := range strings.FieldsSeq(names) {
			all[name] = meant
		}
	}
	return all
}()

var (
	firstROI   = lazily(`^\{ *TEXT *: *([\d.]+)`)
	fromOldest = lazily(`\b((?:open|high|low|close|volume)|ta\.\w+\(ARGUMENTS\))\[(\d+)\]`)
)

// OldestCandles returns warnings about comparisons that count candles as Pine does.
func OldestCandles(source string) []output.Finding {
	return corrected(source, "[0] is the oldest candle here, and [-1] the latest", func(line string) string {
		if !strings.ContainsAny(line, "<>") {
			return line
		}
		return fromOldest().ReplaceAllStringFunc(line, func(found string) string {
			g := fromOldest().FindStringSubmatch(found)
			n, _ := strconv.Atoi(g[2])
			return fmt.Sprintf("%s[%d]", g[1], -n-1)
		})
	})
}

// doubts are habits that cause no error. Their message matches the scripts in which they count.
var doubts = sync.OnceValue(func() []compiled {
	return compile([]habit{
		{`m\.held`, `\bmax\(ARGUMENT, *m\.high\[-1\]\)|\bmax\(m\.high\[-1\], *ARGUMENT\)`, ownPeak,
			"decide also runs right after a purchase, when m.high[-1] is from before it, so a stop from this peak can sell at once"},
		{"", pineStochastic, to(stochastic), stochasticWhy},
		{"", `\[?(\w*(?:mid|basis)\w*) *, *(\w*up\w*) *, *(\w+)\]?( *= *ta\.(?:bbands|keltner|donchian)\()`, to("$2, $1, $3$4"), orderOfBands},
		{"", `\[?(\w*lower\w*) *, *(\w+) *, *(\w*upper\w*)\]?( *= *ta\.(?:bbands|keltner|donchian)\()`, to("$3, $2, $1$4"), orderOfBands},
		{"", `\b(ta\.bbands\(ARGUMENT, *ARGUMENT, *)([\w.]+)\)`, bothBands, "the third argument is only for the upper band, and the lower one stays at 2"},
		{"", `\b(session *= *(?:weekday|hour)) *\)`, to("$1.shift(1))"), "hour and weekday are those of the close, so the session begins a candle early"},
	})
})

const orderOfBands = "the results are the upper, the middle and the lower line, in this order"

func ownPeak(e *Error, g []string) string {
	if !strings.Contains(e.Line, "m.memory") {
		return g[0]
	}
	return "m.peak"
}

func bothBands(_ *Error, g []string) string {
	if f, _ := strconv.ParseFloat(g[2], 64); f == 2 {
		return g[0]
	}
	return g[1] + g[2] + ", " + g[2] + ")"
}

// Doubts returns warnings about lines that work, but hardly as they are meant.
func Doubts(source string) (warnings []output.Finding) {
	for _, h := range doubts() {
		if h.messages.MatchString(source) {
			warnings = append(warnings, corrected(source, h.why, func(line string) string { return h.apply(&Error{Line: line}, line) })...)
		}
	}
	return warnings
}

// corrected returns a warning for each line that correct changes.
func corrected(source, why string, correct func(line string) string) (warnings []output.Finding) {
	for at, line := range strings.Split(source, "\n") {
		if len(line) > maxLine {
			continue
		}
		line = strings.TrimSpace(withoutComment(line))
		if fixed := correct(line); fixed != line && len(warnings) < MaxWarnings {
			warnings = append(warnings, output.Finding{Line: at + 1, Severity: output.Warning, Message: why + write + fixed})
		}
	}
	return warnings
}

// MaxWarnings is the maximum number of warnings of one kind.
const MaxWarnings = 10
