"""Sells short after a rally in a downtrend; needs a perpetual such as BTCUSDT.P"""

timeframe = "15m"
overbought = param("overbought", 85, low = 60, high = 99, help = "two-candle RSI above which it sells short")
reach = param("reach", 4.0, low = 1.0, high = 8.0, help = "distance to the stop and the target, in average true ranges")

rsi, distance = ta.rsi(close, 2), reach * ta.atr(high, low, close)
sell_short(  # without entry and exit variables, there are no long positions
    entry = close < ta.sma(close, 100) and rsi > overbought,
    exit = rsi < 30,
    stop = close + distance,
    target = close - distance,
)
