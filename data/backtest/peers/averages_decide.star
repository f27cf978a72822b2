"""The rule of averages.star without series, which release 0.4 does not have"""

timeframe = param("minutes", 15, low = 1, high = 1440)
fast = param("fast", 12, low = 2, high = 100)
slow = param("slow", 26, low = 3, high = 200)
warmup = 5 * slow

def decide(m):
    f, s = ta.ema(m.close, fast), ta.ema(m.close, slow)
    rises = f[-1] > s[-1] * (1 + 1e-9)
    if m.held:
        m.memory["held"] = m.time
        if not rises:
            return sell()
    elif rises and not f[-2] > s[-2] * (1 + 1e-9) and m.time > m.memory.get("held", 0):
        return buy(spend = m.budget)
