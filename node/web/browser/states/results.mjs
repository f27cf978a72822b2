// The steps of a basket's results, with a fake node.

import { addBasket } from "../fake.mjs";
import { check, overflow, phone, sound, until } from "../lib.mjs";
import { fits, within } from "./within.mjs";

const [day, at] = [86_400_000_000, "#/reports/pairs"];
const from_us = Date.UTC(2026, 2, 1) * 1000;

const figures = (profit) => ({
  profit: String(profit),
  fees_paid: "1.25",
  funding: "-0.5",
  max_drawdown: "30",
  max_drawdown_share: "0.03",
  open: 1,
  closed: 4,
  won: 3,
  profit_factor: "1.5",
  per_position: { average: "1", best: "7", worst: "-8", average_seconds: 5400 },
  by_exit: [{ name: "stop_loss", closed: 1, profit: "-8" }],
  by_symbol: ["XRPUSDT", "ETHUSDT"].map((name) => ({ name, closed: 2, profit: String(profit / 2) })),
  by_entry_name: [{ name: "dip", closed: 4, won: 3, profit: "4" }],
  // The first two points are in the same second.
  curve: [0, 1, day, 2 * day].map((t, i) => ({ time_us: from_us + t, profit: (profit * i) / 3, drawdown: i / 100 })),
  days: [0, day].map((t) => ({ time_us: from_us + t, value: profit / 2 })),
});

function change(w) {
  addBasket(w);
  w.baskets[0].name = "pairs";
  w.positions.push({ ...w.positions[1], book: "pairs", number: 78 });
  w.results = {
    book: "pairs",
    kind: "basket",
    quote_asset: "USDT",
    from_us,
    to_us: from_us + 2 * day,
    capital: "1000",
    buy_and_hold: "5",
    live: figures(12),
    notes: ["The curve comes from 1m candles."],
    warnings: [],
  };
  const unmatched = [{ symbol: "ETHUSDT", number: 1, opened_us: from_us, profit: "6", reason: "trading was halted" }];
  const difference = {
    total: "-8",
    matched: 4,
    prices: "-1.5",
    fees: "-0.5",
    funding: "0",
    only_live: "0",
    only_backtest: "-6",
    earlier: "0",
    unmatched,
    omitted: 0,
  };
  w.changes = () => [200, { ...w.results, backtest: figures(20), difference }];
  const time = Date.now() * 1000 - 60_000_000;
  const order = (side, quote_quantity) => ({
    client_order_id: side,
    side,
    executed_quantity: "100",
    quote_quantity,
    update_time: time,
  });
  w.positions.push({
    ...w.positions[0],
    book: "pairs",
    number: 77,
    held: "0",
    cost: "50",
    income: "42",
    fees_paid: "0.09",
    exit: "stop_loss",
    held_since: time,
    end_time: time,
    orders: [order("BUY", "50"), order("SELL", "42")],
  });
}

