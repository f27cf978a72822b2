package habit

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

func capital(_ *Error, g []string) string { return strings.ToUpper(g[0][:1]) + g[0][1:] }

func logical(_ *Error, g []string) string {
	if strings.Contains(g[0], "&") {
		return " and "
	}
	return " or "
}

func power(e *Error, g []string) string {
	if g[2] == "2" && !e.Decide { // math does not take series
		return fmt.Sprintf("(%s * %[1]s)", g[1])
	}
	return fmt.Sprintf("math.pow(%s, %s)", g[1], g[2])
}

func elementary(e *Error, g []string) string {
	switch {
	case e.Decide && strings.HasPrefix(g[0], "np") && g[1] != "log10":
		return "math." + g[1] + "("
	case g[1] == "log":
		return "ta.ln("
	default:
		return "ta." + g[1] + "("
	}
}

func rolling(_ *Error, g []string) string {
	call := fmt.Sprintf("ta.%s(%s, %s)", cmp.Or(map[string]string{"mean": "sma", "std": "stddev"}[g[3]], g[3]), g[1], g[2])
	sample := fmt.Sprintf("%s / (%[1]s - 1)", enclosed(g[2])) // pandas divides by one less than the period
	switch g[3] {
	case "std":
		return "(" + call + " * math.sqrt(" + sample + "))"
	case "var":
		return "(" + call + " * " + sample + ")"
	default:
		return call
	}
}

// comment corrects a comment of Pine after code, if the error is in it.
func comment(e *Error, g []string) string {
	at := strings.LastIndex(g[0], "//")
	before, _, _ := strings.Cut(e.Line, g[0])
	misspelt := strings.Contains(e.Message, "did you mean") && len(strings.Fields(g[0][at:])) == 2 // a divisor
	if misspelt || e.Column <= utf8.RuneCountInString(before+g[0][:at]) {
		return g[0]
	}
	return strings.TrimRight(g[0][:at], " ") + "  #" + g[0][at+2:]
}

// resultIndex corrects the name of a result of TA-Lib in a data frame.
func resultIndex(_ *Error, g []string) string {
	for at, names := range []string{"macd upperband upper slowk fastk aroondown", "macdsignal middleband mid slowd fastd aroonup", "macdhist lowerband lower"} {
		if slices.Contains(strings.Fields(names), g[1]) {
			return fmt.Sprintf("[%d]", at)
		}
	}
	return g[0]
}

// ofSource corrects the call of an indicator that Pine computes from one series, and TA-Lib from the mean of three. The groups
// have its name, the series, the other arguments, and what follows the call.
func ofSource(e *Error, g []string) string {
	m := ""
	if e.Decide {
		m = "m."
	}
	args := fmt.Sprintf("%s, %[1]s, %[1]s", g[2])
	if g[2] == "" || g[2] == "hlc3" {
		args = fmt.Sprintf("%shigh, %[1]slow, %[1]sclose", m)
	}
	if g[1] != "cci" {
		args += ", " + m + "volume"
	}
	return "ta." + g[1] + "(" + args + g[3] + ")" + g[4]
}

// parabolic corrects Pine's ta.sar(start, increment, maximum). TA-Lib begins with the increment.
func parabolic(e *Error, g []string) string {
	if g[1] != g[2] || strings.HasSuffix(g[1], "close") {
		return g[0]
	}
	return either("ta.sar(high, low, $2, $3)", "ta.sar(m.high, m.low, $2, $3)")(e, g)
}

func weekday(_ *Error, g []string) string {
	day := slices.Index(strings.Fields("mon tues wednes thurs fri satur sun"), g[2])
	if day < 0 {
		return g[0]
	}
	return fmt.Sprintf("weekday %s %d", g[1], day)
}

var column = regexp.MustCompile(`(^|[^.\w])(open|high|low|close|volume)\b`)

// security corrects Pine's request.security(symbol, timeframe, expression) if the expression names its columns.
func security(e *Error, g []string) string {
	minutes, err := strconv.Atoi(g[2])
	if err != nil {
		minutes = map[string]int{"D": 1440, "1D": 1440, "W": 10080, "1W": 10080}[g[2]]
	}
	if e.Decide || !slices.Contains(strategy.Timeframes[:], minutes) || len(column.FindAllString(g[3], 2)) != 1 {
		return g[0]
	}
	call := fmt.Sprintf("candles(%q", strategy.TimeframeName(minutes))
	if !strings.HasPrefix(g[1], "syminfo") {
		symbol := strings.Trim(g[1], `"'`)
		call += fmt.Sprintf(", symbol = %q", symbol[strings.Index(symbol, ":")+1:])
	}
	return enclosed(column.ReplaceAllString(g[3], "${1}"+strings.ReplaceAll(call, "$", "$$")+").$2"))
}

