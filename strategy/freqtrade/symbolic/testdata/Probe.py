# The strategy around a row of values.txt, which replaces one of the two marked lines.
import functools, math, operator
from datetime import timedelta, timezone

import numpy as np, pandas as pd, pandas_ta as pta, ta, talib, talib.abstract as tal
import technical.indicators as ti, technical.qtpylib as q, technical.util as tu
from freqtrade.strategy import *


def mix(*values):
    "A sum that changes if two values are swapped."
    total, weight = 0, 1
    for value in values:
        total, weight = total + weight * value, weight * 2
    return total


def named(table, names): return mix(*[table[name] for name in names.split()])
def ordered(table): return mix(*[table[name] for name in table])


class Probe(IStrategy):
    timeframe, stoploss = "5m", -0.1
    period = IntParameter(5, 30, default=12, space="buy")

    def __init__(self, config):
        super().__init__(config)

    @informative("1h")
    def hourly(self, d, metadata):
        d["mean"] = d.close.rolling(3).mean()
        return d

    def populate_entry_trend(self, d, metadata):
        o, h, l, c, v = d.open, d.high, d.low, d.close, d.volume
        x, up, wide = c - o, c > o, h - l > 0.1
        d["g"] = np.nan
        d.loc[up, "g"] = c
        g, f = d.g, d[["open", "g", "low"]]
        probe = c  # COLUMN
        d["probe"] = probe
        d["enter_long"] = probe > 0
        return d

    def custom_exit(self, pair, trade, current_time, current_rate, current_profit, **others):
        d, _ = self.dp.get_analyzed_dataframe(pair, self.timeframe)
        last, age = d.iloc[-1], current_time - trade.open_date_utc
        probe = 0  # CALLBACK
        self.result = probe
        return probe > 0
