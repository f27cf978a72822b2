"""Buys when a fast average of the price is above a slow one, and sells when it is below"""

timeframe = "15m"  # length of a candle: 1m, 5m, 15m, 1h, 4h or 1d

fast = param("fast", 9, low = 2, high = 50, help = "period of the fast average")
slow = param("slow", 21, low = 5, high = 200, help = "period of the slow average")
warmup = 4 * slow  # number of closed candles that decide needs

# decide is called whenever a candle has closed or an order is done. It returns the orders that should
# exist now.
def decide(m):
    f, s = ta.ema(m.close, fast), ta.ema(m.close, slow)
    if f[-1] > s[-1] and not m.held:
        return buy(spend = m.budget)
    if f[-1] < s[-1]:
        return sell()
