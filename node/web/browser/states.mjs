// Tests the page with a fake node, in states that are rare on a real one:
//
//   node browser/states.mjs URL-of-the-page

import { check, desktop, launch, open, overflow, phone, run, sound, until } from "./lib.mjs";
import { addAsset, addBasket, play, say, tell, world } from "./fake.mjs";

const url = process.argv[2];
const browser = await launch();

/**
 * Opens the page with a fake node, whose data change has modified. Then it calls go, and checks that the
 * browser has reported no problems.
 */
async function within(change, go, options = {}) {
  const w = world();
  change(w);
  const { page, context, problems } = await open(browser, { url, ...options });
  await play(page, w);
  // A real node sends a beat every second.
  const beat = setInterval(() => w.live && w.sockets.length > 0 && !w.silent && say(w, { kind: "beat", time_us: 0 }), 500);
  try {
    await page.goto(url + (options.at ?? ""));
    await go(page, w);
    check(problems.length === 0, `problems: ${problems.join("\n")}`);
  } finally {
    clearInterval(beat);
    await context.close();
  }
}

/** The fake's backtests are those of an earlier release, which have a report but no chart. */
const noChart = /status of 404.*\/chart$/;

const views = {
  overview: ["#/", "Profit over time"],
  cluster: ["#/cluster", "Quorum"],
  symbol: ["#/symbols/XRPUSDT", "Market trades"],
  events: ["#/events", "leads term 4"],
  strategies: ["#/strategies", "naive on XRPUSDT"],
  backtest: ["#/backtests/b1", "Report in a window"],
};

