// The steps of a symbol's view, with a real cluster.

import { sound, until } from "../lib.mjs";
import { answer, dialog, go, off, ownedBy, page } from "./window.mjs";

const price = () => page.locator("[data-price]").getAttribute("data-price");
const naive = async () => (await answer(`/symbols/${off}`)).books.find((b) => b.book === "naive");

export const steps = [
  [
    "live trades, candles, orders and positions are shown",
    async () => {
      const [symbol] = await ownedBy("n2"); // owned by another node
      await go(`#/symbols/${symbol}`);
      await page.locator(".chart canvas").first().waitFor();
      await page.getByLabel("Indicators").check();
      await page.getByText("No strategy of this symbol uses indicators.").waitFor();
      const seen = new Set();
      await until("five prices", async () => seen.add(await price()).size >= 6);
      await page.getByRole("table", { name: "Orders, latest first", exact: true }).getByRole("row").nth(1).waitFor();
      await page.getByRole("table", { name: "Positions" }).getByRole("row").nth(1).waitFor();
      for (const length of ["5m", "15m", "1h", "4h", "1d", "1m"]) await page.getByText(length, { exact: true }).click();
      await sound(page, "symbol");
    },
  ],
  [
    "the user finds a symbol and starts trading it",
    async () => {
      await go("#/");
      await page.getByRole("searchbox").waitFor();
      await page.getByText("all", { exact: true }).click();
      await page.getByRole("searchbox").fill(off.toLowerCase());
      await page.getByRole("button", { name: `Start trading ${off}` }).click();
      await dialog.getByText("this can lose money").waitFor();
      await dialog.getByRole("button", { name: "Start trading" }).click();
      await page.getByRole("status").getByText(`naive trades ${off}`).waitFor();
      await page.getByRole("link", { name: off }).click();
      await page.getByRole("button", { name: "Shut down naive" }).waitFor();
      await page
        .getByRole("table", { name: "Positions" })
        .getByText(/buying|selling/)
        .first()
        .waitFor();
      await until("the node to know", async () => (await naive()).status === "on");
    },
  ],
  [
    "a setting is changed",
    async () => {
      await page.getByRole("button", { name: "Settings of naive" }).click();
      await dialog.getByLabel(/^Budget/).fill("1500.5");
      await dialog.getByRole("button", { name: "Save 1 change" }).click();
      await dialog.waitFor({ state: "detached" });
      await until("the node to have the budget", async () => (await naive()).budget === "1500.5");
      await page.getByRole("button", { name: "Settings of naive" }).click();
      await dialog.getByLabel(/^Budget/).fill("-1");
      await dialog.getByRole("button", { name: "Save 1 change" }).click();
      await dialog.getByRole("alert").getByText("budget -1: want more than 0").waitFor();
      await dialog.getByRole("button", { name: "Cancel" }).click();
    },
  ],
  [
    "trading is shut down",
    async () => {
      await page.getByRole("button", { name: "Shut down naive" }).click();
      await dialog.getByRole("button", { name: "Shut down" }).click();
      await dialog.waitFor({ state: "detached" });
      await until("trading to be shut down or off", async () => (await naive()).status !== "on");
      await page.getByRole("button", { name: "Start naive" }).waitFor();
    },
  ],
  [
    "a position is bought manually and closed",
    async () => {
      const symbol = (await answer("/cluster/symbols")).find((s) => s.node === "n2").symbol; // owned by another node
      await go(`#/symbols/${symbol}`);
      await page.getByRole("button", { name: `Buy ${symbol}` }).click();
      await dialog.getByLabel(/^Amount/).fill("50");
      const order = dialog.getByRole("button", { name: "Buy with SIMULATED" });
      await until("the order to be placed", async () => {
        // the book is new and waits for a first trade
        if ((await order.count()) > 0 && (await order.isEnabled())) await order.click();
        return (await dialog.count()) === 0;
      });
      const close = page.getByRole("button", { name: /Close position manual/ });
      await close.click();
      await dialog.getByRole("button", { name: "Close position" }).click();
      await dialog.waitFor({ state: "detached" });
      await close.waitFor({ state: "detached" });
    },
  ],
];
