// The steps of a symbol's view, with a fake node.

import { say, tell } from "../fake.mjs";
import { check, phone, sound, until } from "../lib.mjs";
import { fits, within } from "./within.mjs";

export const steps = [
  fits("symbol", "#/symbols/XRPUSDT", "Market trades", { chart: true }),
  [
    "a halt of a symbol by the exchange is shown",
    () =>
      within(
        () => {},
        async (page, w) => {
          await page.getByText("tick 0.0001, step 0.1").waitFor();
          const halt = {
            halted: "trading halted by the exchange",
            halted_since_us: Date.now() * 1000,
            trading_error: "order rejected",
          };
          w.status = {
            ...w.status,
            symbols: w.status.symbols.map((s) => (s.symbol === "XRPUSDT" ? { ...s, ...halt } : s)),
          };
          tell(w);
          await page.getByText(/XRPUSDT: trading halted by the exchange since .+\. New orders wait/).waitFor();
          await page.getByText("halted", { exact: true }).waitFor();
          await sound(page, "halted");
        },
        { at: "#/symbols/XRPUSDT" },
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
          await page.getByRole("table", { name: "Positions" }).waitFor(); // then the assets are known
          await page.getByRole("button", { name: "Buy XRPUSDT" }).click();
          const order = dialog.getByRole("button", { name: "Buy with REAL MONEY" });
          check(await order.isDisabled(), "an order without an amount can be sent");
          await dialog.getByLabel("Amount in USDT").fill("100");
          await dialog.getByLabel("Limit price").fill("0.42");
          await dialog.getByText("REAL MONEY: buy XRPUSDT for 100 USDT at a price of 0.42 USDT.").waitFor();
          await sound(page, "order");
          await order.click();
          await dialog.waitFor({ state: "detached" });
          check(
            sent() ===
              '["POST","/orders",{"symbol":"XRPUSDT","side":"BUY","quantity":"0","spend":"100","price":"0.42"}]',
            `sent ${sent()}`,
          );
          await page.getByRole("button", { name: "Close position naive 2" }).click();
          await dialog.getByText("REAL MONEY: this sells 100 XRP at the market price").waitFor();
          await dialog.getByRole("button", { name: "Close position" }).click();
          await dialog.waitFor({ state: "detached" });
          check(
            sent() === '["POST","/positions/close",{"symbol":"XRPUSDT","book":"naive","number":2}]',
            `sent ${sent()}`,
          );
          await page.getByRole("button", { name: "Cancel order 3" }).click();
          await dialog.getByRole("button", { name: "Cancel the order" }).click();
          await dialog.waitFor({ state: "detached" });
          check(sent() === '["POST","/orders/cancel",{"symbol":"XRPUSDT","client_order_id":"hh-3"}]', `sent ${sent()}`);
        },
        { at: "#/symbols/XRPUSDT" },
      ),
  ],
  [
    "a symbol's chart has the exchange's candles and the indicators, and on a phone the market's trades come last",
    () =>
      within(
        () => {},
        async (page, w) => {
          const chart = (name) => page.getByRole("img", { name }).waitFor();
          await chart("500 candles of 15m");
          await page.getByLabel("Indicators").check();
          await page.getByText("naive: RSI").waitFor();
          await chart("500 candles of 1h");
          await page.getByText("1m", { exact: true }).click();
          await chart("1440 candles of 1m");
          await page.getByRole("button", { name: "Show 1h" }).waitFor();
          w.exchangeCandles = () => null;
          await page.getByText("4h", { exact: true }).click();
          await page.getByText("Only stored candles are shown: the exchange has not sent").waitFor();
          const top = async (name) => (await page.getByRole("heading", { name, exact: true }).boundingBox()).y;
          check(
            Math.max(await top("Strategies"), await top("Positions")) < (await top("Market trades")),
            "the market's trades come first",
          );
        },
        { at: "#/symbols/XRPUSDT", size: phone, expected: [/503/] },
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
          const row = page
            .getByRole("row")
            .filter({ hasText: "0.4310" })
            .filter({ has: page.getByText("filled") });
          check((await row.count()) === 0, "shown as filled before it was");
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
          await row.waitFor();
          await until("the latest fill to be the first", async () =>
            (await fills.nth(1).textContent()).includes("0.4310"),
          );
          say(w, { kind: "message", topic: "ORDERS:XRPUSDT", data: w.orders[0] });
          say(w, { kind: "message", topic: "TRADE_EVENTS:XRPUSDT", data: trade(11, "0.4331") });
          await page.locator("[data-price='0.4331']").waitFor();
          check((await row.count()) === 1, "an older event replaced a newer one");
        },
        { at: "#/symbols/XRPUSDT" },
      ),
  ],
  [
    "a changed setting is validated and sent, and an error of the node is shown",
    () =>
      within(
        () => {},
        async (page, w) => {
          await page.getByRole("button", { name: "Settings of naive" }).click();
          const dialog = page.getByRole("dialog");
          const budget = dialog.getByLabel(/^Budget/);
          await budget.fill("ten");
          check(
            await dialog.getByRole("button", { name: "Save 1 change" }).isDisabled(),
            "an invalid budget can be sent",
          );
          await sound(page, "settings");
          await budget.fill("2500.50");
          await dialog.getByText("budget 1000 → 2500.50").waitFor();
          w.changes = () => [400, { error: "invalid settings: budget 2500.50: too much" }];
          await dialog.getByRole("button", { name: "Save 1 change" }).click();
          await dialog.getByRole("alert").getByText("too much").waitFor();
          w.changes = () => [200, {}];
          await dialog.getByRole("button", { name: "Save 1 change" }).click();
          await dialog.waitFor({ state: "detached" });
          const sent = JSON.stringify(w.changed.at(-1));
          check(
            sent === '["PATCH","/symbols/XRPUSDT",{"book":"naive","trading":{"budget":"2500.50"}}]',
            `sent ${sent}`,
          );
        },
        { at: "#/symbols/XRPUSDT", expected: [/400/] },
      ),
  ],
  [
    "a strategy is added with its parameters and exits, and removed",
    () =>
      within(
        (w) => {
          w.changes = () => [200, { failed: { XRPUSDT: "XRPUSDT: the book belongs to a basket" } }];
        },
        async (page, w) => {
          await page.getByRole("button", { name: "Add a strategy" }).click();
          const dialog = page.getByRole("dialog");
          await dialog.getByText("Buys when the price rises").waitFor(); // the only one that the symbol does not have yet
          await dialog.getByLabel(/^Strategy/).selectOption("grid");
          await dialog.getByText("XRPUSDT already has grid: choose another name").waitFor();
          await dialog.getByLabel("Name").fill("grid-2");
          await dialog.getByLabel("Levels").fill("1");
          await dialog.getByText("levels 1: want 2 to 100").waitFor();
          check(
            await dialog.getByRole("button", { name: "Start trading" }).isDisabled(),
            "an invalid number of levels can be sent",
          );
          await dialog.getByLabel("Levels").fill("30");
          await dialog.getByText("Exits: none").click();
          await dialog.getByLabel("Stop loss").fill("0.07");
          await sound(page, "new strategy");
          await page.setViewportSize(phone);
          await sound(page, "new strategy on a phone");
          await dialog.getByRole("button", { name: "Start trading" }).click();
          await dialog.getByText("the book belongs to a basket").waitFor();
          check(!("store" in w.changed.at(-1)[2]), "the page decides what is stored");
          w.changes = () => [200, { failed: {} }];
          await dialog.getByRole("checkbox").uncheck();
          await dialog.getByRole("button", { name: "Start trading" }).click();
          await dialog.waitFor({ state: "detached" });
          const [, path, { symbols, book, trading, store }] = w.changed.at(-1);
          check(
            path === "/symbols/start" && symbols.join() === "XRPUSDT" && book === "grid-2" && store === false,
            JSON.stringify(w.changed.at(-1)),
          );
          check(
            trading.strategy === "grid" && trading.params.levels === "30" && trading.stop_loss === "0.07",
            JSON.stringify(trading),
          );
          await page.getByRole("button", { name: "Remove grid" }).click();
          await dialog.getByRole("button", { name: "Remove" }).click();
          await dialog.waitFor({ state: "detached" });
          const sent = JSON.stringify(w.changed.at(-1));
          check(sent === '["PATCH","/symbols/XRPUSDT",{"book":"grid","remove_book":true}]', `sent ${sent}`);
        },
        { at: "#/symbols/XRPUSDT" },
      ),
  ],
  [
    "one strategy is stopped without the others",
    () =>
      within(
        () => {},
        async (page, w) => {
          await page.getByRole("button", { name: "Stop naive" }).click();
          const dialog = page.getByRole("dialog");
          await dialog.getByText("keeps its sell orders").waitFor();
          await dialog.getByRole("button", { name: "Stop" }).click();
          await dialog.waitFor({ state: "detached" });
          const sent = JSON.stringify(w.changed.at(-1));
          check(
            sent === '["PATCH","/symbols/XRPUSDT",{"book":"naive","trading":{"status":"stopping"}}]',
            `sent ${sent}`,
          );
        },
        { at: "#/symbols/XRPUSDT" },
      ),
  ],
  [
    "positions are shown with their orders, exit and profit",
    () =>
      within(
        () => {},
        async (page) => {
          const positions = page.getByRole("table", { name: "Positions" });
          await positions.getByRole("row").filter({ hasText: "naive 2" }).getByText("holding").waitFor();
          await positions
            .getByRole("row")
            .filter({ hasText: "naive 2" })
            .getByText(/^UNPROTECTED for 4\d.s: no node$/)
            .waitFor();
          await page.getByRole("table", { name: "Waiting buy orders" }).getByText("232.1 at 0.4310 open").waitFor();
          check((await positions.getByText("naive 3").count()) === 0, "a waiting buy order is an open position");
          await page.getByText("all", { exact: true }).click();
          const ended = positions.getByRole("row").filter({ hasText: "naive 1" });
          await ended.getByText("closed by take profit, 20 were not on the account").waitFor();
          await ended.getByText("+0.18 USDT").waitFor();
          await sound(page, "positions");
        },
        { at: "#/symbols/XRPUSDT" },
      ),
  ],
];
