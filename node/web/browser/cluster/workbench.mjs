// The steps of the workbench, with a real cluster.

import { answer, go, page } from "./window.mjs";

export const steps = [
  [
    "a built-in strategy is tested on the trades that the node has stored",
    async () => {
      await go("#/strategies/naive");
      const symbol = (await answer("/cluster/symbols")).find((s) => s.node === "n1").symbol;
      await page.getByRole("combobox", { name: "Symbol" }).fill(symbol);
      await page.getByRole("combobox", { name: "Symbol" }).press("Enter");
      await page.getByRole("group", { name: "Test on" }).getByText("trades").click();
      await page.getByRole("img", { name: `Candles of ${symbol}` }).waitFor({ timeout: 60_000 });
    },
  ],
];
