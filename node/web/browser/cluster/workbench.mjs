// The steps of the workbench, with a real cluster.

import { answer, go, page } from "./window.mjs";

export const steps = [
  [
    "a built-in strategy is tested on the trades that the node has stored",
    async () => {
      await go("#/strategies/naive");
      const symbol = (await answer("/cluster/symbols")).find((s) => s.node === "n1").symbol;
      await page.getByRole("button", { name: "Symbol:" }).click();
      await page.getByRole("textbox", { name: "Symbol" }).fill(symbol);
      await page.keyboard.press("Enter");
      await page.getByRole("button", { name: /^On (candles|trades)/ }).click();
      await page.getByRole("menuitem", { name: "On trades" }).click();
      await page.getByRole("img", { name: `Candles of ${symbol}` }).waitFor({ timeout: 60_000 });
    },
  ],
];
