package habit

// Reasons that several habits have.
const (
	noFrame       = "a script has series in place of a data frame"
	noMethods     = "a series has only the method shift"
	otherName     = "it has another name here"
	noOrders      = setOnce + "; entry_price and exit_price are limit prices, and size is a share of the budget"
	setOnce       = "set entry and exit once, and join several conditions with or"
	positionNames = "series have position.entry, position.profit and position.age, and decide has m.entry and m.held"
	shortRules    = "entry and exit are for long positions; for short ones, call sell_short(entry = CONDITION, exit = CONDITION) once, and trade a perpetual"
	pineReversal  = shortRules + "; an entry closes nothing, so to reverse as Pine does, add each entry to the opposite exit"
	noFormats     = `there are no f-strings, and a format has no width or precision: use % and round, as in "price %s" % round(x, 2)`
	parameter     = `param declares a number, a choice of words or a switch, as in param("width", 2.0, low = 0.5, high = 4.0)`
	recursive     = "a series that uses its previous value needs scan, as in scan(lambda previous, x: max(previous, x), close, start = 0), or value_when"
	openingDay    = "weekday is the day on which a candle closes, 0 for Monday to 6, and weekday.shift(1) the day on which it opens"
	ownSeries     = "an indicator gets its series as arguments"
	madeOfOthers  = "it is made of other indicators here"
	oneLine       = "ta.supertrend returns only the line, and the trend is up while the close is above it"
)

// Pine's stochastic has the close first, and is not smoothed. With the arguments in that order, that of TA-Lib has no error.
const (
	pineStochastic = `\bta\.stoch\(((?:m\.)?close), *((?:m\.)?high), *((?:m\.)?low), *(ARGUMENT)\)(?:\[0\])?`
	stochastic     = "ta.stochf($2, $3, $1, $4)[0]"
	stochasticWhy  = "the arguments are high, low and close, in this order, and Pine's ta.stoch is the first result of ta.stochf"
)

const rolling = `(OPERAND)\.rolling\((?:window *= *)?(ARGUMENT)\)\.`

