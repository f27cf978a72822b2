"""Trades the rule of averages.star or bands.star with vectorbt, for each combination of settings.

Usage: vectorbt_run.py averages|bands CANDLES.csv FEE FIRST SPLIT VALUE,... ...

There is a list of values for each parameter of the script but minutes. The candles from FIRST to SPLIT are in sample, and the
later ones are a second backtest. The indicators of both begin with the earlier candles, as in a search of Hedgehog.

It does all that twice, as in a notebook, and prints JSON: the results, and the processor time of each run.
"""

import itertools
import json
import resource
import sys
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import numpy as np
import numpy.typing as npt
import pandas as pd
import vectorbt as vbt

BUDGET = 1000.0

Setting = tuple[float, ...]


@dataclass
class Signals:
    """Each array has a row for each candle, and a column for each setting."""

    entries: npt.NDArray[np.bool_]
    exits: npt.NDArray[np.bool_]
    stops: npt.NDArray[np.float64] | None = None  # below the close, as a fraction of it


def averages(candles: pd.DataFrame, settings: list[Setting]) -> Signals:
    """Returns the signals of averages.star. It computes each average once."""
    periods = sorted({int(period) for pair in settings for period in pair})
    ema = vbt.MA.run(candles.close, periods, ewm=True).ma.to_numpy()
    fast = ema[:, [periods.index(int(fast)) for fast, _ in settings]]
    slow = ema[:, [periods.index(int(slow)) for _, slow in settings]]
    rises = fast > slow * (1 + 1e-9)
    ready = np.arange(1, len(candles) + 1)[:, None] >= np.array([5 * slow for _, slow in settings])
    return Signals(rises & ~np.roll(rises, 1, axis=0) & ready, ~rises)


def wilder(values: pd.Series) -> npt.NDArray[np.float64]:
    """Returns the average that the RSI and the ATR use."""
    return np.asarray(values.ewm(alpha=1 / 14, adjust=False).mean())


def bands(candles: pd.DataFrame, settings: list[Setting]) -> Signals:
    """Returns the signals of bands.star. It computes each indicator and each condition once."""
    periods, widths, limits, risks = ({setting[at] for setting in settings} for at in range(4))
    close, change, before = candles.close.to_numpy(), candles.close.diff(), candles.close.shift()
    rsi = 100 * wilder(change.clip(lower=0)) / wilder(change.abs())
    atr = wilder(np.maximum(candles.high, before) - np.minimum(candles.low, before))
    middle = {p: candles.close.rolling(int(p)).mean().to_numpy() for p in periods}
    deviation = {p: candles.close.rolling(int(p)).std(ddof=0).to_numpy() for p in periods}
    below = {(p, w): close < middle[p] - w * deviation[p] for p in periods for w in widths}
    above = {p: close > middle[p] for p in periods}
    oversold = {limit: rsi < limit for limit in limits}
    stop = {risk: risk * atr / close for risk in risks}
    entries = np.array([below[p, w] & oversold[limit] for p, w, limit, _ in settings]).T
    entries[:199] = False  # a script decides from its 200th candle on
    return Signals(entries, np.array([above[p] for p, *_ in settings]).T, np.array([stop[risk] for *_, risk in settings]).T)


RULES: dict[str, Callable[[pd.DataFrame, list[Setting]], Signals]] = {"averages": averages, "bands": bands}


def backtest(candles: pd.DataFrame, signals: Signals, rows: slice, fee: float) -> vbt.Portfolio:
    """Returns a portfolio with a column for each setting."""
    c, entries, exits = candles[rows].reset_index(drop=True), signals.entries[rows].copy("K"), signals.exits[rows].copy("K")
    entries[-1] = exits[-1] = False  # Hedgehog decides when the next candle begins
    stops = {} if signals.stops is None else {"sl_stop": signals.stops[rows], "open": c.open, "high": c.high, "low": c.low}
    return vbt.Portfolio.from_signals(c.close, entries, exits, init_cash=BUDGET, size=BUDGET, size_type="value", fees=fee, **stops)


def run(rule: str, path: str, fee: str, first: str, split: str, *values: str) -> dict[str, Any]:
    """Returns the figures that the table of a search shows, and the orders of the first setting in sample."""
    candles = pd.read_csv(path, header=None, usecols=[1, 2, 3, 4], names=["open", "high", "low", "close"])
    names = list(itertools.product(*(text.split(",") for text in values)))
    signals = RULES[rule](candles, [tuple(map(float, name)) for name in names])
    results, orders = [], []
    for sample, begin, end in (("in", int(first), int(split)), ("out", int(split), len(candles))):
        if begin == end:
            continue
        rows = slice(max(begin - 1, 0), end)
        portfolio = backtest(candles, signals, rows, float(fee))
        figures = portfolio.trades.closed.count(), portfolio.total_profit(), portfolio.max_drawdown()
        records = portfolio.order_records
        sales = records[records["side"] == vbt.portfolio.enums.OrderSide.Sell]
        missed = set(sales["col"][signals.entries[rows][sales["idx"], sales["col"]]].tolist())
        prices = np.split(records["price"], np.searchsorted(records["col"], range(1, len(names))))
        for column, (cycles, _, drawdown) in enumerate(zip(*map(np.atleast_1d, figures))):
            name = " ".join([*names[column], sample])
            results.append({"name": name, "cycles": int(cycles), "drawdown": -drawdown, "missed": column in missed,
                            "prices": prices[column], "last": candles.close[end - 1]})
        if sample == "in":
            own = records[records["col"] == 0][["idx", "price"]].tolist()
            orders = [{"candle": rows.start + row, "price": price} for row, price in own]
    return {"results": results, "orders": orders}


def profit(prices: list[float], last: float, fee: float) -> float:
    """Returns the profit of purchases and sales at the prices. After a loss, Hedgehog invests whole percents of the budget."""
    total = 0.0
    for purchase, sale in zip(prices[::2], [*prices[1::2], last / (1 - fee)]):
        amount = min(BUDGET, (BUDGET + total) // (BUDGET / 100) * (BUDGET / 100))
        total += amount * (sale / purchase * (1 - fee) ** 2 - 1)
    return total


def main() -> None:
    output = run(*sys.argv[1:])
    first = resource.getrusage(resource.RUSAGE_SELF)
    run(*sys.argv[1:])
    both = resource.getrusage(resource.RUSAGE_SELF)
    output["process"] = {"user": first.ru_utime, "system": first.ru_stime, "maxrss": first.ru_maxrss}
    output["warm"] = {"user": both.ru_utime - first.ru_utime, "system": both.ru_stime - first.ru_stime, "maxrss": first.ru_maxrss}
    for result in output["results"]:
        result["profit"] = profit(result.pop("prices").tolist(), result.pop("last"), float(sys.argv[3]))
    json.dump(output, sys.stdout)


if __name__ == "__main__":
    main()