await run([
  ...Object.entries(views).map(([name, [at, text]]) => [`the view ${name} is accessible and fits the window on desktop and phone, light and dark`, async () => {
    await within(() => {}, async (page) => {
      await page.getByText(text).first().waitFor();
      if (name === "symbol" || name === "overview") await page.locator(".chart canvas").first().waitFor();
      for (const [size, look] of [[desktop, "light"], [desktop, "dark"], [phone, "dark"], [phone, "light"]]) {
        await page.setViewportSize(size);
        await page.emulateMedia({ colorScheme: look });
        await page.locator(`html[data-look=${look}]`).waitFor();
        await until("the charts to shrink", async () => (await overflow(page)) <= 0);
        await sound(page, `${size.width} wide, ${look}`);
      }
    }, { at, expected: [noChart] });
  }]),
  ["the login refuses an invalid token and accepts a valid one", () =>
    within((w) => {
      w.session = { ...w.session, access: "none", role: "none", tokens: true };
      w.tokens = { hh_good: { role: "trade", name: "desk" } };
    }, async (page) => {
      const field = page.getByLabel("Token");
      await field.waitFor();
      await sound(page, "login");
      check((await page.getByRole("navigation").count()) === 0, "the navigation is shown before the login");
      await field.fill("hh_bad");
      await page.getByRole("button", { name: "Log in" }).click();
      await page.getByRole("alert").getByText("no such token").waitFor();
      await field.fill("hh_good");
      await field.press("Enter");
      await page.getByText("desk · trade").waitFor();
      await page.getByRole("heading", { name: "n2" }).waitFor();
      await page.getByRole("button", { name: "Log out" }).click();
      await field.waitFor();
      check((await page.getByRole("heading", { name: "n2" }).count()) === 0, "the cluster is still shown");
    }, { at: "#/cluster", expected: [/401/] })],
  ["the login of a cluster without tokens explains how to create the first one", () =>
    within((w) => {
      w.session = { ...w.session, access: "none", role: "none", tokens: false };
    }, async (page) => {
      await page.getByText("hedgehog token create NAME --role admin").waitFor();
    })],
  ["actions that the role does not allow are disabled, with the reason", () =>
    within((w) => {
      w.session = { ...w.session, access: "session", role: "read", name: "guest", tokens: true };
    }, async (page) => {
      const stop = page.getByRole("button", { name: "Stop naive" });
      await stop.waitFor();
      check(await stop.isDisabled(), "a reader may stop");
      check((await stop.getAttribute("title")).includes("needs the role trade"), "no reason is given");
      await page.getByText("your role is read").waitFor();
      check((await page.getByRole("button", { name: "Halt trading" }).count()) === 0, "a reader may halt trading");
      await page.goto(url + "#/cluster");
      const drain = page.getByRole("button", { name: "Drain n2" });
      await drain.waitFor();
      check(await drain.isDisabled(), "a reader may drain");
    }, { at: "#/symbols/XRPUSDT" })],
  ["the login appears when the session is revoked", () =>
    within((w) => {
      w.session = { ...w.session, access: "session", role: "read", name: "guest", tokens: true };
    }, async (page, w) => {
      await page.getByText("guest · read").waitFor();
      w.session = { ...w.session, access: "none", role: "none", name: "" };
      w.sockets.at(-1).close({ code: 1008 });
      await page.getByLabel("Token").waitFor();
    })],
  ["a lost connection is shown, and restored automatically", () =>
    within(() => {}, async (page, w) => {
      const banner = page.locator("[data-banner=cut]");
      await page.locator("[data-connection=live]").waitFor();
      check((await banner.count()) === 0, "the banner is there before");
      w.live = false;
      w.sockets.at(-1).close({ code: 1001 });
      await banner.waitFor();
      const text = await banner.innerText();
      check(/No connection to n1\. The data on this page is from \d+\ss ago/.test(text), `the banner says: ${text}`);
      check((await banner.getByRole("link", { name: "n2" }).count()) === 1, "no link to another node's page");
      await page.getByRole("status").getByText("Connection lost").waitFor({ state: "attached" });
      await page.waitForFunction(() => parseInt(document.querySelector("[data-heard]").textContent) >= 2);
      await sound(page, "cut off");
      w.live = true;
      await page.locator("[data-connection=live]").waitFor();
      await banner.waitFor({ state: "detached" });
    }, { size: phone })],
  ["a node that sends nothing counts as disconnected", () =>
    within(() => {}, async (page, w) => {
      await page.locator("[data-connection=live]").waitFor();
      w.live = false;
      w.silent = true;
      await page.locator("[data-banner=cut]").waitFor();
    })],
  ["nodes that do not answer, a lost quorum and critical problems are shown on every view", () =>
    within((w) => {
      w.missing = ["n2"];
      w.cluster.quorum = false;
      w.overview.issues.unshift({ severity: "critical", kind: "exchange", node: "n1", text: "The exchange's symbols cannot be read: dial tcp: refused." });
    }, async (page, w) => {
      await page.locator("[data-banner=missing]").getByText("No answer from n2.").waitFor();
      await page.locator("[data-banner=quorum]").waitFor();
      await page.locator("[data-banner=critical]").getByText("dial tcp: refused").waitFor();
      await sound(page, "warnings");
      w.missing = [];
      w.cluster = { ...w.cluster, quorum: true };
      w.overview.issues.shift();
      tell(w);
      await until("no banner but one", async () => (await page.locator("[data-banner]").count()) === 1);
    }, { at: "#/cluster" })],
  ["a node without a lease is marked", () =>
    within(() => {}, async (page, w) => {
      await page.locator("[data-node=n2]").getByText(/^1\.[12]\ss$/).waitFor();
      w.status = { ...w.status, symbols: w.status.symbols.map((s) => (s.node === "n2" ? { ...s, lease_ms: undefined } : s)) };
      tell(w);
      await page.locator("[data-node=n2]").getByText("no lease").waitFor();
      check((await page.getByText("no lease").count()) === 1, "other nodes are marked too");
    }, { at: "#/cluster" })],
  ["a halt of a symbol by the exchange is shown", () =>
    within(() => {}, async (page, w) => {
      await page.getByText("tick 0.0001, step 0.1").waitFor();
      const halt = { halted: "trading halted by the exchange", halted_since_us: Date.now() * 1000, trading_error: "order rejected" };
      w.status = { ...w.status, symbols: w.status.symbols.map((s) => (s.symbol === "XRPUSDT" ? { ...s, ...halt } : s)) };
      tell(w);
      await page.getByText(/XRPUSDT: trading halted by the exchange since .+\. New orders wait/).waitFor();
      await page.getByText("halted", { exact: true }).waitFor();
      await sound(page, "halted");
    }, { at: "#/symbols/XRPUSDT" })],
  ["the note that access is open can be hidden", () =>
    within(() => {}, async (page) => {
      await page.locator("[data-banner=open]").waitFor();
      await page.getByRole("button", { name: "Hide the note" }).click();
      await page.reload();
      await page.locator("[data-connection=live]").waitFor();
      check((await page.locator("[data-banner=open]").count()) === 0, "the banner is back");
    })],
  ["a symbol that moves is highlighted on its new node", () =>
    within(() => {}, async (page, w) => {
      const chip = (name) => page.locator(`[data-node=${name}] [data-symbol=BTCUSDT]`);
      await chip("n1").waitFor();
      check(!(await chip("n1").getAttribute("class")).includes("fresh"), "highlighted without a move");
      w.symbols = w.symbols.map((s) => (s.symbol === "BTCUSDT" ? { ...s, node: "n3", epoch: 4 } : s));
      w.events = [{ time_us: Date.now() * 1000, kind: "owner", node: "n3", symbol: "BTCUSDT", text: "moved here from n1 (epoch 4)" }];
      tell(w);
      await chip("n3").waitFor();
      await chip("n3").getByText("moved").waitFor();
      await page.getByRole("log").getByText("moved here from n1").waitFor();
    }, { at: "#/cluster" })],
  ["one click halts trading; the stronger levels and resuming need a confirmation", () =>
    within((w) => {
      w.overview.account.money = "real";
    }, async (page, w) => {
      await page.getByText("REAL MONEY").first().waitFor();
      await page.getByRole("button", { name: "Halt trading" }).click();
      const banner = page.locator("[data-banner=halt]");
      await banner.getByText("Trading is halted by anna").waitFor();
      await banner.getByText("open buy orders are cancelled").waitFor();
      check(w.overview.account.halt.level === "halt", JSON.stringify(w.overview.account.halt));
      await sound(page, "halted");
      const dialog = page.getByRole("dialog");
      await banner.getByRole("button", { name: "Sell everything" }).click();
      await dialog.getByText("REAL MONEY: this sells all positions").waitFor();
      check(w.overview.account.halt.level === "halt", "sold without a confirmation");
      await dialog.getByRole("button", { name: "Sell everything" }).click();
      await banner.getByText("all positions are to be sold").waitFor();
      await banner.getByRole("button", { name: "Resume" }).click();
      check(w.overview.account.halt.level === "sell", "resumed without a confirmation");
      await dialog.getByRole("button", { name: "Resume" }).click();
      await banner.waitFor({ state: "detached" });
      await page.getByRole("button", { name: "Halt trading" }).waitFor();
    }, { at: "#/events" })],
  ["manual orders show the amount and the kind of money before they are sent", () =>
    within((w) => {
      w.overview.account.money = "real";
      w.changes = () => [200, { book: "manual", number: 1 }];
    }, async (page, w) => {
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
      check(sent() === '["POST","/orders",{"symbol":"XRPUSDT","side":"BUY","quantity":"0","spend":"100","price":"0.42"}]', `sent ${sent()}`);
      await page.getByRole("button", { name: "Close position naive 2" }).click();
      await dialog.getByText("REAL MONEY: this sells 100 XRP at the market price").waitFor();
      await dialog.getByRole("button", { name: "Close position" }).click();
      await dialog.waitFor({ state: "detached" });
      check(sent() === '["POST","/positions/close",{"symbol":"XRPUSDT","book":"naive","number":2}]', `sent ${sent()}`);
      await page.getByRole("button", { name: "Cancel order 3" }).click();
      await dialog.getByRole("button", { name: "Cancel the order" }).click();
      await dialog.waitFor({ state: "detached" });
      check(sent() === '["POST","/orders/cancel",{"symbol":"XRPUSDT","client_order_id":"hh-3"}]', `sent ${sent()}`);
    }, { at: "#/symbols/XRPUSDT" })],
  ["risk limits are changed in a form", () =>
    within((w) => {
      w.changes = () => [200, w.overview.account];
    }, async (page, w) => {
      await page.getByRole("button", { name: "Risk limits" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel(/^Reserve/).fill("much");
      check(await dialog.getByRole("button", { name: "Save" }).isDisabled(), "a wrong limit can be sent");
      await dialog.getByLabel(/^Reserve/).fill("200");
      await sound(page, "limits");
      await dialog.getByRole("button", { name: "Save" }).click();
      await dialog.waitFor({ state: "detached" });
      const [method, path, { assets, positions, distance }] = w.changed.at(-1);
      check(method === "PUT" && path === "/limits" && assets.USDT.reserve === "200" && assets.USDT.budget === "5000" && positions === 50 && distance === "0.5", JSON.stringify(w.changed.at(-1)));
    })],
  ["a thousand symbols are sorted and searched without delay", () =>
    within((w) => {
      const [first] = w.status.symbols;
      w.status.symbols = Array.from({ length: 1000 }, (_, i) => ({ ...first, symbol: `S${i}USDT`, open_positions: (i * 7) % 1000 }));
      w.profits = w.status.symbols.map((s, i) => ({ ...w.profits[1], symbol: s.symbol, realized: String(i), unrealized: "0" }));
    }, async (page, w) => {
      const table = page.getByRole("table", { name: "Symbols" });
      await page.getByRole("button", { name: "Show all 1000" }).click();
      await until("all rows", async () => (await table.getByRole("row").count()) === 1001);
      await table.getByRole("button", { name: "Profit", exact: true }).click();
      await until("the largest profit to be the first", async () => (await table.getByRole("row").nth(1).textContent()).startsWith("S999USDT"));
      // The longest time for which the page does not react while it receives the status ten times. It is
      // about 50 ms, and ten times as long on a busy machine.
      const longest = page.evaluate(() => new Promise((resolve) => {
        let last = performance.now();
        let most = 0;
        const end = last + 2000;
        const frame = () => {
          const now = performance.now();
          most = Math.max(most, now - last);
          last = now;
          if (now < end) setTimeout(frame);
          else resolve(most);
        };
        frame();
      }));
      for (let i = 0; i < 10; i++) {
        tell(w);
        await page.waitForTimeout(150);
      }
      console.log(`1000 rows: the page was busy for at most ${Math.round(await longest)} ms`);
      check((await longest) < 3000, `the page did not react for ${await longest} ms`);
      await page.getByRole("searchbox").fill("s12u");
      await until("one row", async () => (await table.getByRole("row").count()) === 2);
    })],
  ["the total is in the chosen currency, at the prices of the rows, and names what has no price", () =>
    within(addAsset, async (page) => {
      const total = page.locator("[data-profit]");
      // 12345.7789 − 0.29, not the overview's − 50.07; 0.01 ETH; less 0.0123 BNB. The budgets are 100,000 USDT and 0.5 ETH.
      await total.getByText("+12\u202f358.11 USDT").waitFor();
      await total.getByText("+12.24\u00a0%").waitFor();
      await page.getByRole("row", { name: /^XRPUSDT/ }).getByText("+12\u202f345.39 USDT").waitFor();
      await page.getByText("No price of XRPETH").waitFor();
      check(/Open positions\s+2\s.*Waiting buy orders\s+3\s/s.test(await page.getByLabel("Money in USDT").innerText()), "positions and buy orders are not apart");
      await page.getByLabel("Currency of the total").selectOption("EUR");
      await page.reload();
      await total.getByText("+9\u202f870.49 EUR").waitFor();
      await page.getByText("Not in the total: ETH. The exchange has given no price in EUR.").waitFor();
      await sound(page, "two assets");
      await page.goto(url + "#/symbols/XRPUSDT");
      await total.getByText("+12\u202f345.41 USDT").waitFor(); // at the latest trade, like its position
      await page.getByRole("table", { name: "Positions" }).getByText("−0.27 USDT").waitFor();
    }, { size: phone })],
  ["a symbol's chart has the exchange's candles and the indicators, and on a phone the market's trades come last", () =>
    within(() => {}, async (page, w) => {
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
      check(Math.max(await top("Strategies"), await top("Positions")) < (await top("Market trades")), "the market's trades come first");
    }, { at: "#/symbols/XRPUSDT", size: phone, expected: [/503/] })],
  ["new trades and orders are shown, and older events do not replace newer ones", () =>
    within(() => {}, async (page, w) => {
      const trade = (id, price) => ({ ...w.trades[0], trade_id: id, price, trade_time: Date.now() * 1000 });
      await page.locator("[data-price='0.4323']").waitFor();
      say(w, { kind: "message", topic: "TRADE_EVENTS:XRPUSDT", data: trade(10, "0.4329") });
      await page.locator("[data-price='0.4329']").waitFor();
      const row = page.getByRole("row").filter({ hasText: "0.4310" }).filter({ has: page.getByText("filled") });
      check((await row.count()) === 0, "shown as filled before it was");
      const fills = page.getByRole("table", { name: "Fills, latest first" }).getByRole("row");
      await fills.filter({ hasText: "0.4315" }).waitFor();
      const filled = { ...w.orders[0], status: "FILLED", executed_quantity: "232.1", quote_quantity: "100.0351", fills: [{ ...w.fills[0], order_id: w.orders[0].order_id, trade_id: 10, price: "0.4310", time: Date.now() * 1000 }] };
      say(w, { kind: "message", topic: "ORDERS:XRPUSDT", data: filled });
      await row.waitFor();
      await until("the latest fill to be the first", async () => (await fills.nth(1).textContent()).includes("0.4310"));
      say(w, { kind: "message", topic: "ORDERS:XRPUSDT", data: w.orders[0] });
      say(w, { kind: "message", topic: "TRADE_EVENTS:XRPUSDT", data: trade(11, "0.4331") });
      await page.locator("[data-price='0.4331']").waitFor();
      check((await row.count()) === 1, "an older event replaced a newer one");
    }, { at: "#/symbols/XRPUSDT" })],
  ["a changed setting is validated and sent, and an error of the node is shown", () =>
    within(() => {}, async (page, w) => {
      await page.getByRole("button", { name: "Settings of naive" }).click();
      const dialog = page.getByRole("dialog");
      const budget = dialog.getByLabel(/^Budget/);
      await budget.fill("ten");
      check(await dialog.getByRole("button", { name: "Save 1 change" }).isDisabled(), "an invalid budget can be sent");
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
      check(sent === '["PATCH","/symbols/XRPUSDT",{"book":"naive","trading":{"budget":"2500.50"}}]', `sent ${sent}`);
    }, { at: "#/symbols/XRPUSDT", expected: [/400/] })],
  ["a strategy is added with its parameters and exits, and removed", () =>
    within((w) => {
      w.changes = () => [200, { failed: { XRPUSDT: "XRPUSDT: the book belongs to a basket" } }];
    }, async (page, w) => {
      await page.getByRole("button", { name: "Add a strategy" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByText("Buys when the price rises").waitFor(); // the only one that the symbol does not have yet
      await dialog.getByLabel(/^Strategy/).selectOption("grid");
      await dialog.getByText("XRPUSDT already has grid: choose another name").waitFor();
      await dialog.getByLabel("Name").fill("grid-2");
      await dialog.getByLabel("Levels").fill("1");
      await dialog.getByText("levels 1: want 2 to 100").waitFor();
      check(await dialog.getByRole("button", { name: "Start trading" }).isDisabled(), "an invalid number of levels can be sent");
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
      check(path === "/symbols/start" && symbols.join() === "XRPUSDT" && book === "grid-2" && store === false, JSON.stringify(w.changed.at(-1)));
      check(trading.strategy === "grid" && trading.params.levels === "30" && trading.stop_loss === "0.07", JSON.stringify(trading));
      await page.getByRole("button", { name: "Remove grid" }).click();
      await dialog.getByRole("button", { name: "Remove" }).click();
      await dialog.waitFor({ state: "detached" });
      const sent = JSON.stringify(w.changed.at(-1));
      check(sent === '["PATCH","/symbols/XRPUSDT",{"book":"grid","remove_book":true}]', `sent ${sent}`);
    }, { at: "#/symbols/XRPUSDT" })],
  ["one strategy is stopped without the others", () =>
    within(() => {}, async (page, w) => {
      await page.getByRole("button", { name: "Stop naive" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByText("keeps its sell orders").waitFor();
      await dialog.getByRole("button", { name: "Stop" }).click();
      await dialog.waitFor({ state: "detached" });
      const sent = JSON.stringify(w.changed.at(-1));
      check(sent === '["PATCH","/symbols/XRPUSDT",{"book":"naive","trading":{"status":"stopping"}}]', `sent ${sent}`);
    }, { at: "#/symbols/XRPUSDT" })],
  ["a position without protection and a halt are problems from the beginning", () =>
    within((w) => {
      w.overview.issues = [];
    }, async (page, w) => {
      await page.getByRole("heading", { name: "Unprotected positions: 1" }).waitFor();
      await page.getByText("Positions: 1 UNPROTECTED, 5 protected by the exchange, 1 without a stop-loss").waitFor();
      await sound(page, "unprotected");
      w.overview.protection.unprotected = 0;
      await page.reload();
      await page.getByRole("heading", { name: "No problems" }).waitFor();
      await page.getByRole("button", { name: "Halt trading" }).click();
      await page.getByRole("heading", { name: "Trading is halted", exact: true }).waitFor();
    })],
  ["positions are shown with their orders, exit and profit", () =>
    within(() => {}, async (page) => {
      const positions = page.getByRole("table", { name: "Positions" });
      await positions.getByRole("row").filter({ hasText: "naive 2" }).getByText("holding").waitFor();
      await positions.getByRole("row").filter({ hasText: "naive 2" }).getByText(/^UNPROTECTED for 4\d.s: no node$/).waitFor();
      await page.getByRole("table", { name: "Waiting buy orders" }).getByText("232.1 at 0.4310 open").waitFor();
      check((await positions.getByText("naive 3").count()) === 0, "a waiting buy order is an open position");
      await page.getByText("all", { exact: true }).click();
      const ended = positions.getByRole("row").filter({ hasText: "naive 1" });
      await ended.getByText("closed by take profit, 20 were not on the account").waitFor();
      await ended.getByText("+0.18 USDT").waitFor();
      await sound(page, "positions");
    }, { at: "#/symbols/XRPUSDT" })],
  ["draining a node shows the planned moves first, and Escape cancels it", () =>
    within((w) => {
      w.changes = () => [200, { moves: [{ symbol: "XRPUSDT", from: "n2", to: "n3" }] }];
    }, async (page, w) => {
      const drain = page.getByRole("button", { name: "Drain n2" });
      await drain.press("Enter");
      await page.getByRole("dialog").getByText("n2 → n3").waitFor();
      await sound(page, "drain");
      await page.keyboard.press("Escape");
      await page.getByRole("dialog").waitFor({ state: "detached" });
      check(w.changed.every(([, , body]) => body.dry_run), `sent ${JSON.stringify(w.changed)}`);
      await until("the focus to be back", () => drain.evaluate((e) => e === document.activeElement));
      await drain.press("Enter");
      await page.getByRole("dialog").getByRole("button", { name: "Drain" }).click();
      await page.getByRole("dialog").waitFor({ state: "detached" });
      const sent = JSON.stringify(w.changed.at(-1));
      check(sent === '["POST","/cluster/drain",{"node":"n2","dry_run":false}]', `sent ${sent}`);
    }, { at: "#/cluster" })],
  ["the browser's back button closes an open dialog", () =>
    within(() => {}, async (page, w) => {
      await page.getByRole("link", { name: "Events", exact: true }).click();
      await page.getByRole("heading", { name: "Events", level: 1 }).waitFor();
      await page.getByRole("link", { name: "XRPUSDT" }).click();
      await page.getByRole("button", { name: "Data" }).click();
      await page.getByRole("dialog").waitFor();
      await page.goBack();
      await page.getByRole("heading", { name: "Events", level: 1 }).waitFor();
      await page.getByRole("dialog").waitFor({ state: "detached" });
      check(w.changed.length === 0, "something was changed");
    })],
  ["the page can be used with the keyboard, and the focus is visible", () =>
    within(() => {}, async (page) => {
      await page.locator("[data-connection=live]").waitFor();
      await page.keyboard.press("Tab");
      const skip = page.getByText("Skip to the content");
      check(await skip.evaluate((e) => e === document.activeElement && e.getBoundingClientRect().left >= 0), "the first link is not the one to the content");
      await page.keyboard.press("Enter");
      check(await page.evaluate(() => document.activeElement.id === "main"), "the link does not lead to the content");
      const events = page.getByRole("link", { name: "Events", exact: true });
      await events.focus();
      check(await events.evaluate((e) => getComputedStyle(e).outlineStyle !== "none"), "the focus is not visible");
      await page.keyboard.press("Enter");
      await page.getByRole("heading", { name: "Events", level: 1 }).waitFor();
      await until("the focus to follow", () => page.evaluate(() => document.activeElement.id === "main"));
      await until("the title to follow", async () => (await page.title()).startsWith("Events"));
    })],
  ["the chosen theme is kept", () =>
    within(() => {}, async (page) => {
      const background = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
      const light = await background();
      await page.getByRole("button", { name: "Dark colours" }).click();
      const dark = await background();
      check(light !== dark, `the background is still ${light}`);
      await page.reload();
      await page.getByRole("button", { name: "Light colours" }).waitFor();
      check((await background()) === dark, "not kept");
    })],
  ["a report cannot access the page", () =>
    within((w) => {
      w.report = "<!doctype html><html lang=en><title>r</title><p id=out>?</p><script>try { parent.document.title; out.textContent = 'reached' } catch { out.textContent = 'kept out' }</script>";
    }, async (page) => {
      await page.frameLocator("iframe.report").getByText("kept out").waitFor();
    }, { at: "#/backtests/b1", expected: [/Blocked a frame|sandbox/, noChart] })],
  ["a backtest shows its gaps and closed positions", () =>
    within((w) => {
      const [b] = w.backtests;
      const position = { entry_time: b.from_us, entry_price: "100", exit_time: b.to_us, exit_price: "95", reason: "stop_loss", duration_us: 5400e6, quantity: "9.99", cost: "1000", profit: "-51.89905", profit_share: "-0.05189905" };
      b.result.coverage = { from: b.from_us, to: b.to_us, share: "0.99999", gaps: 2, longest_gap: { from: b.from_us, to: b.to_us } };
      b.result.positions = [{ ...position, reason: "strategy" }, position];
    }, async (page) => {
      await page.getByText(/history for 99\.99\s% of the period\. The longest of 2\sgaps/).waitFor();
      await page.getByText("the latest 2 of 12").waitFor();
      const latest = await page.getByRole("table", { name: "Trades" }).getByRole("row").nth(1).innerText();
      check(/^12\s.*100\s+95\s+1\sh 30\smin\s+stop loss\s+.51\.90 .5\.19\s%/s.test(latest), latest);
      await sound(page, "backtest with positions");
    }, { at: "#/backtests/b1", expected: [noChart] })],
  ["a basket is one row, which opens to its members and to why others are not in", () =>
    within(addBasket, async (page) => {
      const row = page.locator(".basket > summary");
      const text = await row.innerText();
      check(/trend.*2 of 2.*999\.20 of 1.000\.00.*\+13\.50.*\+1\.35\s%.*\d\d:\d\d/s.test(text), text);
      await page.getByText(/Baskets trade 3\smore symbols/).waitFor();
      check((await page.getByRole("link", { name: "ADAUSDT" }).count()) === 0, "a member is in the table of symbols");
      await row.click();
      const members = page.getByRole("table", { name: "Members of trend" });
      await members.locator(".badge.plain", { hasText: "waits for a place" }).waitFor();
      await members.getByRole("row", { name: /9 DOTUSDT.*leaving not among the top 2/ }).waitFor();
      await page.getByText("why they are not in").click();
      await page.getByLabel("Search the other symbols").fill("usdc/usdt");
      await page.getByText("price moved less than 2 %").waitFor();
      await page.setViewportSize(phone);
      await sound(page, "an open basket on a phone");
      await page.getByLabel("Search for a symbol").fill("ada");
      await page.getByRole("table", { name: "Symbols", exact: true }).getByRole("link", { name: "ADAUSDT" }).waitFor();
    })],
  ["a basket is started, stopped, and changed from the view of a member", () =>
    within(addBasket, async (page, w) => {
      const dialog = page.getByRole("dialog");
      const submit = async (name) => {
        await dialog.getByRole("button", { name, exact: true }).click();
        await dialog.waitFor({ state: "detached" });
        return w.changed.at(-1);
      };
      await page.getByRole("button", { name: "Start a basket" }).click();
      await dialog.getByText("There is a basket trend already").waitFor();
      await dialog.getByLabel(/^Name/).fill("wide");
      await dialog.getByLabel(/^Members/).fill("50");
      const [, path, body] = await submit("Start trading");
      check(path === "/baskets/wide/start" && body.top === 50 && body.trading.strategy === "trend" && body.trading.budget === "1000", `${path} ${JSON.stringify(body)}`);
      await page.locator(".basket > summary").click();
      await page.getByRole("button", { name: "Stop basket trend" }).click();
      check((await submit("Stop"))[1] === "/baskets/trend/stop", "the basket is not stopped");
      await page.getByRole("link", { name: "ADAUSDT" }).click();
      await page.getByRole("button", { name: "Basket settings" }).click();
      check((await dialog.getByLabel(/^Budget/).inputValue()) === "1000", "the budget is not that of the whole basket");
      await dialog.getByLabel(/^Without/).fill("WBTC, paxg");
      const change = JSON.stringify(await submit("Save"));
      check(change === '["POST","/baskets/trend/start",{"without":["WBTC","PAXG"],"trading":{}}]', change);
    })],
  ["backtests are compared", () =>
    within((w) => {
      const [first] = w.backtests;
      w.backtests.push({ ...first, id: "b2", settings: { ...first.settings, budget: "500" }, summary: { ...first.summary, profit_percent: "7.5", sharpe: "1.234" } });
    }, async (page) => {
      const boxes = page.getByRole("checkbox", { name: "Compare naive on XRPUSDT" });
      await boxes.first().check();
      const compare = page.getByRole("button", { name: "Compare" });
      check(await compare.isDisabled(), "a single backtest can be compared");
      await boxes.last().check();
      await compare.click();
      const table = page.getByRole("table", { name: "The chosen backtests side by side" });
      for (const text of ["budget 1000", "budget 500", "7.5", "1.23"]) await table.getByText(text).waitFor();
      await sound(page, "comparison");
      await page.setViewportSize(phone);
      await sound(page, "comparison on a phone");
    }, { at: "#/backtests", expected: [noChart] })],
  ["with real money, no button of the workbench pretends to trade on paper", () =>
    within((w) => {
      w.overview.account.money = "real";
    }, async (page, w) => {
      await page.getByRole("button", { name: "Start with real money" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByText("this can lose money").waitFor();
      await dialog.getByRole("button", { name: "Cancel" }).click();
      await page.getByRole("button", { name: "Start on paper" }).click();
      await dialog.getByText("hedgehog node --exchange paper").waitFor();
      check(w.changed.length === 0, JSON.stringify(w.changed));
    }, { at: "#/strategies/grid" })],
  ["the role read can read a script, and nothing runs for it", () =>
    within((w) => {
      w.session = { ...w.session, access: "session", role: "read", tokens: true };
    }, async (page, w) => {
      const editor = page.getByRole("textbox", { name: "Script" });
      await editor.press("x");
      check((await editor.innerText()) === "warmup = 9", await editor.innerText());
      await page.getByRole("link", { name: "naive on XRPUSDT" }).waitFor();
      for (const name of ["Keep backtest", "Store", "Start on paper"]) check(await page.getByRole("button", { name }).isDisabled(), `${name} is enabled`);
      check(w.changed.length === 0, JSON.stringify(w.changed));
    }, { at: "#/strategies/cross.star" })],
], { independent: true });
await browser.close();
