package series

import (
	"strings"

	"github.com/markcheno/go-talib"

	"hedgehog/strategy/ta"
)

// functions has the functions of ta, for series and for decide: those of TA-Lib, with the names and defaults of its parameters,
// and a few more.
var functions = map[string]struct {
	f            any
	params, help string
}{
	"acos":                {talib.Acos, "real", "The arc cosine of each value."},
	"ad":                  {talib.Ad, "high low close volume", "Chaikin's accumulation/distribution line, which adds up the volume by where each candle closed."},
	"add":                 {talib.Add, "real0 real1", "The sums of two series."},
	"adosc":               {talib.AdOsc, "high low close volume fastperiod=3 slowperiod=10", "Chaikin's oscillator: a fast minus a slow average of the accumulation/distribution line."},
	"adx":                 {talib.Adx, "high low close timeperiod=14", "Average directional index: the strength of a trend from 0 to 100, whatever its direction."},
	"adxr":                {talib.AdxR, "high low close timeperiod=14", "The mean of the average directional index and its value one period earlier."},
	"apo":                 {talib.Apo, "real fastperiod=12 slowperiod=26 matype=0", "Absolute price oscillator: a fast minus a slow moving average."},
	"aroon":               {talib.Aroon, "high low timeperiod=14", "Returns down and up: how recent the lowest low and the highest high are, from 0 to 100."},
	"aroonosc":            {talib.AroonOsc, "high low timeperiod=14", "Aroon up minus Aroon down, from -100 to 100."},
	"asin":                {talib.Asin, "real", "The arc sine of each value."},
	"atan":                {talib.Atan, "real", "The arc tangent of each value."},
	"atr":                 {talib.Atr, "high low close timeperiod=14", "Average true range: how far the price moves in a candle, with gaps."},
	"avgprice":            {talib.AvgPrice, "open high low close", "The mean of open, high, low and close."},
	"bbands":              {ta.BBands, "real timeperiod=5 nbdevup=2 nbdevdn=2 matype=0", "Bollinger bands: returns upper, middle and lower, an average plus and minus standard deviations."},
	"beta":                {talib.Beta, "real0 real1 timeperiod=5", "How strongly the changes of the second series follow those of the first."},
	"bop":                 {talib.Bop, "open high low close", "Balance of power: close minus open, divided by high minus low."},
	"cci":                 {ta.CCI, "high low close timeperiod=14", "Commodity channel index: the distance of the price from its average, mostly from -100 to 100."},
	"ceil":                {talib.Ceil, "real", "Each value rounded up."},
	"cmo":                 {talib.Cmo, "real timeperiod=14", "Chande momentum oscillator: gains minus losses as a percentage of both, from -100 to 100."},
	"correl":              {ta.Correl, "real0 real1 timeperiod=30", "The correlation of two series, from -1 to 1."},
	"cos":                 {talib.Cos, "real", "The cosine of each value."},
	"cosh":                {talib.Cosh, "real", "The hyperbolic cosine of each value."},
	"dema":                {talib.Dema, "real timeperiod=30", "Double exponential moving average, which lags less than ema."},
	"div":                 {talib.Div, "real0 real1", "The quotients of two series."},
	"dmi":                 {ta.DMI, "high low close timeperiod=14 adxperiod=14", "Directional movement: returns plus_di, minus_di and adx."},
	"donchian":            {ta.Donchian, "high low timeperiod=20", "Donchian channel: returns upper, middle and lower, the highest high and the lowest low with those of the latest candle."},
	"dx":                  {talib.Dx, "high low close timeperiod=14", "Directional movement index: the strength of a trend before adx smooths it."},
	"ema":                 {talib.Ema, "real timeperiod=30", "Exponential moving average, in which recent values count more."},
	"exp":                 {talib.Exp, "real", "The number e to the power of each value."},
	"floor":               {talib.Floor, "real", "Each value rounded down."},
	"heikinashi":          {ta.HeikinAshi, "open high low close", "Heikin-Ashi: returns open, high, low and close of smoothed candles."},
	"hma":                 {ta.HMA, "real timeperiod=9", "Hull's moving average, which is smooth and hardly lags."},
	"ht_dcperiod":         {talib.HtDcPeriod, "real", "The length of the dominant cycle in candles, by the Hilbert transform."},
	"ht_dcphase":          {ta.HtDcPhase, "real", "The phase of the dominant cycle in degrees, by the Hilbert transform."},
	"ht_phasor":           {talib.HtPhasor, "real", "Returns the in-phase and the quadrature component of the Hilbert transform."},
	"ht_sine":             {talib.HtSine, "real", "Returns the sine and the lead sine of the dominant cycle's phase."},
	"ht_trendline":        {talib.HtTrendline, "real", "The price without its dominant cycle, by the Hilbert transform."},
	"ht_trendmode":        {talib.HtTrendMode, "real", "1 while the price follows a trend, and 0 while it moves in a cycle."},
	"ichimoku":            {ta.Ichimoku, "high low conversionperiod=9 baseperiod=26 spanperiod=52 displacement=26", "Returns conversion line, base line, span a and span b, the spans as a chart draws them at each candle."},
	"kama":                {talib.Kama, "real timeperiod=30", "Kaufman's adaptive moving average, which follows a trend quickly and noise slowly."},
	"keltner":             {ta.Keltner, "high low close timeperiod=20 multiplier=2 atrperiod=10", "Keltner channel: returns upper, middle and lower, an ema plus and minus average true ranges."},
	"linearreg":           {talib.LinearReg, "real timeperiod=14", "The end of the straight line that fits the period best."},
	"linearreg_angle":     {talib.LinearRegAngle, "real timeperiod=14", "The angle of the straight line that fits the period best, in degrees."},
	"linearreg_intercept": {talib.LinearRegIntercept, "real timeperiod=14", "The start of the straight line that fits the period best."},
	"linearreg_slope":     {ta.Slope, "real timeperiod=14", "The rise per candle of the straight line that fits the period best."},
	"ln":                  {talib.Ln, "real", "The natural logarithm of each value."},
	"log10":               {talib.Log10, "real", "The logarithm to the base 10 of each value."},
	"ma":                  {ta.MA, "real timeperiod=30 matype=0", "A moving average by matype: 0 sma, 1 ema, 2 wma, 3 dema, 4 tema, 5 trima, 6 kama, 7 mama, 8 t3."},
	"macd":                {talib.Macd, "real fastperiod=12 slowperiod=26 signalperiod=9", "Returns macd, signal and histogram: a fast minus a slow ema, the ema of that, and their difference."},
	"macdext":             {talib.MacdExt, "real fastperiod=12 fastmatype=0 slowperiod=26 slowmatype=0 signalperiod=9 signalmatype=0", "Like macd, with the kinds of averages that ma has."},
	"macdfix":             {talib.MacdFix, "real signalperiod=9", "Like macd, with the periods 12 and 26."},
	"mama":                {talib.Mama, "real fastlimit=0.5 slowlimit=0.05", "MESA adaptive moving average: returns mama and the slower fama."},
	"mavp":                {talib.MaVp, "real periods minperiod=2 maxperiod=30 matype=0", "Like ma, with a period of its own for each value."},
	"max":                 {talib.Max, "real timeperiod=30", "The highest value of the period."},
	"maxindex":            {talib.MaxIndex, "real timeperiod=30", "The position of the highest value of the period."},
	"medprice":            {talib.MedPrice, "high low", "The mean of high and low."},
	"mfi":                 {ta.MFI, "high low close volume timeperiod=14", "Money flow index: like rsi, but weighted by volume, from 0 to 100."},
	"midpoint":            {talib.MidPoint, "real timeperiod=14", "The mean of the highest and the lowest value of the period."},
	"midprice":            {talib.MidPrice, "high low timeperiod=14", "The mean of the highest high and the lowest low of the period."},
	"min":                 {talib.Min, "real timeperiod=30", "The lowest value of the period."},
	"minindex":            {talib.MinIndex, "real timeperiod=30", "The position of the lowest value of the period."},
	"minmax":              {talib.MinMax, "real timeperiod=30", "Returns the lowest and the highest value of the period."},
	"minmaxindex":         {talib.MinMaxIndex, "real timeperiod=30", "Returns the positions of the lowest and the highest value of the period."},
	"minus_di":            {talib.MinusDI, "high low close timeperiod=14", "Minus directional indicator: the strength of falling prices, from 0 to 100."},
	"minus_dm":            {talib.MinusDM, "high low timeperiod=14", "Minus directional movement: how far the lows have fallen, smoothed."},
	"mom":                 {talib.Mom, "real timeperiod=10", "Momentum: the value minus that one period earlier."},
	"mult":                {talib.Mult, "real0 real1", "The products of two series."},
	"natr":                {ta.NATR, "high low close timeperiod=14", "The average true range as a percentage of the close."},
	"obv":                 {talib.Obv, "real volume", "On-balance volume, which adds the volume of rising candles and subtracts that of falling ones."},
	"pivothigh":           {ta.PivotHigh, "real left=5 right=5", "The value of a peak at the candle that confirms it, right candles later, and undefined elsewhere."},
	"pivotlow":            {ta.PivotLow, "real left=5 right=5", "The value of a trough at the candle that confirms it, right candles later, and undefined elsewhere."},
	"plus_di":             {talib.PlusDI, "high low close timeperiod=14", "Plus directional indicator: the strength of rising prices, from 0 to 100."},
	"plus_dm":             {talib.PlusDM, "high low timeperiod=14", "Plus directional movement: how far the highs have risen, smoothed."},
	"ppo":                 {talib.Ppo, "real fastperiod=12 slowperiod=26 matype=0", "Percentage price oscillator: a fast minus a slow moving average, as a percentage of the slow one."},
	"roc":                 {talib.Roc, "real timeperiod=10", "Rate of change over the period, in percent."},
	"rocp":                {talib.Rocp, "real timeperiod=10", "Rate of change over the period, as a fraction."},
	"rocr":                {talib.Rocr, "real timeperiod=10", "The value divided by that one period earlier."},
	"rocr100":             {talib.Rocr100, "real timeperiod=10", "The value as a percentage of that one period earlier."},
	"rsi":                 {talib.Rsi, "real timeperiod=14", "Relative strength index, from 0 to 100: below 30 counts as oversold, above 70 as overbought."},
	"sar":                 {talib.Sar, "high low acceleration=0.02 maximum=0.2", "Parabolic stop and reverse: a trailing stop that changes sides when the price crosses it."},
	"sarext":              {talib.SarExt, "high low startvalue=0 offsetonreverse=0 accelerationinitlong=0.02 accelerationlong=0.02 accelerationmaxlong=0.2 accelerationinitshort=0.02 accelerationshort=0.02 accelerationmaxshort=0.2", "Like sar, with settings for each side, and negative while it is above the price."},
	"sin":                 {talib.Sin, "real", "The sine of each value."},
	"sinh":                {talib.Sinh, "real", "The hyperbolic sine of each value."},
	"sma":                 {ta.SMA, "real timeperiod=30", "Simple moving average: the mean of the period."},
	"sqrt":                {talib.Sqrt, "real", "The square root of each value."},
	"stddev":              {ta.StdDev, "real timeperiod=5 nbdev=1", "The standard deviation of the period, times nbdev."},
	"stoch":               {ta.Stoch, "high low close fastk_period=5 slowk_period=3 slowk_matype=0 slowd_period=3 slowd_matype=0", "Stochastic oscillator: returns slow k and d, the place of the close in the recent range from 0 to 100."},
	"stochf":              {ta.FastStoch, "high low close fastk_period=5 fastd_period=3 fastd_matype=0", "Fast stochastic oscillator: returns k without smoothing, and its average d."},
	"stochrsi":            {ta.FastStochRSI, "real timeperiod=14 fastk_period=5 fastd_period=3 fastd_matype=0", "The fast stochastic oscillator of the rsi: returns k and d."},
	"stochrsi_tv":         {ta.StochRSI, "real timeperiod=14 stochperiod=14 kperiod=3 dperiod=3", "The stochastic rsi as TradingView defines it: returns the smoothed k and its average d, from 0 to 100."},
	"sub":                 {talib.Sub, "real0 real1", "The differences of two series."},
	"sum":                 {ta.Sum, "real timeperiod=30", "The sum of the period."},
	"supertrend":          {ta.Supertrend, "high low close timeperiod=10 multiplier=3", "A line that trails the price by average true ranges: the trend is up while the close is above it."},
	"t3":                  {talib.T3, "real timeperiod=5 vfactor=0.7", "Tillson's moving average, which is smooth and lags little."},
	"tan":                 {talib.Tan, "real", "The tangent of each value."},
	"tanh":                {talib.Tanh, "real", "The hyperbolic tangent of each value."},
	"tema":                {talib.Tema, "real timeperiod=30", "Triple exponential moving average, which lags less than dema."},
	"trange":              {talib.TRange, "high low close", "True range: high minus low, extended to the previous close."},
	"trima":               {ta.Trima, "real timeperiod=30", "Triangular moving average, in which the middle of the period counts most."},
	"trix":                {talib.Trix, "real timeperiod=30", "The change per candle of an ema that is smoothed three times, in percent."},
	"tsf":                 {talib.Tsf, "real timeperiod=14", "Time series forecast: the next value of the straight line that fits the period best."},
	"typprice":            {talib.TypPrice, "high low close", "The mean of high, low and close."},
	"ultosc":              {talib.UltOsc, "high low close timeperiod1=7 timeperiod2=14 timeperiod3=28", "Ultimate oscillator: the buying pressure over three periods, from 0 to 100."},
	"var":                 {ta.Var, "real timeperiod=5", "The variance of the period."},
	"vwap":                {ta.VWAP, "high low close volume session=None", "The average price of the day (UTC) by volume, or that since the series session last changed."},
	"wclprice":            {talib.WclPrice, "high low close", "The mean of high, low and twice the close."},
	"willr":               {talib.WillR, "high low close timeperiod=14", "Williams %R: the place of the close in the recent range, from -100 to 0."},
	"wma":                 {ta.WMA, "real timeperiod=30", "Weighted moving average, whose weights rise evenly to the latest value."},
}

