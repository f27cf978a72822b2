"""Records what the real libraries compute for values.txt. The test runs it:

    go test ./strategy/freqtrade/symbolic -python python3

values.json is from pandas 2.3.3, TA-Lib 0.6.4, ta 0.11, pandas_ta 0.3.14b, technical 1.7, and the helpers of freqtrade 2024.10.
No bot runs, so the data provider and the trade are stand-ins.
"""
import json
import sys
from types import SimpleNamespace

import numpy as np
import pandas as pd
from freqtrade.strategy.informative_decorator import _create_and_merge_informative_pair

COMPARED, GAP, HELD_FOR, ENTRY, FEE = 500, -7, 600, 146.5, 0.001
PAIR, CANDLE = "ETH/USDT", pd.Timedelta(minutes=5)
given = json.load(sys.stdin)


def candles(pair, timeframe="5m", candle_type=None):
    length = pd.Timedelta(timeframe)
    c = given["candles"][str(length.seconds // 60)]
    dates = pd.date_range(end=pd.Timestamp(c["Time"], unit="us", tz="UTC") - length, periods=len(c["Close"]), freq=length)
    return pd.DataFrame({"date": dates, **{name.lower(): np.array(c[name], float) for name in ("Open", "High", "Low", "Close", "Volume")}})


def call_back(s, frame, rows):
    s.dp.get_analyzed_dataframe = lambda pair, timeframe: (frame[:rows], None)
    trade = SimpleNamespace(open_date_utc=frame.date.iloc[-HELD_FOR].to_pydatetime(), open_rate=ENTRY,
                            calc_profit_ratio=lambda rate: rate * (1 - FEE) / (ENTRY * (1 + FEE)) - 1)
    rate = frame.close[rows - 1]
    s.custom_exit(PAIR, trade, (frame.date[rows - 1] + CANDLE).to_pydatetime(), rate, trade.calc_profit_ratio(rate))
    return s.result


def record(row, source):
    module = {}
    exec(compile(source, row, "exec"), module)
    s = module["Probe"]({"stake_currency": "USDT", "candle_type_def": "spot"})
    s.dp = SimpleNamespace(get_pair_dataframe=candles, market=lambda pair: {"base": "ETH", "quote": "USDT"},
                           runmode=SimpleNamespace(value="live"), send_msg=lambda message: None)
    frame = _create_and_merge_informative_pair(s, candles(PAIR), {"pair": PAIR}, s.hourly._ft_informative[0], type(s).hourly)
    frame = s.populate_entry_trend(frame, {"pair": PAIR})
    values = frame.probe[-COMPARED:]
    if row.startswith("callback: "):
        values = pd.Series([call_back(s, frame, at + 1) for at in values.index])
    values = values.astype(float).fillna(GAP)
    assert values.nunique() > 1, f"{row}: all values are equal, so they would hide a fault"
    return [float(f"{x:.13g}") for x in (values.iloc[-1], np.average(values, weights=range(1, COMPARED + 1)))]


lines = [f"{json.dumps(row)}: {record(row, source)}" for row, source in given["sources"].items()]
with open(sys.argv[1], "w") as file:
    file.write("{\n" + ",\n".join(lines) + "\n}\n")
