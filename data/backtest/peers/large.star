"""Has the shape of large freqtrade strategies: two timeframes, 24 entries of about ten conditions, and exits by profit"""

timeframe = param("minutes", 5, low = 1, high = 60)
hourly = candles("1h")

rsi, hourly_rsi = ta.rsi(close), ta.rsi(hourly.close)
mfi = ta.mfi(high, low, close, volume)
slow = ta.ema(close, 200)
upper, middle, lower = ta.bbands(ta.typprice(high, low, close), 20)

def rises(level):
    average = ta.sma(close, 100 + 50 * level)
    return ta.ema(hourly.close, 20 + 10 * level) > ta.ema(hourly.close, 100) and average > average.shift(30) * 0.995

def no_crash(limit):
    calm = True
    for period, factor in [(3, 1), (16, 2), (120, 4)]:
        calm = calm and (ta.max(high, period) - close) / close < limit * factor
    return calm

def no_spike(hours, limit):
    top, bottom = ta.max(hourly.high, hours), ta.min(hourly.low, hours)
    return top / bottom - 1 < limit or hourly.close < (top + bottom) / 2

def dips(level):
    depth = 0.002 * level
    return {
        "band": close < lower * (0.997 - depth) and rsi < 32 + level,
        "average": close < ta.sma(close, 24 + 8 * level) * (0.985 - depth) and mfi < 30 + level,
        "gap": ta.ema(close, 30) - ta.ema(close, 8 + level) > open * (0.008 + depth) and close > open,
        "oversold": rsi < 20 - level and rsi < hourly_rsi - 25,
        "range": ta.willr(high, low, close, 48 + 48 * level) < -98 and close.shift(1) - close > (2 + level / 4) * ta.atr(high, low, close),
        "pullback": close > ta.min(low, 60 + 30 * level) * (1.02 + depth) and rsi < 38 - level,
    }

entry = {}
for level in range(4):
    for name, dip in dips(level).items():
        n = len(entry)
        entry["%s_%d" % (name, level)] = (
            rises(level) and
            no_crash(0.015 + 0.001 * n) and
            no_spike(12 + 12 * level, 0.04 + 0.002 * n) and
            hourly_rsi > 25 + n / 2 and
            dip and
            volume < ta.sma(volume, 6 + 8 * level).shift(1) * (2 + n / 10)
        )

exit = {
    "overbought": rsi > 76 and close > upper and close.shift(1) > upper.shift(1),
    "hourly": hourly_rsi > 78 and rsi > 70,
}
for level in range(1, 7):
    exit["profit_%d" % level] = position.profit > 0.006 * level and rsi < 42 + 3 * level
    exit["weak_%d" % level] = position.profit > 0.004 * level and close < slow and mfi < 40 + 4 * level
    exit["trail_%d" % level] = position.profit > 0.005 * level and position.high / close - 1 > 0.012 - 0.001 * level

exits(stop_loss = 0.03)