// habits are tried in this order, each on the result of those before it.
var habits = []habit{
	// Pine's syntax
	{"", `^(\s*)//`, to("$1#"), "a comment begins with #"},
	{"undefined: |got \\w+, want", ` +//.*`, comment, "// divides, and a comment begins with #"},
	{"", `^(\s*)(?:float|int|bool) +(\w+ *=)`, to("$1$2"), "variables are not declared"},
	{"", ` *&& *`, to(" and "), "the operators are and, or and not"},
	{"", ` *\|\| *`, to(" or "), "the operators are and, or and not"},
	{"", `!([\w(])`, to("not $1"), "the operators are and, or and not"},
	{"", `^(\s*\w+ *= *)(ARGUMENT?) *\? *(ARGUMENT?) *: *(ARGUMENT)$`, either("$1where($2, $3, $4)", "$1$3 if $2 else $4"), "there is no operator ?"},
	{"", `^(\s*)else if\b`, to("$1elif"), "else if is one word"},
	{"got newline", `^\s*(?:(?:if|elif|for|while|def) .*[^:]|else)$`, to("$0:"), "a block begins with a colon"},
	{"undefined: (true|false)", `\b(?:true|false)\b`, capital, "True and False begin with a capital"},

	// Python
	{"", `\bfTEXT`, nil, noFormats},
	{"format spec|unknown conversion", `^`, nil, noFormats},
	{"", `\*\* *-?OPERAND *\*\*`, nil, "there is no operator for powers: use math.pow"},
	{`\*\*`, `(OPERAND) *\*\* *(-?OPERAND)`, power, "there is no operator for powers"},
	{`\^`, `\^`, nil, "^ is no power: multiply, or use math.pow for single numbers"},
	{"got for", `(\w)\((ARGUMENT for ARGUMENTS)\)`, to("$1([$2])"), "there are no generators, only lists"},
	{"does not associate", `([<>]=?|==) *(TERM) *([<>]=?|==)`, to("$1 $2 and $2 $3"), "comparisons cannot be chained"},
	{"", ` is not `, to(" != "), "there is no operator is"},
	{"got is", ` is `, to(" == "), "there is no operator is"},
	{"has no .isnan|undefined: (np|pd|na)", `\b(?:(?:math|np)\.isnan|pd\.isna|na)\((ARGUMENT)\)`, either("(not defined($1))", `(str($1) == "nan")`), otherName},

	// freqtrade and pandas
	{"", `["'](?:enter|exit)_short["']`, nil, shortRules},
	{"", `FRAME\[["'](?:(?:entry|exit)(?:_price)?|stop|target|trail|size)["']\]`, nil, noFrame + ", and a series with this name would affect orders: rename the column"},
	{"", `\bta\.\w+\(FRAME,.*\bprices? *=`, nil, ownSeries + ", as in ta.ema(high, PERIOD)"},
	{"", `\bqtpylib\.typical_price\(FRAME\)`, either("ta.typprice(high, low, close)", "ta.typprice(m.high, m.low, m.close)"), otherName},
	{"", `FRAME\.loc\[ *(ARGUMENT), *["'](?:enter_long|buy)["'] *\] *= *1$`, to("entry = $1"), setOnce},
	{"", `FRAME\.loc\[ *(ARGUMENT), *["'](?:exit_long|sell)["'] *\] *= *1$`, to("exit = $1"), setOnce},
	{"undefined: (dataframe|df|data)\\b", `FRAME(?:\[["'](\w+)["']\]|\.(open|high|low|close|volume)\b)`, to("$1$2"), noFrame},
	{"", `\b(?:dataframe|df)\[["'](\w+)["']\]`, to("$1"), noFrame},
	{"", `\btalib\.(\w)|\bqtpylib\.(crossed_|heikinashi)`, to("ta.$1$2"), "the indicators are in ta"},
	{"", `\bta\.(\w+)\((?:dataframe|df) *([,)])`, withColumns, noFrame},
	{"", `\bself\.(\w+)(?:\.value)?`, to("$1"), "a script is no class"},
	{`has no \.value `, `\.value\b`, to(""), "param returns the value itself"},
	{"tuple index: got string", `\[["'](\w+)["']\]`, resultIndex, "the results of an indicator have an order, but no names"},
	{"", `(\w+) *= *(Int|Decimal|Real|Boolean|Categorical)Parameter\((ARGUMENTS)\)`, freqtradeParameter, parameter},
	{"", rolling + `mean\(\)`, to("ta.sma($1, $2)"), noMethods},
	{"", rolling + `(max|min|sum)\(\)`, to("ta.$3($1, $2)"), noMethods},
	{"", rolling + `std\(\)`, to("ta.stddev($1, $2, sample = True)"), noMethods},
	{"", `(OPERAND)\.ewm\(span *= *(ARGUMENT)(?:,ARGUMENTS)?\)\.mean\(\)`, to("ta.ema($1, $2)"), "the exponential average is ta.ema, which takes a series and a span"},
	{"", `\.(pct_change|diff)\(\)`, to(".$1(1)"), noMethods},
	{"", `(OPERAND)\.pct_change\((ARGUMENT)\)`, to("ta.rocp($1, $2)"), noMethods},
	{"", `(OPERAND)\.diff\((ARGUMENT)\)`, to("ta.mom($1, $2)"), noMethods},
	{"", `\b(?:(?:np|numpy)\.(?:(abs|where)|(max|min)imum)|math\.(abs|max|min))\(`, to("$1$2$3("), otherName},
	{"", `(OPERAND)\.abs\(\)`, to("abs($1)"), noMethods},
	{"", `(OPERAND)\.between\((ARGUMENT), *(ARGUMENT)\)`, to("($1 >= $2 and $1 <= $3)"), noMethods},
	{"", `\.iloc\[-`, to("[-"), noMethods},
	{"has no .mean", `(OPERAND)\.mean\(\)`, either("$0", "(sum($1) / len($1))"), noMethods},
	{"has no .(max|min|sum) ", `(OPERAND)\.(max|min|sum)\(\)`, either("$0", "$2($1)"), noMethods},
	{"has no .shift|shift: in decide", `\.shift\(`, nil, "shift is for series at the top of the file; in decide, [-1] is the latest candle and [-2] the one before"},
	{"undefined: (np|numpy)|got series, want float", `\b(?:np|numpy|math)\.(sqrt|exp|log10|log|floor|ceil)\(`, elementary, "math is for single numbers, and ta for series"},
	{`does not associate|bind tighter|binary op: .* [&|] `, ` *[&|] *`, logical, "& and | bind tighter than comparisons"},
	{`ta\.\w+: unexpected`, `\b(?:length|period|window) *= *`, to("timeperiod = "), otherName},

	// Pine's names
	{"", `\bta\.(?:crossover|crossed_above)\(`, to("crossed_above("), otherName},
	{"", `\bta\.(?:crossunder|crossed_below)\(`, to("crossed_below("), otherName},
	{"", `\bta\.(highest|lowest|barssince|wpr)\((ARGUMENT(?:,ARGUMENT)?)\)`, renamed, otherName},
	{"", `\bta\.(stdev)\((ARGUMENTS)\)`, renamed, "it is ta.stddev here, with sample = True for the unbiased estimate"},
	{"", `\bta\.(valuewhen)\((ARGUMENTS)\)`, renamed, "value_when(c, x) is the latest occurrence, and value_when(c, value_when(c, x).shift(1)) the one before"},
	{"", `\bta\.(linreg)\((ARGUMENTS)\)`, renamed, "it is ta.linearreg here; for an offset, subtract that multiple of ta.linearreg_slope"},
	{"undefined: nz", `\bnz\((ARGUMENT)\)`, either("fill($1, 0)", "$0"), otherName},
	{"", `\bta\.cross\((ARGUMENT), *(ARGUMENT)\)`, to("(crossed_above($1, $2) or crossed_below($1, $2))"), otherName},
	{"", `\bta\.rma\((ARGUMENT), *(OPERAND)\)`, to("ta.ema($1, 2 * $2 - 1)"), "Wilder's average is an ema with a longer period"},
	{"", `\bta\.vwma\((OPERAND), *(ARGUMENT)\)`, either("(ta.sum($1 * volume, $2) / ta.sum(volume, $2))", "(ta.sum($1 * m.volume, $2) / ta.sum(m.volume, $2))"), madeOfOthers},
	{"", `\bta\.rising\((ARGUMENT), *(ARGUMENT)\)`, to("(ta.min(ta.mom($1, 1), $2) > 0)"), madeOfOthers},
	{"", `\bta\.falling\((ARGUMENT), *(ARGUMENT)\)`, to("(ta.max(ta.mom($1, 1), $2) < 0)"), madeOfOthers},
	{"", `\bta\.change\((ARGUMENT)\)`, to("ta.mom($1, 1)"), otherName},
	{"", `\bta\.change\(`, to("ta.mom("), otherName},
	{"", `BANDS *= *ta\.bb\((ARGUMENT), *(ARGUMENT), *(ARGUMENT)\)`, to("$2, $1, $3 = ta.bbands($4, $5, $6, $6)"), "ta.bbands returns upper, middle and lower, in this order"},
	{"", pineStochastic, to(stochastic), stochasticWhy},
	{"", `\bta\.tr\b(?:\(\w*\))?`, to("ta.trange(high, low, close)"), "the true range is ta.trange(high, low, close), which is undefined for the first candle"},
	{"", `\bta\.(vwap)(?:\(([\w.]*)\))?()($|[^(\w])`, ofSource, ownSeries},
	{"", `\bta\.(cci|mfi)\(([a-z][\w.]*)(, *[\w.]+)\)()`, ofSource, ownSeries},
	{"", `\[?(\w+) *, *_\]? *= *ta\.supertrend\(([\w.]+), *([\w.]+)\)`, to("$1 = ta.supertrend(high, low, close, $3, $2)"), oneLine},
	{"", `\[?(\w+) *, *(\w+)\]? *= *ta\.supertrend\(([\w.]+), *([\w.]+)\)`, to("$1 = ta.supertrend(high, low, close, $4, $3); $2 = where(close > $1, -1, 1)"), oneLine},
	{`ta\.\w+: \w+: (got|is a) (int|float)`, `\bta\.(atr|natr|adx|cci|willr|mfi|donchian|keltner)\((?:(?:m\.)?close, *)?([\w.]+\))`, withColumns, ownSeries + ", beginning with high and low"},
	{`ta\.\w+: real: is a int`, `\bta\.(\w+)\((\d+\))`, withColumns, ownSeries},
	{"", `\bdayofweek\b.*\bhour\b|\bhour\b.*\bdayofweek\b|\.dt\.\w`, nil, openingDay + "; the same holds for hour"},
	{"", `\bdayofweek *([=!]=) *dayofweek\.(\w+)day\b`, weekday, openingDay},
	{"undefined: hl2", `\bhl2\b`, to("ta.medprice(high, low)"), otherName},
	{"undefined: hlc3", `\bhlc3\b`, to("ta.typprice(high, low, close)"), otherName},
	{"undefined: ohlc4", `\bohlc4\b`, to("ta.avgprice(open, high, low, close)"), otherName},
	{"undefined: (sma|ema|wma|hma|rsi|macd)\\b", `(^|[^.\w])(sma|ema|wma|hma|rsi|macd)\(`, to("$1ta.$2("), "the indicators are in ta"},
	{"", `(\w+) *= *input(?:\.(int|float|bool|string))?\((ARGUMENTS)\)`, pineInput, parameter},
	{"", `^strategy\.entry\(ARGUMENTS\bwhen *= *(ARGUMENT)ARGUMENTS\)$`, to("entry = $1"), noOrders},
	{"", `^strategy\.close(?:_all)?\(ARGUMENTS\bwhen *= *(ARGUMENT)ARGUMENTS\)$`, to("exit = $1"), noOrders},
	{"", `^(?:strategy|indicator)\( *(?:title *= *)?"([^"]*)".*\)$`, to(`"""$1"""`), "the first line of a script is its summary, in triple quotes; the budget and the fee are flags, and size sets the order size"},
	{`plot: |undefined: color`, `\bplot\((ARGUMENTS)\)`, plot, "plot takes a series and a name"},
	{"no list of values", `(\b(?:open|high|low|close|volume))?\[(-\d+|\w+)\]`, indexToShift, "a series stands for the latest candle, and shift goes back"},
	{"if cannot test it: use", `^(\s*\w+ *= *)(ARGUMENT?) if (ARGUMENT?) else (ARGUMENT)$`, to("$1where($3, $2, $4)"), "where chooses for each candle"},

	// series in decide
	{"if cannot test it: test|(and|or|not): in decide", `(\b(?:if|elif|not|and|or) +)([a-z_]\w*)( *:| and | or | else )`, to("$1$2[-1]$3"), "[-1] is the latest"},
	{"in: in decide", `(\w+)( +(?:not +)?in +[\[(r])`, to("$1[-1]$2"), "[-1] is the latest"},
	{`crossed_|cross(over|under)`, `\bcrossed_(above|below)\((ARGUMENT), *(ARGUMENT)\)`, crossing, "in decide, compare the latest two values"},
}

