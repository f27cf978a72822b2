// Tests with a real node that a grid starts from its form, and does what the form has said:
//
//   [PICTURES=DIRECTORY] node browser/gridstart.mjs '{"nodes": {"n1": "http://…"}}'
//
// The node trades nothing yet, and has no history.

import { grid } from "./grid.mjs";
import { agree, check, inspect, launch, open, run, until } from "./lib.mjs";

const url = `${JSON.parse(process.argv[2]).nodes.n1}/`;
const browser = await launch();
// On a busy machine the node can lack capacity for a moment. It refuses a range that is half typed.
const { page, problems } = await open(browser, {
  url,
  expected: [/status of 503.*\/previews$/, /status of 400.*\/(previews|dry-run)/],
});

const dialog = page.getByRole("dialog");
const field = (name) => dialog.getByRole("textbox", { name, exact: true });
const numberIn = (text) => Number(text.replace(/\s/g, ""));
const value = async (name) => numberIn(await field(name).inputValue());
const get = async (path) => (await fetch(`${url}api/v1${path}`)).json();
const near = (got, want, part, what) => check(Math.abs(got - want) <= part * want, `${what} is ${got}, want ${want}`);

/** Returns the amount in the dialog that a pattern captures. */
const amount = async (pattern) => numberIn(pattern.exec(await dialog.getByText(pattern).textContent())[1]);

let candles;
let range;

await run([
  [
    "the form begins with a suggested range, its levels and a stop price",
    async () => {
      await page.goto(url);
      await page.getByRole("button", { name: "Start a strategy" }).click();
      await dialog.getByRole("button", { name: /^Strategy: / }).click();
      await page.getByRole("menuitem", { name: /^grid/ }).click();
      await dialog.getByText("the low and the high of the last 30").waitFor();
      const labels = await dialog.locator(".field:visible > :first-child").allTextContents();
      check(
        labels.join() === "Strategy,Symbol,Lower price,Upper price,Levels,Stop price,Budget,Start",
        `it shows ${labels}`,
      );
      check(await dialog.getByRole("checkbox", { name: "Buy now for the levels above" }).isChecked(), "not ticked");
      const real = (await get("/strategies")).find((s) => s.name === "grid").params.map((p) => ({ ...p, help: "" }));
      check(JSON.stringify(real) === JSON.stringify(grid.params), `the fake grid differs from ${JSON.stringify(real)}`);
      candles = await get("/exchange/candles?symbol=BTCUSDT&minutes=240&limit=360");
      const low = Math.min(...candles.slice(-180).map((c) => c.low));
      near(await value("Lower price"), low, 0.01, "the lower price");
      near(await value("Stop price"), 0.95 * low, 0.01, "the stop price");
    },
  ],
  [
    "the backtest has the range of the 30 days before it",
    async () => {
      await field("Budget").fill("1000");
      await dialog.getByText("last 30 days").last().waitFor();
      const tested = await amount(/Tested with ([\d\s.]+) to/);
      near(tested, Math.min(...candles.slice(0, 180).map((c) => c.low)), 0.002, "the tested lower price");
      await dialog.locator(".backtest[aria-busy=false]").waitFor();
      check((await dialog.getByText("set lower and upper").count()) === 0, "it advises a range that fits the past");
      await dialog.locator(".levels[aria-busy=false] dl").waitFor();
      await inspect(page, "grid-suggested");
    },
  ],
  [
    "a typed range has the first purchase and the losses of a separate computation",
    async () => {
      // Eight of twelve levels are above the price, which is in the middle between two.
      const price = Number((await get("/exchange/candles?symbol=BTCUSDT&minutes=1&limit=1"))[0].close);
      range = [0.65, 1.85, 0.5].map((part) => Math.round(part * price));
      const [lower, upper, stop] = range;
      for (const [name, text] of Object.entries({ "Lower price": lower, "Upper price": upper, Levels: 12 }))
        await field(name).fill(String(text));
      near(await value("Stop price"), 0.95 * lower, 0.001, "the stop price");
      await field("Stop price").fill(String(stop));
      await dialog.getByText("At most 5 of the 12 lots have their stop at the exchange").waitFor();
      const lossOf = (buy) => (1000 / 12) * (1 - (0.998 * stop) / buy);
      const resting = [0, 1, 2, 3].reduce((sum, i) => sum + lossOf(lower + (i * (upper - lower)) / 12), 0);
      await until("the node's figures", async () => {
        const cost = await amount(/BTC for ([\d\s]+) USDT/);
        const paid = cost / (await amount(/([\d.]+) BTC for/)); // the price has moved meanwhile
        near(paid, price, 0.05, "the price of the first purchase");
        near(cost, 8000 / 12, 0.03, "the first purchase");
        near(await amount(/loses ([\d\s.]+) USDT more/), 8 * lossOf(paid), 0.03, "the extra loss");
        near(await amount(/The stop price costs about (\d+)/), 8 * lossOf(paid) + resting, 0.03, "the loss");
        return true;
      });
      await dialog.locator(".backtest[aria-busy=false]").waitFor();
      await inspect(page, "grid-typed");
    },
  ],
  [
    "the grid starts, and its page has its profit, its range and its protected lots",
    async () => {
      await agree(page, "Start with play money");
      const [{ params, stop_price }] = (await get("/symbols/BTCUSDT")).books;
      const got = [params.lower, params.upper, stop_price, params.levels, params.buy_above].join();
      check(got === `${range},12,1`, `the settings are ${got}`);
      await page.goto(`${url}#/symbols/BTCUSDT`);
      await page.getByText(/5 of 8.lots have their stop at the exchange/).waitFor();
      await page.getByRole("article", { name: "grid" }).scrollIntoViewIfNeeded();
      await inspect(page, "grid-symbol");
      await page.getByRole("link", { name: "Results of grid" }).click();
      const summary = page.getByRole("region", { name: "Profit and range" });
      await summary.getByText("The others are sold only while a node runs").waitFor();
      const [profit, unrealized, total, shown] = await summary.locator("dd").allTextContents();
      const [a, b, sum] = [profit, unrealized, total].map((text) => Number.parseFloat(text.replace("−", "-")));
      check(Math.abs(a + b - sum) < 0.011 && b !== 0, `${profit} and ${unrealized} make ${total}`);
      check(numberIn(shown.split("to")[0]) === range[0], `the range is ${shown}`);
      await inspect(page, "grid-page");
    },
  ],
  ["the browser reported no problems", async () => check(problems.length === 0, problems.join("\n"))],
]);
await browser.close();
