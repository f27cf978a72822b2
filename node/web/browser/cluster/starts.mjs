// The steps that start with the user's own coins, and on a signal, in a real cluster.

import { button, field } from "../forms/node.mjs";
import { agree, check, inspect, until } from "../lib.mjs";
import { answer, dialog, go, page, post } from "./window.mjs";

const positionsOf = async (book) => (await answer("/positions")).filter((p) => p.book === book && Number(p.held) > 0);

/** Sends an alert as TradingView does, with the URL and the message of the dialog. */
async function sendAlert(symbol) {
  const message = (await field(dialog, "Alert message").inputValue())
    .replace("{{timenow}}", new Date().toISOString())
    .replace("{{ticker}}", symbol);
  const response = await fetch(await field(dialog, "Webhook URL").inputValue(), { method: "POST", body: message });
  const text = await response.text();
  check(response.ok, text);
  return JSON.parse(text).fate;
}

export const steps = [
  [
    "coins of the account get a trailing stop, without a trade",
    async () => {
      await go("#/");
      await button(page, "Use my coins").click();
      await button(dialog, "Use these coins: ETH").click();
      await field(dialog, "Quantity").fill("0.5");
      await field(dialog, "Trailing stop").fill("5");
      await dialog.getByText("The stop begins at").waitFor();
      await inspect(page, "real-own-hold");
      await agree(page, "Start with play money");
      const own = async () => (await answer("/positions")).filter((p) => p.own);
      await until("the stop to rest at the exchange", async () =>
        (await own())[0].orders.some((o) => o.state === "open" && o.stop_price),
      );
      const [p, ...others] = await own();
      check(others.length === 0 && Number(p.held) === 0.5, `it holds ${p.held}, beside ${others.length} others`);
      check(Math.abs(p.stop_price / p.high - 0.95) < 0.005, `its stop is ${p.stop_price}, below a high of ${p.high}`);
      check(
        p.orders.every((o) => o.side === "SELL" && Number(o.executed_quantity) === 0),
        "it has traded",
      );

      await page
        .getByRole("row", { name: /own coins/ })
        .getByRole("button", { name: `#${p.number}` })
        .click();
      await dialog.getByText("It began with 0.5 ETH of your own").waitFor();
      await dialog.locator(".chart canvas").first().waitFor();
      await inspect(page, "real-own-position");
      await button(dialog, "Done").click();
      await go("#/symbols/ETHUSDT");
      await page.getByText("own coins").waitFor();
      await page.locator(".chart canvas").first().waitFor();
    },
  ],
  [
    "an alert starts a deal, another closes it, and a click starts the next",
    async () => {
      await go("#/");
      await button(page, "Start a strategy").click();
      await field(dialog, "Budget").fill("2000");
      await field(dialog, "Take-profit").fill("15"); // so that only a signal closes the deal
      await dialog.getByRole("combobox", { name: "Start" }).selectOption("On a signal");
      const symbol = (await dialog.getByRole("button", { name: /^Symbol: / }).getAttribute("aria-label")).slice(8);
      const name = `dca-${symbol.replace("USDT", "").toLowerCase()}`;
      await button(dialog, "Start with play money").click();
      const anyway = dialog.getByRole("button", { name: "Start anyway", disabled: false });
      await until("the webhook URL", async () => {
        if (await anyway.isVisible()) await anyway.click({ timeout: 2000 });
        return field(dialog, "Webhook URL").isVisible();
      });
      await dialog.getByText("Waits for a signal").waitFor();
      check((await positionsOf(name)).length === 0, "it has not waited");

      check((await sendAlert(symbol)) === "accepted", "the entry is not accepted");
      await dialog.getByRole("row", { name: /enter long done/ }).waitFor();
      await dialog.getByText("Has a deal").waitFor();
      const [first] = await positionsOf(name);
      await button(dialog, "Close a deal").click();
      await field(dialog, "Minimum profit").fill("50");
      check((await sendAlert(symbol)) === "unchanged", "an exit has ignored its minimum profit");
      await field(dialog, "Minimum profit").fill("");
      check((await sendAlert(symbol)) === "accepted", "the exit is not accepted");
      await dialog.getByRole("row", { name: /exit long done/ }).waitFor();
      await inspect(page, "real-signal-dialog");

      await button(dialog, `Start a deal in ${symbol}`).click();
      await until("the next deal", async () => {
        const [latest] = await answer(`/baskets/${name}/signals`);
        check(latest.number === 4 && latest.fate === "done", JSON.stringify(latest));
        return (await positionsOf(name))[0].number > first.number;
      });
      await button(dialog, "Done").click();
      await post(`/baskets/${name}/stop-now`, { sell: true });
    },
  ],
  [
    "further coins go to another holding, dca, a grid and a portfolio",
    async () => {
      await go("#/");
      const price = Number((await answer("/positions")).find((p) => p.own).own.market_price);
      const budget = { Budget: price };
      for (const [use, book, entries] of [
        ["Hold with exits", "manual-2", { "Stop-loss": 10 }],
        ["dca", "dca", { ...budget, "Take-profit": 15, "Stop-loss": 18 }],
        [
          "grid",
          "grid",
          { ...budget, "Lower price": 0.9 * price, "Upper price": 1.15 * price, Levels: 4, "Stop price": 0.85 * price },
        ],
        ["Portfolio", "portfolio", { ...budget, "Stop-loss": 18 }],
      ]) {
        await button(page, "Use my coins").click();
        await button(dialog, "Use these coins: ETH").click();
        await field(dialog, "Quantity").fill("0.1");
        await button(dialog, use).click();
        for (const [name, value] of Object.entries(entries)) await field(dialog, name).fill(value.toFixed(0));
        await dialog.getByText("The stop begins at").waitFor();
        if (use === "dca") await dialog.getByRole("rowheader", { name: /^Own coins/ }).waitFor();
        await agree(page, "Start with play money");
        const taken = (await positionsOf(book)).reduce((sum, p) => sum + Number(p.own?.quantity ?? 0), 0);
        check(Math.abs(taken - 0.1) < 1e-9, `${book} has taken ${taken} ETH`);
      }
    },
  ],
];
