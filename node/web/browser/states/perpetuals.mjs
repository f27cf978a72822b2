// The steps with a short position in a perpetual, with a fake node.

import { check, desktop, phone, sound } from "../lib.mjs";
import { within } from "./within.mjs";

const symbol = "XRPUSDT.P";

/** Gives the node an open short that gains, a liquidated one, and a perpetual without a strategy. */
function addShorts(w) {
  const short = { symbol, book: "trend", short: true, leverage: 3 };
  const books = [{ ...w.settings[0].books[1], book: "trend", strategy: "trend", status: "on", leverage: 3 }];
  const stop = { ...w.positions[0].orders[0], ...short, type: "STOP_LOSS", stop_price: "0.525" };
  const atRisk = { position_value: "43.21", margin: "14.63", liquidation_price: "0.5847" };
  w.strategies = w.strategies.map((s) => ({ ...s, perpetuals: s.name === "trend" }));
  w.status.symbols.push({ ...w.status.symbols[3], symbol, books });
  w.settings.push(w.status.symbols.at(-1), { ...w.settings[0], symbol: "ETHUSDT.P", books: [] });
  w.positions = [
    { ...w.positions[1], ...short, ...atRisk, orders: [stop], cost: "15", bought_at: "0.45", unrealized: "1.79" },
    { ...w.positions[2], ...short, exit: "liquidation" },
  ];
  w.profits = [
    { ...w.profits[1], symbol, book: "trend", held: "-100", invested: "15", unrealized: "1.79", funding: "-0.37" },
  ];
  w.balances[0].margin = "14.63";
}

export const steps = [
  [
    "a short shows its terms, the node's profit, funding and margin, and has no manual orders",
    () =>
      within(addShorts, async (page) => {
        const position = page.getByRole("row", { name: /short 3×.*0\.4500.*\+1\.79/ });
        await position.waitFor();
        for (const amount of ["+1.79", "−0.37"]) await page.locator(".profit dd").getByText(amount).waitFor();
        await page.getByRole("tab", { name: /^Buy orders/ }).click();
        await page.getByText("No open buy orders").waitFor();
        await page.getByRole("tab", { name: /^Closed/ }).click();
        await page.getByRole("row", { name: /short 3×.*liquidation/ }).waitFor();
        await page.getByRole("button", { name: "Free to invest" }).click();
        await page.getByRole("cell", { name: "14.63", exact: true }).waitFor();
        await page.keyboard.press("Escape");
        await page.evaluate((hash) => location.assign(hash), `#/symbols/${symbol}`);
        await position.waitFor();
        check((await page.getByRole("button", { name: /^(Buy|Sell) XRP/ }).count()) === 0, "manual orders are offered");
        await page.getByRole("button", { name: /^Close position/ }).click();
        await page.getByText("This buys back 100 XRP at").waitFor();
      }),
  ],
  [
    "a perpetual's position shows its value, margin and liquidation price, also on a phone",
    () =>
      within(addShorts, async (page, w) => {
        const figures = /Value\s*43\.21\s*Margin\s*14\.63\s*Liquidation price\s*0\.5847/;
        const row = page.getByRole("row", { name: /short 3×.*liq\. 0\.5847/ });
        await row.waitFor();
        const heads = await page.getByRole("table", { name: "Open positions" }).locator("thead tr > *").allInnerTexts();
        const cells = await row.locator("> *").allInnerTexts();
        const own = ["Value", "Margin"].map((head) => cells[heads.indexOf(head)]).join();
        check(own === "43.21,14.63", `the columns ${heads} have ${cells}`);
        const hidden = await row.evaluate((r) => r.closest(".scroll").scrollWidth - r.closest(".scroll").clientWidth);
        check(hidden === 0, `${hidden} pixels of the table are hidden`);
        await page.setViewportSize(phone);
        await page.getByText("liq. 0.5847").click();
        await page.locator("dialog").getByText(figures).waitFor();
        await sound(page, "a position on a phone");
        w.why = { time_us: 0, books: [{ symbol, book: "trend", state: "holding", at_risk: "liquidation at 0.5847" }] };
        await page.evaluate((hash) => location.assign(hash), `#/symbols/${symbol}`);
        await page.setViewportSize(desktop);
        await page.getByRole("article", { name: "trend" }).getByText(figures).waitFor();
        await row.waitFor();
        await page.getByRole("button", { name: "Why? Explain trend" }).click();
        await page.locator("dialog").getByText("Liquidation at 0.5847.").waitFor();
      }),
  ],
  [
    "a perpetual starts with a leverage, and only with a strategy that can trade it",
    () =>
      within(
        addShorts,
        async (page, w) => {
          const dialog = page.locator("dialog");
          const choose = async (name) => {
            await dialog.getByRole("button", { name: /^Symbol:/ }).click();
            await page.locator(".picker button", { hasText: name }).click();
          };
          await page.getByRole("button", { name: /^Buy, sell and more/ }).click();
          await page.getByRole("menuitem", { name: "Start a strategy" }).click();
          await dialog.getByRole("button", { name: "Strategy: grid" }).waitFor();
          check((await dialog.getByLabel("Leverage").count()) === 0, "spot has a leverage");
          await choose(symbol);
          await dialog.getByText("stop and remove trend first").waitFor();
          await choose("ETHUSDT.P");
          check((await dialog.getByLabel(/^(Stop|Take-profit) price/).count()) === 0, "a perpetual can end at a price");
          await dialog.getByRole("textbox", { name: "Budget" }).fill("1000");
          await dialog.getByText("More settings").click();
          await dialog.getByLabel("Leverage").selectOption("5");
          await dialog.getByText("One margin stop costs about 500 USDT").waitFor();
          await dialog.getByRole("textbox", { name: "Stop-loss", exact: true }).fill("2");
          await dialog.getByText("One stop-loss costs about 100 USDT").waitFor();
          await sound(page, "the dialog");
          w.changes = () => [200, { failed: {} }];
          await dialog.getByRole("button", { name: "Start with" }).click();
          await dialog.waitFor({ state: "detached" });
          const { trading } = w.changed.find(([, path]) => path === "/symbols/start")[2];
          check(trading.strategy === "trend" && trading.leverage === 5, JSON.stringify(trading));
        },
        { at: "#/symbols/XRPETH", size: phone },
      ),
  ],
];