// renamed corrects the call of a function of Pine.
func renamed(_ *Error, g []string) string {
	args := split(g[2])
	if columns := map[string]string{"highest": "high", "lowest": "low", "wpr": "high, low, close"}[g[1]]; columns != "" && len(args) == 1 {
		args = []string{columns, args[0]}
	}
	if g[1] == "valuewhen" && len(args) == 3 { // an earlier occurrence is what the latest was one candle before this one
		n, _ := strconv.Atoi(args[2])
		for ; n > 0 && n < 4; n-- {
			args[1], args[2] = fmt.Sprintf("value_when(%s, %s).shift(1)", args[0], args[1]), "0"
		}
	}
	if len(args) == 3 && args[2] == "0" { // the occurrence, or the offset
		args = args[:2]
	}
	name := map[string]string{"highest": "ta.max", "lowest": "ta.min", "stdev": "ta.stddev", "barssince": "bars_since",
		"valuewhen": "value_when", "linreg": "ta.linearreg", "wpr": "ta.willr"}[g[1]]
	return name + "(" + strings.Join(args, ", ") + ")"
}

// withColumns returns the beginning of the call of an indicator with the columns that it needs, and the rest in the second group.
func withColumns(e *Error, g []string) string {
	f := series.Functions()[strings.ToLower(g[1])]
	if f == nil {
		return g[0]
	}
	var columns []string
	for _, name := range f.Params[:f.Columns] {
		if name = strings.Replace(name, "real", "close", 1); e.Decide {
			name = "m." + name
		}
		if !strings.HasSuffix(name, "session") {
			columns = append(columns, name)
		}
	}
	if len(g[2]) > 1 {
		columns = append(columns, "")
	}
	return "ta." + f.Name + "(" + strings.Join(columns, ", ") + g[2]
}

var named = regexp.MustCompile(`^(\w+) *= *([^=].*)`)

// arguments returns the arguments of a call by their names. names are those of the first that have none.
func arguments(list string, names ...string) map[string]string {
	all := make(map[string]string)
	for at, arg := range split(list) {
		if g := named.FindStringSubmatch(arg); g != nil {
			all[g[1]] = g[2]
		} else if at < len(names) {
			all[names[at]] = arg
		}
	}
	return all
}

func freqtradeParameter(_ *Error, g []string) string {
	if g[2] == "Categorical" {
		args := arguments(g[3], "categories")
		return param(g[1], args["default"], "", "", args["categories"])
	}
	args := arguments(g[3], "low", "high")
	return param(g[1], args["default"], args["low"], args["high"], "")
}

func pineInput(_ *Error, g []string) string {
	args := arguments(g[2], "defval")
	return param(g[1], args["defval"], args["minval"], args["maxval"], args["options"])
}

// param returns the line that declares a parameter. A range that is missing ends at half the default, or at twice that.
func param(variable, standard, low, high, choices string) string {
	line := fmt.Sprintf("%s = param(%q, ", variable, strings.ToLower(variable))
	f, err := strconv.ParseFloat(standard, 64)
	switch {
	case strings.EqualFold(standard, "true") || strings.EqualFold(standard, "false"):
		return line + capital(nil, []string{standard}) + ")"
	case err != nil && choices != "":
		return line + standard + ", choices = " + choices + ")"
	case err != nil: // a series
		return variable + " = " + standard
	}
	half := f / 2
	if !strings.Contains(standard, ".") {
		half = float64(int(half))
	}
	return line + fmt.Sprintf("%s, low = %s, high = %s)", standard, cmp.Or(low, fmt.Sprint(min(half, 2*f))), cmp.Or(high, fmt.Sprint(max(half, 2*f))))
}

func plot(_ *Error, g []string) string {
	args := arguments(g[1], "series", "name")
	return fmt.Sprintf("plot(%s, %s)", args["series"], cmp.Or(args["title"], args["name"], fmt.Sprintf("%.30q", args["series"])))
}

// indexToShift corrects x[1] of Pine and x[-2] of Python.
func indexToShift(_ *Error, g []string) string {
	n, _ := strconv.Atoi(g[1])
	if n = max(n, -n-1); n == 0 {
		return ""
	}
	return fmt.Sprintf(".shift(%d)", n)
}

