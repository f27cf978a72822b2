"""Follows the trend of a symbol, but only while Bitcoin is above its average"""

timeframe = "15m"
fast = param("fast", 9, low = 2, high = 50, help = "period of the fast average")
slow = param("slow", 21, low = 5, high = 200, help = "period of the slow average")
warmup = 4 * slow
btc = candles("4h", 50, symbol = "BTCUSDT")

# When Bitcoin falls, most other coins do too, so nothing is held then.
entry = btc.close >= ta.sma(btc.close, 50) and ta.ema(close, fast) >= ta.ema(close, slow)
exit = not entry