// rolling are functions whose results depend only on the values of their period.
var rolling = strings.Fields("aroon aroonosc avgprice beta cci correl donchian hma ichimoku linearreg linearreg_slope ln max medprice mfi midpoint midprice " +
	"min minmax mom pivothigh pivotlow roc rocp rocr sma stddev sum trange trima typprice var willr wma")

// memoryless are functions whose results have the same bits wherever the values begin, so a block needs only its own periods.
// A running sum, as in sma, keeps the rounding errors of all earlier values.
var memoryless = strings.Fields("aroon aroonosc avgprice donchian exp ichimoku ln log10 max medprice midpoint midprice min minmax mom " +
	"pivothigh pivotlow roc rocp rocr sqrt trange typprice willr")

// squaring are the functions that sum up the squares of their arguments.
var squaring = strings.Fields("bbands correl stddev var")

// oscillators are the functions whose arguments need ta.Enlarge.
var oscillators = strings.Fields("adx adxr bop cmo dmi dx minus_di plus_di rsi stochrsi stochrsi_tv")

// priceFunctions are the functions whose results are prices if their arguments are.
var priceFunctions = strings.Fields("avgprice bbands dema ema ht_trendline kama linearreg linearreg_intercept ma mama mavp max medprice midpoint midprice min minmax " +
	"sar sma t3 tema trima tsf typprice wclprice wma donchian heikinashi hma ichimoku keltner pivothigh pivotlow supertrend vwap")