// explanations are for code without an exact equivalent. They are tried on the result of habits, and replace the rewritten line.
var explanations = []habit{
	{"", `^\s*var(?:ip)? +\w|^\s*\w+ *:=`, nil, "there is no var or :=, and decide keeps values in m.memory; " + recursive},
	{"", `\?.*:`, nil, "there is no operator ?: use where(condition, a, b) for series, and a if condition else b in decide"},
	{`undefined: n[az]\b`, `^`, nil, "defined(x) tests for a value, and fill(x, 0) replaces undefined ones"},
	{"undefined: dayofweek", `^`, nil, openingDay},
	{`undefined: ((go_|enter_|open_)?short|cover)\b`, `(?:short|cover)\(`, nil, shortRules},
	{`undefined: funding(_?[rR]ate)?\b`, `^`, nil, "scripts cannot read funding rates; positions pay and receive funding automatically"},
	{"", `\bstrategy\.exit\(`, nil, "stop = PRICE and target = PRICE are read once, at the entry, and trail = PRICE follows a rising price; " +
		"for a short position, pass them to sell_short; " +
		"for fractions of the entry price, use exits(stop_loss = 0.05, take_profit = 0.1)"},
	{"", `\bstrategy\.(?:position_|opentrades|openprofit)`, nil, positionNames},
	{`undefined: (current_profit|trade)\b`, `^`, nil, positionNames},
	{"", `\bstrategy\.(?:entry|order|close|close_all)\(`, nil, noOrders + "; decide returns buy(…) or sell(…) instead"},
	{"", `\b(?:request\.security|resample_to_interval|resampled_merge|merge_informative_pair|get_pair_dataframe)\(|\.resample\(|@informative`, nil,
		`declare other candles at the top, as in slow = candles("4h") or candles("4h", symbol = "BTCUSDT"), and use slow.close`},
	{"", `\.bollinger_bands\(`, nil, "qtpylib's bands are upper, middle, lower = ta.bbands(x, window, stds, stds, sample = True)"},
	{"", `\bta\.(?i:cdl)`, nil, "there are no candlestick patterns: compare the body, abs(close - open), with the shadows, such as min(open, close) - low"},
	{"", `\bta\.dmi\(ARGUMENT,ARGUMENT\)`, nil, "ta.dmi takes high, low and close before its periods, and returns plus_di, minus_di and adx"},
	{"", `\bta\.pivot(?:high|low)\(\d`, nil, ownSeries + ", as in ta.pivothigh(high, 5, 5)"},
	{"", `\bta\.sar\([\d.]`, nil, "use ta.sar(high, low, increment, maximum), or ta.sarext if the start differs from the increment"},
	{"", `\bta\.kc\(`, nil, "the closest is upper, middle, lower = ta.keltner(high, low, close, 20, 2), whose range is an atr, which is smoother"},
	{"", `\bfixnan\(|\.ffill\(|\.fillna\(method`, nil, "value_when(defined(x), x) keeps the latest defined value"},
	{"", `\.fillna\(`, nil, "fill(x, 0) replaces undefined values"},
	{"", `\.(?:rolling|ewm)\(|\.(?:mean|max|min|sum|std)\(\)`, nil, noMethods + ": ta.sma, ta.ema, ta.max, ta.min, ta.sum and ta.stddev take a series and a period"},
	{"", `\b(?:qtpylib|pta)\.`, nil, "the indicators are in ta, with TA-Lib's names and defaults, which can differ from this library's"},
	{"", `\bdataframe\b`, nil, noFrame + ": open, high, low, close and volume"},
}
