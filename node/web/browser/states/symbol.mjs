// The steps of a symbol's view, with a fake node.

import { say, tell } from "../fake.mjs";
import { check, phone, sound, until } from "../lib.mjs";
import { fits, within } from "./within.mjs";

const at = "#/symbols/XRPUSDT";
const tab = (page, name) => page.getByRole("tab", { name }).click();

export const steps = [
  [
    "a paused basket shows its whole name",
    () =>
      within(
        (w) => {
          for (const s of [...w.status.symbols, ...w.settings]) for (const b of s.books) b.basket = true;
          w.status.symbols[3].paused_until_us = { naive: (Date.now() + 600_000) * 1000 };
          w.positions = [];
        },
        async (page) => {
          const card = page.getByRole("article", { name: "naive" });
          for (const text of [/^Paused until/, /^Basket$/, /^Won$/]) await card.getByText(text).waitFor();
          const hidden = await card.getByRole("heading").evaluate((h) => h.scrollWidth - h.clientWidth);
          check(hidden === 0, `${hidden} pixels of the name are hidden`);
        },
        { at: "#/symbols/XRPUSDT" },
      ),
  ],
  fits("symbol", at, "Entry", { chart: true }),
  [
    "a strategy says until when it pauses after an exit",
    () =>
      within(
        (w) => {
          w.positions = [];
          w.profits[1].holding = 0;
          w.status.symbols[3].paused_until_us = { naive: Date.now() * 1000 };
        },
        async (page) => {
          await page
            .getByRole("article", { name: "naive" })
            .getByText(/Paused until .*\d\d:\d\d/)
            .waitFor();
          for (const name of ["Overview", "Symbols"]) {
            await page.getByRole("navigation").getByRole("link", { name }).click();
            await page
              .getByRole("table", { name: name === "Overview" ? "Strategies" : name })
              .getByRole("row", { name: /^XRP.*naive.*Paused until/ })
              .waitFor();
          }
          await page.getByRole("navigation").getByRole("link", { name: "Overview" }).click();
          await page.setViewportSize(phone);
          const table = page.getByRole("table", { name: "Strategies" });
          await table.getByText("naive · paused until").waitFor();
          check(await table.evaluate((t) => t.offsetWidth <= t.parentElement.clientWidth), "the table is too wide");
        },
        { at },
      ),
  ],
  [
    "a position that fills while the view loads is not replaced by the older response",
    () =>
      within(
        () => {},
        async (page, w) => {
          await page.locator("[data-connection=live]").waitFor();
          // The page asks again whenever the node confirms a topic. Each request gets the positions of its time, but late.
          let held = 0;
          let release;
          const released = new Promise((resolve) => (release = resolve));
          await page.route(/\/positions\?.*all=true/, async (route) => {
            const json = w.positions;
            held++;
            await released;
            await route.fulfill({ json });
          });
          await page.evaluate((hash) => location.assign(hash), at);
          await until("the request of the positions", () => held > 0);
          const filled = { ...w.positions[0], bought: "232.1", held: "232.1", cost: "100" };
          w.positions = w.positions.with(0, filled);
          say(w, { kind: "message", topic: "POSITIONS:XRPUSDT", data: filled });
          say(w, {
            kind: "message",
            topic: "TRADE_EVENTS:XRPUSDT",
            data: { ...w.trades[2], trade_id: 9, price: "0.4399" },
          });
          await page.locator("[data-price='0.4399']").waitFor();
          release();
          await page.getByRole("table", { name: "Open positions" }).getByText("naive #3").waitFor();
        },
        { at: "#/activity" },
      ),
  ],
  [
    "many orders and positions are drawn together, a few times a second",
    () =>
      within(
        () => {},
        async (page, w) => {
          const orders = (count) => page.getByRole("tab", { name: `Orders ${count}`, exact: true });
          const drawn = await orders(1).evaluateHandle((tab) => {
            const drawn = { times: 0 };
            new MutationObserver(() => drawn.times++).observe(tab, { subtree: true, characterData: true });
            return drawn;
          });
          const start = Date.now();
          for (let i = 0; i < 60; i++) {
            const order = { ...w.positions[0].orders[0], order_id: 100 + i };
            const position = { ...w.positions[0], number: 100 + i, orders: [order] };
            const [topic, data] = i % 2 ? ["ORDERS", order] : ["POSITIONS", position];
            say(w, { kind: "message", topic: `${topic}:XRPUSDT`, data });
          }
          await orders(61).waitFor();
          const times = await drawn.evaluate((d) => d.times);
          // A slow machine only raises the limit. The view also draws when the node confirms one of its four topics.
          const limit = 5 + (Date.now() - start) / 300;
          check(times > 0 && times <= limit, `drawn ${times} times, want at most ${limit}`);
        },
        { at },
      ),
  ],
  [
    "a halt of a symbol by the exchange is shown",
    () =>
      within(
        () => {},
        async (page, w) => {
          await page.getByText("Traded by").waitFor();
          await page.locator("[data-connection=live]").waitFor();
          const halt = {
            halted: "trading halted by the exchange",
            halted_since_us: Date.now() * 1000,
            failures: [{ book: "naive", purpose: "purchases", text: "order rejected" }],
          };
          w.status = {
            ...w.status,
            symbols: w.status.symbols.map((s) => (s.symbol === "XRPUSDT" ? { ...s, ...halt } : s)),
          };
          tell(w);
          await page.getByText(/XRPUSDT: trading halted by the exchange since .+\. New orders wait/).waitFor();
          await page.getByText("n2, halted").waitFor();
          await sound(page, "halted");
        },
        { at },
      ),
  ],
  [
    "manual orders show the amount and the kind of money before they are sent",
    () =>
      within(
        (w) => {
          w.overview.account.money = "real";
          w.changes = () => [200, { book: "manual", number: 1 }];
        },
        async (page, w) => {
          const dialog = page.getByRole("dialog");
          const sent = () => JSON.stringify(w.changed.at(-1));
          await page.getByRole("table", { name: "Open positions" }).waitFor();
          await page.getByRole("button", { name: "Buy XRPUSDT" }).click();
          const order = dialog.getByRole("button", { name: "Buy with real money" });
          check(await order.isDisabled(), "an order without an amount can be sent");
          await dialog.getByText("A multiple of 0.0001.").waitFor();
          await dialog.getByText("a multiple of 0.1 XRP").waitFor();
          await dialog.getByRole("textbox", { name: "Amount" }).fill("100");
          await dialog.getByLabel("Limit price").fill("0.42");
          await dialog.getByText("Real money: buy XRPUSDT for 100 USDT at a price of 0.42 USDT.").waitFor();
          await sound(page, "order");
          await order.click();
          await dialog.waitFor({ state: "detached" });
          check(
            sent().replace(/"request_id":"[a-z0-9-]+"/, '"request_id":"ID"') ===
              '["POST","/orders",{"symbol":"XRPUSDT","side":"BUY","quantity":"0","spend":"100","price":"0.42","request_id":"ID"}]',
            `sent ${sent()}`,
          );
          await page.getByRole("button", { name: "Close position naive 2" }).click();
          await dialog.getByText("Real money").waitFor();
          await dialog.getByText("This sells 100 XRP at the market price").waitFor();
          await dialog.getByRole("button", { name: "Close position" }).click();
          await dialog.waitFor({ state: "detached" });
          check(
            sent() === '["POST","/positions/close",{"symbol":"XRPUSDT","book":"naive","number":2}]',
            `sent ${sent()}`,
          );
          await tab(page, "Orders");
          await page.getByRole("button", { name: "Cancel order 3" }).click();
          await dialog.getByRole("button", { name: "Cancel the order" }).click();
          await dialog.waitFor({ state: "detached" });
          check(sent() === '["POST","/orders/cancel",{"symbol":"XRPUSDT","client_order_id":"hh-3"}]', `sent ${sent()}`);
        },
        { at },
      ),
  ],
  [
    "a symbol's chart has the exchange's candles and the indicators, and on a phone the view is one screen",
    () =>
      within(
        () => {},
        async (page, w) => {
          const chart = (name) => page.getByRole("img", { name }).waitFor();
          await chart("500 candles of 15m");
          const indicators = page.getByRole("button", { name: "Indicators" });
          await indicators.click();
          await page.getByLabel("Show what the strategies use").check();
          await page.keyboard.press("Escape");
          await page.getByText("naive: RSI").waitFor();
          await chart("500 candles of 1h");
          await page.getByText("1m", { exact: true }).click();
          await chart("1440 candles of 1m");
          await indicators.click();
          await page.getByRole("button", { name: "Show 1h" }).waitFor();
          await page.keyboard.press("Escape");
          w.exchangeCandles = () => null;
          await page.getByText("4h", { exact: true }).click();
          await page.getByText("Only stored candles are shown: the exchange has not sent").waitFor();
          await tab(page, "Strategies");
          await page.getByRole("button", { name: "Settings for naive" }).waitFor();
          const height = await page.evaluate(() => document.documentElement.scrollHeight);
          check(height <= phone.height, `the view is ${height} pixels high`);
          await tab(page, "Market trades");
          await page.getByRole("table", { name: "The latest market trades" }).getByText("0.4323").waitFor();
        },
        { at, size: phone, expected: [/503/] },
      ),
  ],
  [
    "new trades and orders are shown, and older events do not replace newer ones",
    () =>
      within(
        () => {},
        async (page, w) => {
          const trade = (id, price) => ({ ...w.trades[0], trade_id: id, price, trade_time: Date.now() * 1000 });
          await page.locator("[data-price='0.4323']").waitFor();
          say(w, { kind: "message", topic: "TRADE_EVENTS:XRPUSDT", data: trade(10, "0.4329") });
          await page.locator("[data-price='0.4329']").waitFor();
          await tab(page, "Orders");
          const order = page.getByRole("row").filter({ hasText: "0.4310" });
          await order.waitFor();
          const row = order.filter({ has: page.getByText("filled") });
          check((await row.count()) === 0, "shown as filled before it was");
          await tab(page, "Fills");
          const fills = page.getByRole("table", { name: "Fills, latest first" }).getByRole("row");
          await fills.filter({ hasText: "0.4315" }).waitFor();
          const filled = {
            ...w.orders[0],
            status: "FILLED",
            executed_quantity: "232.1",
            quote_quantity: "100.0351",
            fills: [
              { ...w.fills[0], order_id: w.orders[0].order_id, trade_id: 10, price: "0.4310", time: Date.now() * 1000 },
            ],
          };
          say(w, { kind: "message", topic: "ORDERS:XRPUSDT", data: filled });
          await until("the latest fill to be the first", async () =>
            (await fills.nth(1).textContent()).includes("0.4310"),
          );
          await tab(page, "Orders");
          await row.waitFor();
          say(w, { kind: "message", topic: "ORDERS:XRPUSDT", data: w.orders[0] });
          say(w, { kind: "message", topic: "TRADE_EVENTS:XRPUSDT", data: trade(11, "0.4331") });
          await page.locator("[data-price='0.4331']").waitFor();
          check((await row.count()) === 1, "an older event replaced a newer one");
        },
        { at },
      ),
  ],
  [
    "positions are shown with their protection, orders, exit and profit",
    () =>
      within(
        () => {},
        async (page) => {
          const positions = page.getByRole("table", { name: "Open positions" });
          const held = positions.getByRole("row").filter({ hasText: "naive #2" });
          await held.getByText("Unprotected", { exact: true }).waitFor();
          await held.getByRole("img", { name: /^unprotected for \d+.s: no node$/i }).waitFor();
          await page.getByRole("article", { name: "naive" }).getByText("1 position", { exact: true }).waitFor();
          check((await positions.getByText("naive #3").count()) === 0, "a waiting buy order is an open position");
          await tab(page, "Orders 1");
          await page.getByRole("row", { name: /Buy naive #3 .* 0.4310 232.1 .* Open/ }).waitFor();
          await sound(page, "orders");
          await tab(page, "Closed");
          const ended = page.getByRole("row").filter({ hasText: "naive #1" });
          await ended.getByText("take-profit, 20 were not on the account").waitFor();
          await ended.getByText("+0.18", { exact: true }).waitFor();
          await sound(page, "positions");
        },
        { at },
      ),
  ],
  [
    "the output of scripts is shown, and the keyboard leads to another symbol",
    () =>
      within(
        (w) => {
          w.status.symbols.at(-1).log = [{ time_us: Date.now() * 1000, book: "naive", text: "rsi is 31.5" }];
        },
        async (page) => {
          await tab(page, "Log");
          await page.getByText("rsi is 31.5").waitFor();
          await sound(page, "log");
          await page.getByRole("button", { name: "Symbol: XRPUSDT" }).press("Enter");
          await page.getByRole("button", { name: /^LTCUSDT/ }).waitFor();
          await sound(page, "symbols to choose from");
          await page.keyboard.type("btc/usdt");
          await page.keyboard.press("Enter");
          await page.getByRole("button", { name: "Symbol: BTCUSDT" }).waitFor();
          await page.getByRole("table", { name: "Symbols" }).getByRole("link", { name: "ETH" }).press("Enter");
          await page.getByRole("button", { name: "Symbol: ETHUSDT" }).waitFor();
        },
        { at },
      ),
  ],
];