export const steps = [
  fits("results", at, "Trading was halted.", { change, chart: true }),
  [
    "the results stand beside the backtest's, with the parts of their difference",
    () =>
      within(
        change,
        async (page) => {
          await page.getByRole("row", { name: /Profit after fees \+12\.00 \+1\.20% \+20\.00/ }).waitFor();
          await page.getByText(/only in the backtest\s*−6\.00\s*Total\s*−8\.00/).waitFor();
          for (const [name, row] of [
            ["By exit", /Stop-loss −8\.00/],
            ["By name", /dip.*\+4\.00/],
          ]) {
            await page.getByRole("tab", { name }).click();
            await page.getByRole("row", { name: row }).waitFor();
          }
          for (const name of ["Drawdown", "Days"]) {
            await page.getByRole("tab", { name }).click();
            await page.getByRole("img", { name: `${name} of live trading` }).waitFor();
          }
        },
        { at },
      ),
  ],
  [
    "the results say in the page's words why there is no comparison",
    () =>
      within(
        (w) => {
          change(w);
          w.changes = () => [400, { error: "too many candles are not stored: get them with 'hedgehog data download'" }];
        },
        (page) => page.getByText("Too many candles are not stored: get them with the workbench's “Data”.").waitFor(),
        { at, expected: [/status of 400.*\/previews\/live/] },
      ),
  ],
  [
    "the results lead with the profit, and have the notes, the open positions, the settings and Stop",
    () =>
      within(
        change,
        async (page, w) => {
          await page.locator(".headline").getByText("+12.00 USDT").waitFor();
          for (const name of [
            /Best position \+7\.00 \+7/,
            /Worst position −8\.00/,
            /Average duration 1.h 30.min/,
            /#78/,
          ])
            await page.getByRole("row", { name }).waitFor();
          await page.getByText("15m, budget 1000").waitFor();
          check((await page.getByText("1m candles").count()) === 0, "a note is shown unasked");
          await page.getByRole("button", { name: "Notes on these figures" }).click();
          await page.getByText("1m candles").waitFor();
          await page.getByRole("button", { name: "Period: Last 30 days" }).click();
          await Promise.all([
            page.waitForRequest(/results.*to_us=[1-9]/),
            page.getByRole("combobox", { name: "Period" }).selectOption("Yesterday"),
          ]);
          await page.getByRole("button", { name: "Stop pairs" }).click();
          await page.getByRole("menuitem", { name: "Stop and sell" }).click();
          await page.getByText("Sells for about 43.17 USDT, at a loss of 0.33.").waitFor();
          await page.getByRole("button", { name: "Stop and sell" }).click();
          await until("the stop", () => w.changed.some(([, path]) => path === "/baskets/pairs/stop-now"));
        },
        { at },
      ),
  ],
  [
    "the drawdown of an ongoing period follows without a fill",
    () =>
      within(
        (w) => {
          change(w);
          w.results.earlier_profits = {};
          w.session.role = "read";
        },
        async (page, w) => {
          const drawdown = (amount) => page.getByRole("row", { name: `Max drawdown ${amount}` });
          await drawdown("30.00").waitFor();
          w.results.live.max_drawdown = "45";
          await page.clock.fastForward("01:00");
          await drawdown("45.00").waitFor();
        },
        { at, clock: true },
      ),
  ],
  [
    "the results of a single strategy have its settings and Stop",
    () =>
      within(
        (w) => {
          w.settings[3].books[1].status = "on";
        },
        async (page) => {
          await page.getByRole("link", { name: "Results of naive" }).click();
          await page.getByText("chunks 5, budget 1000").waitFor();
          await page.getByRole("button", { name: "Stop naive" }).waitFor();
          await page.getByRole("button", { name: "Settings" }).click();
          await page.getByRole("dialog", { name: "Settings for naive" }).waitFor();
        },
        { at: "#/symbols/XRPUSDT" },
      ),
  ],
  [
    "closed positions are filtered by the node, and each has its profit, fees, fills and chart",
    () =>
      within(
        change,
        async (page) => {
          await Promise.all([
            page.waitForRequest(/positions\?closed=true&exit=stop_loss&book=pairs&since_us/),
            page.getByLabel("Closed by").selectOption("Stop-loss"),
          ]);
          await page.getByRole("button", { name: "#77" }).click();
          const dialog = page.getByRole("dialog");
          await dialog.getByText(/Profit after fees\s*−8\.00\s*USDT\s*−16\.00%.*Fees\s*0\.09/).waitFor();
          await dialog.getByRole("row", { name: /sell 100 0\.42/i }).waitFor();
          await dialog.locator("canvas").first().waitFor();
          await page.setViewportSize(phone);
          await until("the charts to shrink", async () => (await overflow(page)) <= 0);
          await sound(page, "the position");
        },
        { at },
      ),
  ],
  [
    "Reports has a basket's total, which opens the live results of that period, also for a reader",
    () =>
      within(
        (w) => {
          change(w);
          w.session.role = "read";
          const total = {
            book: "pairs",
            quote_asset: "USDT",
            profit: "12",
            fees_paid: "1",
            win_rate: null,
            price_change: null,
          };
          w.profitReport = {
            whole: { from_us, books: [{ ...total, symbol: "XRPUSDT", basket: true }], baskets: [total], totals: [] },
          };
        },
        async (page, w) => {
          await page.getByLabel("Period").selectOption("Yesterday");
          const [request] = await Promise.all([
            page.waitForRequest(/profit\/results/),
            page
              .getByRole("row", { name: /All symbols pairs \+12/ })
              .getByRole("link")
              .click(),
          ]);
          check(Number(new URL(request.url()).searchParams.get("to_us")) > 0, request.url());
          await page.getByText("needs the trade role.").waitFor();
          check(w.changed.length === 0, "a reader has asked for a backtest");
        },
        { at: "#/reports" },
      ),
  ],
];
