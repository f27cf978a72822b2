// Tests with a real node that dca and dca-short show their risk in a perpetual, in the form and in the position:
//
//   [PICTURES=DIRECTORY] node browser/dealstart.mjs '{"nodes": {"n1": "http://…"}}'
//
// The node trades nothing yet, and its account has perpetuals.

import { agree, check, inspect, launch, open, phone, run, until } from "./lib.mjs";

const url = `${JSON.parse(process.argv[2]).nodes.n1}/`;
const browser = await launch();
// The node refuses a leverage, and can lack capacity on a busy machine.
const expected = [/status of (400|503).*\/previews(\/stop)?$/, /status of 400.*\/symbols\/start$/];
const { page, problems } = await open(browser, { url, expected });

const dialog = page.getByRole("dialog");
const field = (name) => dialog.getByRole("textbox", { name, exact: true });
const leverage = dialog.getByRole("combobox", { name: "Leverage" });

async function choose(strategy) {
  await dialog.getByRole("button", { name: /^Strategy: / }).click();
  await page.getByRole("menuitem", { name: new RegExp(`^${strategy}(?!-)`) }).click();
}

/** Waits until the table has prices at these multiples of the first one. */
const table = (multiples) =>
  until(`the prices ${multiples}`, async () => {
    const texts = await dialog.locator(".purchases[aria-busy=false] tbody td:nth-of-type(1)").allTextContents();
    const prices = texts.map((text) => Number(text.replace(/[^\d.]/g, "")));
    check(prices.length === multiples.length, `the table has ${texts}`);
    for (const [i, price] of prices.entries())
      check(
        Math.abs(price / prices[0] / multiples[i] - 1) < (i === prices.length - 1 ? 0.025 : 0.002),
        `it has ${texts}`,
      );
    return true;
  });

/** Returns the orders, the margin stop and the liquidation price before the maintenance margin, as multiples of the first price. */
function deal(sign, distances, times) {
  const prices = [0, ...distances].map((away) => 1 - sign * away);
  const values = prices.map((_, i) => 1.5 ** Math.max(i - 1, 0));
  const average = values.reduce((a, b) => a + b) / values.reduce((sum, value, i) => sum + value / prices[i], 0);
  return [...prices, average * (1 - sign / 2 / times), average * (1 - sign / times)];
}

const defaults = [0.01, 0.025, 0.0475, 0.08125, 0.131875];

await run([
  [
    "the form does not propose dca, and shows what its stop costs",
    async () => {
      await page.goto(`${url}#/symbols/BTCUSDT.P`);
      await page.getByRole("button", { name: "Start a strategy" }).first().click();
      await dialog.getByRole("button", { name: "Strategy: reversion" }).waitFor();
      await choose("dca");
      await field("Budget").fill("1000");
      await leverage.selectOption("3");
      await table(deal(1, defaults, 3));
      await dialog.getByText(/One stop costs about (49\d|50\d) USDT/).waitFor();
      // The first entry is worth 211, less at most a step, and earns 1 % of that.
      await until("the cost of a stop", async () => {
        const text = await dialog.locator(".risk").textContent();
        const [, wins, win] =
          /as much as (\d+)\swins of ([\d.]+) USDT.*Safety orders need a running node/.exec(text) ?? [];
        check(Math.abs(win / 2.11 - 1) < 0.05 && Math.abs((wins * win) / 500 - 1) < 0.02, `the form says: ${text}`);
        return true;
      });
      await inspect(page, "deal-long");
    },
  ],
  [
    "a leverage that misses a safety order is marked, and the advised one is accepted",
    async () => {
      await choose("dca-short");
      await leverage.selectOption("8");
      await dialog.locator("select[aria-invalid=true]").waitFor();
      const [, most] = /leverage of at most (\d+)/.exec(await dialog.textContent());
      await inspect(page, "deal-refused");
      await leverage.selectOption(most);
      await table(deal(-1, defaults, Number(most)));
      check((await dialog.locator("[aria-invalid=true]").count()) === 0, "the advised leverage is refused");
    },
  ],
  [
    "a stop-loss stands among the safety orders of a short",
    async () => {
      await field("Stop-loss").fill("4");
      const orders = async () => (await dialog.locator(".purchases tbody th").allTextContents()).join();
      await until(
        "the stop after the third order",
        async () => (await orders()) === "First,1,2,3,Stop,4,5,Liquidation",
      );
      await dialog.getByText("Shorting resumes").waitFor();
      await page.setViewportSize(phone);
      await dialog.locator(".purchases").scrollIntoViewIfNeeded();
      await inspect(page, "deal-short");
    },
  ],
  [
    "the position shows the safety orders that the node watches",
    async () => {
      // The orders are so far away that the position outlasts the test.
      await leverage.selectOption("2");
      for (const [name, text] of [
        ["Stop-loss", ""],
        ["Take-profit", "20"],
        ["Safety orders", "2"],
        ["Deviation", "10"],
      ])
        await field(name).fill(text);
      await table(deal(-1, [0.1, 0.25], 2));
      await agree(page, "Start with play money");
      await until("the position's orders", async () => {
        await page.keyboard.press("Escape");
        await page.getByRole("table", { name: "Open positions" }).getByRole("button", { name: /^#/ }).click();
        await dialog.getByRole("img", { name: /add at .*add at .*cover at/ }).waitFor({ timeout: 5000 });
        return true;
      });
      await dialog.getByText("0 of 2 filled; the others need a running node").waitFor();
      await table(deal(-1, [0.1, 0.25], 2));
      await inspect(page, "deal-position");
    },
  ],
  [
    "the deal gets funds at once, and an order that waits is withdrawn",
    async () => {
      const press = (name) => dialog.getByRole("button", { name, exact: true }).click();
      const submit = async (name) => {
        await press(name);
        await dialog.waitFor({ state: "detached" });
      };
      const reopen = (text) =>
        until(`the position to say ${text}`, async () => {
          await page.keyboard.press("Escape");
          await page.getByRole("table", { name: "Open positions" }).getByRole("button", { name: /^#/ }).click();
          await dialog.getByText(text).waitFor({ timeout: 2000 });
          return true;
        });
      await press("Add funds…");
      await field("Margin").fill("100");
      const offer = await dialog.getByText(/^It adds a margin of .* at once/).textContent();
      await submit("Add funds");
      await reopen(/take-profit 20%, 0 of 2\ssafety orders filled, [\d.]+ USDT added\.$/);
      await press("Add funds…");
      await field("Margin").fill("150");
      const price = Number(/at once, at (.*) or higher/.exec(offer)[1].replace(/\s/g, ""));
      await field("Price").fill(String(1.15 * price));
      await dialog.getByText("include 1 order that would fill first").waitFor();
      await inspect(page, "deal-funds");
      await submit("Add funds");
      await reopen("150.00 USDT still to add");
      await press("Withdraw added orders…");
      await submit("Withdraw");
      await reopen(/USDT added\.$/);
    },
  ],
  ["the browser reported no problems", async () => check(problems.length === 0, problems.join("\n"))],
]);
await browser.close();
