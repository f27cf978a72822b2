"""Buys a breakout, sells half at a first target, and the rest at a second one or at break-even"""

timeframe = "15m"
step = param("step", 0.01, low = 0.001, high = 0.2, help = "distance of the stop and of the first target, as a fraction of the price")
reward = param("reward", 2.0, low = 1.5, high = 10.0, help = "distance of the second target, in steps")
entry = close > ta.max(close, 24).shift(1) and ta.sma(close, 20) > ta.sma(close, 50)  # a new high in an uptrend

def decide(m):
    if not m.held:
        m.memory.clear()
        return buy(spend = m.budget, stop = m.price * (1 - step)) if entry[-1] else None
    m.memory["half"] = max(m.held / 2, m.memory.get("half", 0))  # m.held shrinks with the first sale
    first, second = m.entry * (1 + step), m.entry * (1 + reward * step)
    even = [sell(stop = m.entry)] if m.held < 2 * m.memory["half"] and m.peak >= first else []  # backtests on candles flatter this stop
    return [sell(quantity = m.memory["half"], price = first, leg = 1), sell(price = second, leg = 2)] + even  # each leg sells once
