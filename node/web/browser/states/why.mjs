// The explanations of strategies and positions, with a fake node.

import { check, desktop, phone, sound } from "../lib.mjs";
import { within } from "./within.mjs";

const markup = "<img src=x onerror=alert(1)>";
const time_us = Date.now() * 1000;
const decision = {
  time_us,
  candle_us: time_us - 14 * 60e6,
  price: "0.4301",
  action: "buy at the market price",
  note: "the signal was 14m old: it used the last close, 0.4312, not the price 0.4301",
  terms: [
    { text: "entry", value: "true" },
    { depth: 1, text: "close < lower", value: "true", detail: "0.4312 < 0.4320115" },
    { depth: 1, text: "ta.rsi(close) < 35 or crossed_above(macd, signal)", value: "true", detail: "any of:" },
    { depth: 2, text: "ta.rsi(close) < 35", value: "false", detail: "41.7" },
    {
      depth: 2,
      text: "crossed_above(macd, signal)",
      value: "true",
      detail: "0.12 > 0.11; previous candle: 0.1 > 0.11",
    },
    { text: markup, detail: "x".repeat(120) },
  ],
};

/** Checks that the open dialog shows the decision and other texts, and fits desktops and phones. */
async function shows(page, ...texts) {
  const dialog = page.getByRole("dialog");
  for (const text of [...texts, "ta.rsi(close) < 35 false 41.7", "The signal was 14m old", markup])
    await dialog.getByText(text).first().waitFor();
  check((await dialog.locator("img").count()) === 0, "a script's text has become markup");
  for (const size of [phone, desktop]) {
    await page.setViewportSize(size);
    const fits = await dialog.locator("form > .scroll").evaluate((e) => e.scrollWidth <= e.clientWidth);
    check(fits, `the dialog is too wide for ${size.width} pixels`);
    await sound(page, `${size.width} wide`);
  }
  await dialog.getByRole("button", { name: "Done" }).click();
}

export const steps = [
  [
    "before the first order, the Live tab explains why the strategy waits",
    () =>
      within(
        (w) => {
          const book = { symbol: "XRPUSDT", book: "naive" };
          w.strategies = w.strategies.map((s) => ({ ...s, books: [{ ...book, status: "on" }] }));
          w.why = { time_us, books: [{ ...book, state: "waiting", decision }] };
          w.positions = [];
          w.changes = () => [400, { error: "there is nothing to compare" }];
        },
        async (page) => {
          await page.getByRole("tab", { name: "Live" }).click();
          for (const text of ["No orders to compare yet", "naive is waiting", markup])
            await page.getByText(text).waitFor();
          for (const size of [desktop, phone]) {
            await page.setViewportSize(size);
            await sound(page, `${size.width} wide`);
          }
        },
        { at: "#/strategies/naive" },
      ),
  ],
  [
    "a strategy shows its blocker, and its conditions with their values",
    () =>
      within(
        (w) => {
          const blockers = [{ kind: "limit", text: "cannot buy: budget: 9398.11 USDT of 10000 are in use" }];
          const book = { symbol: "XRPUSDT", book: "naive", state: "blocked", blockers, waiting: ["the stop at 0.41"] };
          w.why = { time_us, books: [{ ...book, decision, next_decision_us: time_us + 60e6 }] };
        },
        async (page) => {
          const card = page.getByRole("article", { name: "naive" });
          await card.getByText("Cannot buy: budget").waitFor();
          await card.getByRole("button", { name: "Why?" }).click();
          await shows(page, /naive is blocked next decision at .*\d:\d\d/, "Cannot buy", "Waits for the stop at 0.41");
        },
        { at: "#/symbols/XRPUSDT" },
      ),
  ],
  [
    "a click on a position shows why it bought and sold",
    () =>
      within(
        (w) => {
          const exit_decision = { time_us, price: "0.41", action: "the price reached the stop-loss" };
          w.positions = w.positions.map((p) => (p.end_time ? { ...p, entry_decision: decision, exit_decision } : p));
        },
        async (page) => {
          await page.getByTitle("Why it bought and sold").first().press("Enter");
          await page.getByText("No entry decision was recorded").waitFor();
          await page.getByRole("button", { name: "Done" }).click();
          await page.getByRole("tab", { name: "Closed" }).click();
          await page.getByRole("table", { name: "Closed positions" }).getByRole("cell").last().click();
          await shows(page, "Why it bought", "Why it sold", "The price reached the stop-loss");
        },
      ),
  ],
];
