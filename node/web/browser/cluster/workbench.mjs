// The steps of the workbench, with a real cluster.

import { until } from "../lib.mjs";
import { answer, go, off, ownedBy, page } from "./window.mjs";

export const steps = [
  [
    "a built-in strategy is tested on the trades that the node has stored",
    async () => {
      await go("#/strategies/naive");
      const symbol = (await ownedBy("n1")).find((s) => s !== off); // the trades of off are not collected
      await until("trades to be stored", async () => (await answer(`/trades?symbol=${symbol}&limit=10`)).length === 10);
      await page.getByRole("button", { name: "Symbol:" }).click();
      await page.getByRole("textbox", { name: "Symbol" }).fill(symbol);
      await page.keyboard.press("Enter");
      await page.getByRole("button", { name: /^On (candles|trades)/ }).click();
      await page.getByRole("menuitem", { name: "On trades" }).click();
      await page.getByRole("img", { name: `Candles of ${symbol}` }).waitFor();
    },
  ],
];
