// The steps of a symbol's view, with a real cluster.

import { agree, check, sound, until } from "../lib.mjs";
import { answer, buy, dialog, go, off, ownedBy, page } from "./window.mjs";

const price = () => page.locator("[data-price]").getAttribute("data-price");
const naive = async () => (await answer(`/symbols/${off}`)).books.find((b) => b.book === "naive");

export const steps = [
  [
    "live trades, candles, orders and positions are shown",
    async () => {
      const [symbol] = await ownedBy("n2"); // owned by another node
      await go(`#/symbols/${symbol}`);
      await page.locator(".chart canvas").first().waitFor();
      await page.getByRole("button", { name: "Indicators" }).click();
      await page.getByLabel("Show what the strategies use").check();
      await page.getByText("No strategy of this symbol uses indicators.").waitFor();
      await page.keyboard.press("Escape");
      const seen = new Set();
      await until("five prices", async () => seen.add(await price()).size >= 6);
      await page.getByRole("tab", { name: "Orders" }).click();
      await page.getByRole("table", { name: "Orders, open ones first" }).getByRole("row").nth(1).waitFor();
      await page.getByRole("tab", { name: "Open positions" }).click();
      const { number } = await buy(symbol);
      await page.getByRole("table", { name: "Open positions" }).getByText(`manual #${number}`).waitFor();
      for (const length of ["5m", "15m", "1h", "4h", "1d", "1m"]) await page.getByText(length, { exact: true }).click();
      await sound(page, "symbol");
    },
  ],
  [
    "the user finds a symbol and starts trading it",
    async () => {
      await page.getByRole("button", { name: "Start a strategy", exact: true }).click();
      await dialog.getByRole("button", { name: /^Symbol: / }).click();
      await page.getByRole("searchbox").fill(off.toLowerCase());
      await dialog.getByRole("button", { name: off }).click();
      await dialog.getByRole("button", { name: /^Strategy: / }).click();
      await page.getByRole("menuitem", { name: /^naive/ }).click();
      await dialog.getByText("It can lose its whole budget").waitFor();
      await dialog.getByRole("textbox", { name: "Budget" }).fill("1000");
      await dialog.getByRole("textbox", { name: "Stop-loss" }).fill("15");
      await dialog.getByText("One stop-loss costs about").waitFor();
      await sound(page, "start");
      await agree(page, "Start with play money");
      await page.getByRole("status").getByText(`naive trades ${off}`).waitFor();
      await page
        .getByRole("table", { name: "Symbols" })
        .getByRole("link", { name: off.replace("USDT", "") })
        .click();
      await page.getByRole("button", { name: `Symbol: ${off}` }).waitFor();
      await page.getByRole("button", { name: "Stop naive" }).waitFor();
      await page.getByRole("tab", { name: /^Orders [1-9]/ }).waitFor();
      await until("the node to know", async () => (await naive()).status === "on");
      check((await naive()).stop_loss === "0.15", "the stop-loss is not 15%");
    },
  ],
  [
    "a setting is changed",
    async () => {
      await page.getByRole("button", { name: "Settings for naive" }).click();
      await dialog.getByRole("textbox", { name: "Budget" }).fill("1500.5");
      await agree(page, "Save 1 change");
      await until("the node to have the budget", async () => (await naive()).budget === "1500.5");
      await page.getByRole("button", { name: "Settings for naive" }).click();
      await dialog.getByRole("textbox", { name: "Budget" }).fill("-1");
      await dialog.getByRole("button", { name: "Save 1 change" }).click();
      const refusal = dialog.locator(".invalid + small").getByText("Enter more than 0");
      const anyway = dialog.getByRole("button", { name: "Save anyway" }); // a busy node makes no forecast
      await refusal.or(anyway).waitFor();
      if (await anyway.isVisible()) await anyway.click();
      await refusal.waitFor();
      await dialog.getByRole("button", { name: "Cancel" }).click();
    },
  ],
  [
    "a strategy is finished",
    async () => {
      await page.getByRole("button", { name: "Stop naive" }).click();
      await page.getByRole("menuitem", { name: "Finish" }).click();
      await agree(page, "Finish");
      await until("it to be finishing or stopped", async () => (await naive()).status !== "on");
      await page.getByRole("button", { name: "Start naive" }).waitFor();
      await go("#/activity");
      await page.getByRole("searchbox").fill(off);
      for (const text of ["status trading(,|$)", "status trading → finishing"])
        await page.getByText(new RegExp(`${off} naive: .*${text}`)).waitFor();
    },
  ],
  [
    "a position is bought manually and closed",
    async () => {
      const [symbol] = await ownedBy("n2"); // owned by another node
      await go(`#/symbols/${symbol}`);
      await page.getByRole("button", { name: `Buy ${symbol}` }).click();
      await dialog.getByRole("textbox", { name: "Amount" }).fill("50");
      const order = dialog.getByRole("button", { name: "Buy with play money" });
      let response;
      // The first order is refused until the new strategy manual has seen a trade.
      await until("the order to be placed", async () => {
        const answered = page.waitForResponse((r) => r.request().method() === "POST" && r.url().endsWith("/orders"));
        [response] = await Promise.all([answered, order.click()]);
        return response.ok();
      });
      await dialog.waitFor({ state: "detached" });
      const { number } = await response.json();
      const close = page.getByRole("button", { name: `Close position manual ${number}`, exact: true });
      await close.click();
      await dialog.getByRole("button", { name: "Close position" }).click();
      await dialog.waitFor({ state: "detached" });
      await close.waitFor({ state: "detached" });
    },
  ],
];
