package habit

// Reasons that several habits have.
const (
	noFrame      = "a script has series in place of a data frame"
	noMethods    = "a series has only the method shift"
	otherName    = "it has another name here"
	noOrders     = "the names entry, exit, stop and target say when to trade"
	ownSeries    = "an indicator gets its series as arguments"
	madeOfOthers = "it is made of other indicators here"
	oneLine      = "ta.supertrend returns only the line, and the trend is up while the close is above it"
)

// Pine's stochastic has the close first, and is not smoothed. With the arguments in that order, that of TA-Lib has no error.
const (
	pineStochastic = `\bta\.stoch\(((?:m\.)?close), *((?:m\.)?high), *((?:m\.)?low), *(ARGUMENT)\)(?:\[0\])?`
	stochastic     = "ta.stochf($2, $3, $1, $4)[0]"
	stochasticWhy  = "the arguments are high, low and close, in this order, and Pine's ta.stoch is the first result of ta.stochf"
)

// habits are tried in this order, each on the result of those before it.
var habits = []habit{
	// Pine's syntax
	{"", `^(\s*)//`, to("$1#"), "a comment begins with #"},
	{"undefined: |got \\w+, want", ` +//.*`, comment, "// divides, and a comment begins with #"},
	{"", `^(\s*)(?:(?:var|varip|float|int|bool) +)+(\w+ *=)`, to("$1$2"), "variables are not declared"},
	{"", `^(\s*\w+ *):=`, to("$1="), "= also changes a variable"},
	{"", ` *&& *`, to(" and "), "the operators are and, or and not"},
	{"", ` *\|\| *`, to(" or "), "the operators are and, or and not"},
	{"", `!([\w(])`, to("not $1"), "the operators are and, or and not"},
	{"", `^(\s*\w+ *= *)([^?]+?) *\? *([^?:]+?) *: *([^?:]+)$`, either("$1where($2, $3, $4)", "$1$3 if $2 else $4"), "there is no operator ?"},
	{"", `^(\s*)else if\b`, to("$1elif"), "else if is one word"},
	{"got newline", `^\s*(?:(?:if|elif|for|while|def) .*[^:]|else)$`, to("$0:"), "a block begins with a colon"},
	{"undefined: (true|false)", `\b(?:true|false)\b`, capital, "True and False begin with a capital"},

	// Python
	{"", `\bf(TEXT)`, fString, "there are no f-strings"},
	{"format spec", `(TEXT)\.format\((ARGUMENTS)\)`, formatMethod, "a format has no width or precision"},
	{"unknown conversion", `(TEXT) *% *(OPERAND)`, percentFormat, "a format has no width or precision"},
	{`\*\*|\^`, `(OPERAND) *(?:\*\*|\^) *(-?OPERAND)`, power, "there is no operator for powers"},
	{"got for", `(\w)\((ARGUMENT for ARGUMENTS)\)`, to("$1([$2])"), "there are no generators, only lists"},
	{"does not associate", `([<>]=?|==) *(TERM) *([<>]=?|==)`, to("$1 $2 and $2 $3"), "comparisons cannot be chained"},
	{"", ` is not `, to(" != "), "there is no operator is"},
	{"got is", ` is `, to(" == "), "there is no operator is"},
	{"has no .isnan|undefined: (np|pd|na)", `\b(?:(?:math|np)\.isnan|pd\.isna|na)\((ARGUMENT)\)`, either("$0", `(str($1) == "nan")`), otherName},

	// freqtrade and pandas
	{"", `FRAME\.loc\[ *(ARGUMENT), *["'](?:enter_long|buy)["'] *\] *= *1`, to("entry = $1"), noFrame},
	{"", `FRAME\.loc\[ *(ARGUMENT), *["'](?:exit_long|sell)["'] *\] *= *1`, to("exit = $1"), noFrame},
	{"undefined: (dataframe|df|data)\\b", `FRAME(?:\[["'](\w+)["']\]|\.(open|high|low|close|volume)\b)`, to("$1$2"), noFrame},
	{"", `\b(?:dataframe|df)\[["'](\w+)["']\]`, to("$1"), noFrame},
	{"", `\b(?:talib|qtpylib|pta)\.(\w)`, to("ta.$1"), "the indicators are in ta"},
	{"", `\bta\.(\w+)\((?:dataframe|df) *([,)])`, withColumns, noFrame},
	{"", `\bself\.(\w+)(?:\.value)?`, to("$1"), "a script is no class"},
	{`has no \.value `, `\.value\b`, to(""), "param returns the value itself"},
	{"tuple index: got string", `\[["'](\w+)["']\]`, resultIndex, "the results of an indicator have an order, but no names"},
	{"", `(\w+) *= *(Int|Decimal|Real|Boolean|Categorical)Parameter\((ARGUMENTS)\)`, freqtradeParameter, "param declares a parameter"},
	{"", `(OPERAND)\.rolling\((?:window *= *)?(ARGUMENT)\)\.(mean|max|min|sum|std|var)\(\)`, rolling, noMethods},
	{"", `(OPERAND)\.ewm\(span *= *(ARGUMENT)(?:,ARGUMENTS)?\)\.mean\(\)`, to("ta.ema($1, $2)"), noMethods},
	{"", `\.(pct_change|diff)\(\)`, to(".$1(1)"), noMethods},
	{"", `(OPERAND)\.pct_change\((ARGUMENT)\)`, to("ta.rocp($1, $2)"), noMethods},
	{"", `(OPERAND)\.diff\((ARGUMENT)\)`, to("ta.mom($1, $2)"), noMethods},
	{"", `\b(?:np|math)\.(abs|max|min|where)(?:imum)?\(`, to("$1("), otherName},
	{"", `(OPERAND)\.abs\(\)`, to("abs($1)"), noMethods},
	{"", `(OPERAND)\.between\((ARGUMENT), *(ARGUMENT)\)`, to("($1 >= $2 and $1 <= $3)"), noMethods},
	{"", `\.iloc\[`, to("["), noMethods},
	{"has no .mean", `(OPERAND)\.mean\(\)`, either("ta.sma($1, 20)", "(sum($1) / len($1))"), noMethods},
	{"has no .(max|min|sum) ", `(OPERAND)\.(max|min|sum)\(\)`, either("ta.$2($1, 20)", "$2($1)"), noMethods},
	{"has no .shift|shift: in decide", `\.shift\((\d*)\)(?:\[-1\])?`, shiftToIndex, "in decide, [-1] is the latest candle and [-2] the one before"},
	{"undefined: np|got series, want float", `\b(?:np|math)\.(sqrt|exp|log10|log|floor|ceil)\(`, elementary, "math is for single numbers, and ta for series"},
	{`does not associate|bind tighter|binary op: .* [&|] `, ` *[&|] *`, logical, "& and | bind tighter than comparisons"},
	{`ta\.\w+: unexpected`, `\b(?:length|period|window) *= *`, to("timeperiod = "), otherName},

	// Pine's names
	{"", `\bta\.(?:crossover|crossed_above)\(`, to("crossed_above("), otherName},
	{"", `\bta\.(?:crossunder|crossed_below)\(`, to("crossed_below("), otherName},
	{"", `\bta\.(highest|lowest|stdev|barssince|valuewhen|linreg|wpr)\((ARGUMENTS)\)`, renamed, otherName},
	{"", `\bta\.cross\((ARGUMENT), *(ARGUMENT)\)`, to("(crossed_above($1, $2) or crossed_below($1, $2))"), otherName},
	{"", `\bta\.rma\((ARGUMENT), *(OPERAND)\)`, to("ta.ema($1, 2 * $2 - 1)"), "Wilder's average is an ema with a longer period"},
	{"", `\bta\.vwma\((OPERAND), *(ARGUMENT)\)`, either("(ta.sum($1 * volume, $2) / ta.sum(volume, $2))", "(ta.sum($1 * m.volume, $2) / ta.sum(m.volume, $2))"), madeOfOthers},
	{"", `\bta\.rising\((ARGUMENT), *(ARGUMENT)\)`, to("(ta.min(ta.mom($1, 1), $2) > 0)"), madeOfOthers},
	{"", `\bta\.falling\((ARGUMENT), *(ARGUMENT)\)`, to("(ta.max(ta.mom($1, 1), $2) < 0)"), madeOfOthers},
	{"", `\bta\.change\((ARGUMENT)\)`, to("ta.mom($1, 1)"), otherName},
	{"", `\bta\.change\(`, to("ta.mom("), otherName},
	{"", `BANDS *= *ta\.bb\((ARGUMENT), *(ARGUMENT), *(ARGUMENT)\)`, to("$2, $1, $3 = ta.bbands($4, $5, $6, $6)"), "ta.bbands returns upper, middle and lower, in this order"},
	{"", `BANDS *= *ta\.kc\(close, *(ARGUMENT), *(ARGUMENT)\)`, to("$2, $1, $3 = ta.keltner(high, low, close, $4, $5, $4)"),
		"ta.keltner returns upper, middle and lower, in this order, and its range is an atr, which is smoother than that of ta.kc"},
	{"", pineStochastic, to(stochastic), stochasticWhy},
	{"", `\bta\.sar\(([\w.]+), *([\w.]+), *([\d.]+)\)`, parabolic, ownSeries},
	{"", `\bta\.tr\b(?:\(\w*\))?`, to("ta.trange(high, low, close)"), otherName},
	{"", `\bta\.(vwap)(?:\(([\w.]*)\))?()($|[^(\w])`, ofSource, ownSeries},
	{"", `\bta\.(cci|mfi)\(([a-z][\w.]*)(, *[\w.]+)\)()`, ofSource, ownSeries},
	{"", `\[?(\w+) *, *_\]? *= *ta\.supertrend\(([\w.]+), *([\w.]+)\)`, to("$1 = ta.supertrend(high, low, close, $3, $2)"), oneLine},
	{"", `\[?(\w+) *, *(\w+)\]? *= *ta\.supertrend\(([\w.]+), *([\w.]+)\)`, to("$1 = ta.supertrend(high, low, close, $4, $3); $2 = where(close > $1, -1, 1)"), oneLine},
	{`ta\.\w+: \w+: (got|is a) (int|float)`, `\bta\.(atr|natr|adx|cci|willr|mfi|donchian|keltner)\((?:(?:m\.)?close, *)?([\w.]+\))`, withColumns, ownSeries},
	{`ta\.\w+: real: is a int`, `\bta\.(\w+)\((\d+\))`, withColumns, ownSeries},
	{"", `\bdayofweek *([=!]=) *dayofweek\.(\w+)day\b`, weekday, "weekday is the day on which a candle closes, 0 for Monday to 6"},
	{"", `\brequest\.security\((syminfo\.\w+|TEXT), *["'](\w+)["'], *(ARGUMENT)\)`, security, "candles gives those of another length or symbol"},
	{"undefined: hl2", `\bhl2\b`, to("ta.medprice(high, low)"), otherName},
	{"undefined: hlc3", `\bhlc3\b`, to("ta.typprice(high, low, close)"), otherName},
	{"undefined: ohlc4", `\bohlc4\b`, to("ta.avgprice(open, high, low, close)"), otherName},
	{"undefined: (sma|ema|wma|hma|rsi|macd)\\b", `(^|[^.\w])(sma|ema|wma|hma|rsi|macd)\(`, to("$1ta.$2("), "the indicators are in ta"},
	{"", `(\w+) *= *input(?:\.(?:int|float|bool|string))?\((ARGUMENTS)\)`, pineInput, "param declares a parameter"},
	{"", `^\s*if +(.+?):? +strategy\.entry\(.*`, to("entry = $1"), noOrders},
	{"", `\bstrategy\.entry\(.*when *= *(ARGUMENT).*`, to("entry = $1"), noOrders},
	{"", `\bstrategy\.close\(.*when *= *(ARGUMENT).*`, to("exit = $1"), noOrders},
	{"", `\bstrategy\.exit\(.*stop *= *(ARGUMENT).*`, to("stop = $1"), noOrders},
	{"", `\bstrategy\.entry\(.*`, either("entry = CONDITION", "return buy(spend = m.budget)"), noOrders},
	{"", `\bstrategy\.close(?:_all)?\(.*`, either("exit = CONDITION", "return sell()"), noOrders},
	{"", `^(?:strategy|indicator)\( *(?:title *= *)?"([^"]*)".*`, to(`"""$1"""`), "the first line of a script is its summary"},
	{`plot: |undefined: color`, `\bplot\((ARGUMENTS)\)`, plot, "plot takes a series and a name"},
	{"no list of values", `\[(-?\d+)\]`, indexToShift, "a series stands for the latest candle, and shift goes back"},
	{"no list of values", `\[(\w+)\]`, to(".shift($1)"), "a series stands for the latest candle, and shift goes back"},
	{"if cannot test it: use", `^(\s*\w+ *= *)(.+) if (.+) else (.+)$`, to("$1where($3, $2, $4)"), "where chooses for each candle"},

	// series in decide
	{"if cannot test it: test|(and|or|not): in decide", `(\b(?:if|elif|not|and|or) +)([a-z_]\w*)( *:| and | or | else )`, to("$1$2[-1]$3"), "[-1] is the latest"},
	{"in: in decide", `(\w+)( +(?:not +)?in +[\[(r])`, to("$1[-1]$2"), "[-1] is the latest"},
	{`crossed_|cross(over|under)`, `\bcrossed_(above|below)\((ARGUMENT), *(ARGUMENT)\)`, crossing, "in decide, compare the latest two values"},
}
