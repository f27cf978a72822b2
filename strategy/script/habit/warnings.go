package habit

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"hedgehog/strategy/script/output"
)

// Unused returns the warning about a name that the top level sets and nothing reads. value is the code after its =.
func Unused(name, value string, decide bool) string {
	warning := name + " has no effect"
	if g := firstROI().FindStringSubmatch(value); g != nil {
		value = g[1]
	}
	fraction, err := strconv.ParseFloat(value, 64)
	if fraction = math.Abs(fraction); fraction >= 1 { // a percentage
		fraction /= 100
	}
	switch meant := cmp.Or(meanings[strings.ToLower(strings.ReplaceAll(name, "_", ""))], name); meant {
	case "stop", "target", "trail":
		if err != nil && !decide && value != "True" && !strings.HasPrefix(value, "{") {
			return warning + write + meant + " = " + value
		}
		if err != nil {
			fraction = 0.05
		}
		flag := map[string]string{"stop": "stop-loss", "target": "take-profit", "trail": "trailing-stop"}[meant]
		warning += fmt.Sprintf(": start the strategy with --%s %.4g%%, or set it in the script", flag, 100*fraction)
		factor := 1 - fraction
		if meant == "target" {
			factor = 1 + fraction
		}
		switch {
		case !decide:
			return warning + write + fmt.Sprintf("%s = close * %.6g", meant, factor)
		case meant == "trail":
			return warning + write + fmt.Sprintf("return sell(stop = m.peak * %.6g)", factor)
		default:
			return warning + write + fmt.Sprintf("return buy(spend = m.budget, %s = m.price * %.6g)", meant, factor)
		}
	case "entry", "exit", "entry_price", "exit_price", "size":
		if decide {
			return warning + ": in a script with decide, only the orders that it returns count"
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
	ownPeak    = lazily(`\bmax\(ARGUMENT, *m\.high\[-1\]\)|\bmax\(m\.high\[-1\], *ARGUMENT\)`)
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

// OwnPeaks returns warnings about lines that keep the highest price of a position in the memory.
func OwnPeaks(source string) []output.Finding {
	const why = "decide also runs right after a purchase, when m.high[-1] is from before it, so a stop from this peak can sell at once"
	return corrected(source, why, func(line string) string {
		if !strings.Contains(line, "m.memory") || !strings.Contains(source, "m.held") {
			return line
		}
		return ownPeak().ReplaceAllString(line, "m.peak")
	})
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
