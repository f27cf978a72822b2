"""Trades crossings of two averages with vectorbt, as Hedgehog's strategy trend does, and prints JSON with the
figures that the table of a search shows: cycles, profit and maximum drawdown.

Usage: vectorbt_run.py CANDLES.csv FEE SPLIT FAST,... SLOW,...

SPLIT is the number of candles in sample. The others are a second backtest, whose averages begin with the earlier
candles, as in a search of Hedgehog.
"""

import itertools
import json
import sys

import numpy as np
import pandas as pd
import vectorbt as vbt

BUDGET = 1000.0
WARM_UP = 5  # periods of the slow average
ROUNDING = 1e-9  # a smaller relative difference between the averages is no crossing


def backtest(close: pd.Series, first: int, pairs: list[tuple[int, int]], fee: float) -> vbt.Portfolio:
    """Returns a portfolio with a column for each pair of periods. It trades from the close with the index first on."""
    periods = sorted({period for pair in pairs for period in pair})
    averages = vbt.MA.run(close, periods, ewm=True).ma.to_numpy()  # each of them once
    fast = averages[:, [periods.index(pair[0]) for pair in pairs]]
    slow = averages[:, [periods.index(pair[1]) for pair in pairs]]
    rises = fast > slow * (1 + ROUNDING)
    ready = np.arange(1, len(close) + 1)[:, None] >= np.array([WARM_UP * pair[1] for pair in pairs])
    entries = rises & ~np.roll(rises, 1, axis=0) & ready
    exits = ~rises
    entries[-1] = exits[-1] = False  # Hedgehog decides when the next candle begins
    close, entries, exits = close[first:].reset_index(drop=True), entries[first:], exits[first:]
    return vbt.Portfolio.from_signals(close, entries, exits, init_cash=BUDGET, size=BUDGET, size_type="value", fees=fee)


def main() -> None:
    path, fee, split, fast, slow = sys.argv[1:]
    close = pd.read_csv(path, header=None, usecols=[4])[4]
    pairs = list(itertools.product(map(int, fast.split(",")), map(int, slow.split(","))))
    results = []
    for sample, begin, end in (("in", 0, int(split)), ("out", int(split), len(close))):
        if begin == end:
            continue
        portfolio = backtest(close[:end], max(begin - 1, 0), pairs, float(fee))
        figures = portfolio.trades.closed.count(), portfolio.total_profit(), portfolio.max_drawdown()
        orders = portfolio.order_records["idx"].tolist() if len(pairs) == 1 else []
        for pair, cycles, profit, drawdown in zip(pairs, *map(np.atleast_1d, figures)):
            name = f"{pair[0]} {pair[1]} {sample}"
            results.append({"name": name, "cycles": int(cycles), "profit": profit, "drawdown": -drawdown, "orders": orders})
    json.dump(results, sys.stdout)


if __name__ == "__main__":
    main()
