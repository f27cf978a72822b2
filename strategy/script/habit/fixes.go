package habit

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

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
	case e.Decide && !strings.HasPrefix(g[0], "math") && g[1] != "log10":
		return "math." + g[1] + "("
	case g[1] == "log":
		return "ta.ln("
	default:
		return "ta." + g[1] + "("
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

func weekday(e *Error, g []string) string {
	day := slices.Index(strings.Fields("mon tues wednes thurs fri satur sun"), g[2])
	if day < 0 {
		return g[0]
	}
	return either("weekday.shift(1) $1 ", "weekday[-2] $1 ")(e, g) + strconv.Itoa(day)
}

// renamed corrects the call of a function of Pine.
func renamed(_ *Error, g []string) string {
	args := split(g[2])
	if columns := map[string]string{"highest": "high", "lowest": "low", "wpr": "high, low, close"}[g[1]]; columns != "" && len(args) == 1 {
		args = []string{columns, args[0]}
	}
	name := map[string]string{"highest": "ta.max", "lowest": "ta.min", "stdev": "ta.stddev", "barssince": "bars_since",
		"valuewhen": "value_when", "linreg": "ta.linearreg", "wpr": "ta.willr"}[g[1]]
	return name + "(" + strings.Join(args[:min(len(args), 2)], ", ") + ")"
}

// withColumns returns the beginning of the call of an indicator with the columns that it needs, and the rest in the second group.
func withColumns(e *Error, g []string) string {
	f := series.Functions()[strings.ToLower(g[1])]
	if f == nil || f.Params[0] == "real0" {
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

// arguments returns the arguments of a call by their names. Positional arguments get the given names, in order.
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
	args := arguments(g[3], "low", "high")
	if g[2] == "Categorical" {
		args = arguments(g[3], "categories")
	}
	return param(g[1], args["default"], args["low"], args["high"], args["categories"], g[2] != "Int") + ")"
}

func pineInput(_ *Error, g []string) string {
	args := arguments(g[3], "defval", "title")
	line := param(g[1], args["defval"], args["minval"], args["maxval"], args["options"], g[2] == "float")
	if args["title"] != "" {
		line += ", help = " + args["title"]
	}
	return line + ")"
}

// param returns a parameter's declaration without the closing parenthesis. A missing bound is half or twice the default.
// A default that param cannot take is omitted, so that keepsArguments rejects the line.
func param(variable, standard, low, high, choices string, fractional bool) string {
	line := fmt.Sprintf("%s = param(%q, ", variable, strings.ToLower(variable))
	f, err := strconv.ParseFloat(standard, 64)
	switch {
	case strings.EqualFold(standard, "true") || strings.EqualFold(standard, "false"):
		return line + capital(nil, []string{standard})
	case err != nil && standard != "" && choices != "":
		return line + standard + ", choices = " + choices
	case err != nil:
		return ""
	}
	half := f / 2
	switch {
	case strings.ContainsAny(standard, ".eE"):
	case fractional:
		standard += ".0"
	default:
		half = float64(int(half))
	}
	return line + fmt.Sprintf("%s, low = %s, high = %s", standard, cmp.Or(low, fmt.Sprint(min(half, 2*f))), cmp.Or(high, fmt.Sprint(max(half, 2*f))))
}

func plot(_ *Error, g []string) string {
	args := arguments(g[1], "series", "name")
	return fmt.Sprintf("plot(%s, %s)", args["series"], cmp.Or(args["title"], args["name"], fmt.Sprintf("%.30q", args["series"])))
}

// indexToShift corrects Pine's x[1] and Python's x[-2] where x is known to be a series: it is a column, or the error points at it.
func indexToShift(e *Error, g []string) string {
	n, err := strconv.Atoi(g[2])
	switch n = max(n, -n-1); {
	case g[1] == "" && !e.pointed:
		return g[0]
	case err != nil:
		return g[1] + ".shift(" + g[2] + ")"
	case n == 0:
		return g[1]
	default:
		return fmt.Sprintf("%s.shift(%d)", g[1], n)
	}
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
