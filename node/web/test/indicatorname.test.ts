import { expect, test } from "vitest";
import { indicatorName } from "../src/indicatorname";

test.each([
  ["ema 20", "EMA 20"],
  ["obv", "OBV"],
  ["macd 12 26 9", "MACD 12/26/9"],
  ["bbands 20 2 2 0", "Bollinger bands 20 ±2"],
  ["bbands 20 2 2.5 0", "Bollinger bands 20/2/2.5"],
  ["stoch 5 3 0 3 0", "Stochastic 5/3/3"],
  ["sma 200 of BTCUSDT", "SMA 200 of BTCUSDT"],
  ["fast average", "Fast average"],
  ["RSI", "RSI"],
])("the indicator %s is shown as %s", (name, want) => expect(indicatorName(name)).toBe(want));