func shiftToIndex(e *Error, g []string) string {
	if !e.Decide {
		return g[0]
	}
	n, _ := strconv.Atoi(cmp.Or(g[1], "1"))
	return fmt.Sprintf("[%d]", -n-1)
}

var plainOperand = lazily(`^OPERAND$`)

// element returns the code for an element of a list. A number stays as it is.
func element(list string, index int) string {
	if _, err := strconv.ParseFloat(list, 64); err == nil {
		return list
	}
	return fmt.Sprintf("%s[%d]", enclosed(list), index)
}

// enclosed returns code in parentheses if it has operators.
func enclosed(code string) string {
	if plainOperand().MatchString(code) {
		return code
	}
	return "(" + code + ")"
}

func crossing(e *Error, g []string) string {
	if !e.Decide {
		return g[0]
	}
	now, before := ">", "<="
	if g[1] == "below" {
		now, before = "<", ">="
	}
	return fmt.Sprintf("(%s %s %s and %s %s %s)", element(g[2], -1), now, element(g[3], -1), element(g[2], -2), before, element(g[3], -2))
}

var (
	comparedTypes = regexp.MustCompile(`^(\w+) ([<>]=?|[=!]=) (\w+)`)
	leftTerm      = lazily(`(TERM) *$`)
	rightTerm     = lazily(`^ *(TERM)`)
)

// latestValues adds [-1] to the lists that the comparison at the error's column has.
func latestValues(e *Error, line string) string {
	types, characters := comparedTypes.FindStringSubmatch(e.Message), []rune(line)
	if types == nil || e.Column < 1 || e.Column > len(characters) {
		return line
	}
	left := string(characters[:e.Column-1])
	right, found := strings.CutPrefix(string(characters[e.Column-1:]), types[2])
	if !found {
		return line
	}
	latest := func(code, kind string, term *regexp.Regexp) string {
		at := term.FindStringSubmatchIndex(code)
		if at == nil || kind != "numbers" && kind != "series" {
			return code
		}
		return code[:at[2]] + element(code[at[2]:at[3]], -1) + code[at[3]:]
	}
	return latest(left, types[1], leftTerm()) + types[2] + latest(right, types[3], rightTerm())
}

var (
	field     = regexp.MustCompile(`\{([^{}:]*)(?::([^{}]*))?\}`)
	directive = regexp.MustCompile(`%([-+ ,\d.]*[a-z%])`)
	precision = regexp.MustCompile(`\.(\d+)([f%])`)
)

// formatted returns the directive and its value for a format of Python such as .2f.
func formatted(value, format string) (string, string) {
	switch g := precision.FindStringSubmatch(format); {
	case g == nil:
		return "%s", value
	case g[2] == "%":
		return "%s%%", fmt.Sprintf("round(100 * (%s), %s)", value, g[1])
	default:
		return "%s", fmt.Sprintf("round(%s, %s)", value, g[1])
	}
}

// interpolation returns the code that fills a text with values.
func interpolation(text string, values []string) string {
	switch len(values) {
	case 0:
		return strings.ReplaceAll(text, "%%", "%")
	case 1:
		return text + " % " + values[0]
	default:
		return text + " % (" + strings.Join(values, ", ") + ")"
	}
}

func fString(_ *Error, g []string) string { return fillFields(g[1], nil) }

func formatMethod(_ *Error, g []string) string { return fillFields(g[1], split(g[2])) }

// fillFields corrects a text with fields in braces. Those without a name take the given values in turn.
func fillFields(text string, given []string) string {
	var values []string
	text = field.ReplaceAllStringFunc(strings.ReplaceAll(text, "%", "%%"), func(found string) string {
		g := field.FindStringSubmatch(found)
		if g[1] == "" && len(values) < len(given) {
			g[1] = given[len(values)]
		}
		directive, value := formatted(g[1], g[2])
		values = append(values, enclosed(value))
		return directive
	})
	return interpolation(text, values)
}

func percentFormat(_ *Error, g []string) string {
	given := []string{g[2]}
	if strings.HasPrefix(g[2], "(") && strings.HasSuffix(g[2], ")") && len(split(g[2][1:len(g[2])-1])) > 1 {
		given = split(g[2][1 : len(g[2])-1])
	}
	var values []string
	text := directive.ReplaceAllStringFunc(g[1], func(found string) string {
		if found == "%%" || len(values) == len(given) {
			return found
		}
		directive, value := formatted(given[len(values)], found)
		values = append(values, value)
		return directive
	})
	return interpolation(text, values)
}
