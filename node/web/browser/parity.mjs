// Takes a single strategy and a basket through the same views and actions, with a real node:
//
//   node browser/parity.mjs '{"nodes": {"n1": "http://…"}}'
//
// The node trades nothing yet, and its simulated exchange lists XRPUSDT, SOLUSDT, LTCUSDT and ETHUSDT. At the end, the portfolio
// core holds SOL and LTC.

import { agree, check, desktop, launch, open, phone, run, sound, until } from "./lib.mjs";

const url = `${JSON.parse(process.argv[2]).nodes.n1}/`;
const browser = await launch();
// On a busy machine the node can lack capacity for a moment.
const { page, problems } = await open(browser, { url, expected: [/status of 503.*\/(previews|check)$/] });

const dialog = page.getByRole("dialog");
const button = (name, within = page) => within.getByRole("button", { name, exact: true });
const field = (name, within = page) => within.getByRole("textbox", { name, exact: true });

async function call(path, body) {
  const request = { method: body ? "POST" : "GET", headers: { "Content-Type": "application/json" } };
  const response = await fetch(`${url}api/v1${path}`, { ...request, body: JSON.stringify(body) });
  check(response.ok, `${path}: ${await response.clone().text()}`);
  return response.json();
}

const held = async (book) => (await call("/positions")).filter((p) => p.book === book && Number(p.held) > 0).length;

async function inspect(what) {
  for (const size of [phone, desktop]) {
    await page.setViewportSize(size);
    await until("the page to fit", () => sound(page, what).then(() => true));
  }
}

/** The figures of the whole budget in the latest backtest. */
let figures;
page.on("response", async (r) => {
  const chart = r.url().endsWith("/previews") && r.ok() && (await r.json().catch(() => null));
  if (chart) figures = chart.basket ?? chart.result;
});

/** Waits until an element shows a number, apart from rounding. */
const shows = (element, value) =>
  until(`${element} to show ${value}`, async () => {
    const [text, places = ""] = /−?\d+(?:\.(\d+))?/.exec((await element.textContent()).replaceAll(",", ""));
    return Math.abs(text.replace("−", "-") - value()) <= 0.51 * 10 ** -places.length;
  });

const source = `timeframe, warmup = "1h", 1
exits(stop_loss = 0.4, max_age = "3d")
entry = close > 0
exit = False
`;

function stepsOf({ name, typed, symbols, slots, menu }) {
  const offers = (items) =>
    until(`the menu to offer ${items}`, async () => {
      await button(menu).click();
      await page.getByRole("menuitem").first().waitFor();
      const texts = await page.getByRole("menuitem").allTextContents();
      await page.keyboard.press("Escape");
      const got = texts.flatMap(
        (t) => /^(Start|Settings|Backtest|Finish|Stop now|Stop and sell|Sell|Remove)/.exec(t)?.[0] ?? [],
      );
      check(got.join(", ") === items, got.join(", "));
      return true;
    });
  const choose = async (item) => {
    await button(menu).click();
    await page.getByRole("menuitem", { name: new RegExp(`^${item}`) }).click();
  };
  const accept = async (action) => {
    await agree(page, action);
    const dismiss = button("Dismiss the warnings");
    await dismiss.evaluateAll((all) => all[0]?.click()); // effects also fade by themselves
  };
  const steps = {
    "assets are accepted, and one click downloads all history": async () => {
      await page.goto(`${url}#/strategies/${name}@1`);
      await page.getByRole("button", { name: "Period:" }).click();
      await button("Last month").click();
      await page.getByRole("button", { name: "Basket:" }).click();
      await field("Symbol list").fill(typed);
      await field("Max positions").fill(String(slots));
      await button("Use these symbols").click();
      await page.getByText(`This node has no candles of ${symbols.join(", ")} yet`).waitFor();
      await inspect(`${name}: missing history`);
      await button("Download 1h candles").click();
    },
    "the headline and a saved result are those of the whole budget": async () => {
      await shows(page.locator(".figures .lead small"), () => figures.profit);
      await inspect(`${name}: the result`);
      for (const other of symbols.slice(1, 2)) {
        await button(`Show ${other}`).click();
        await page.getByText(`Candles and positions: ${other}`).waitFor();
      }
      for (const list of ["Months", "Exits"]) {
        await page.getByRole("tab", { name: list }).click();
        await until(`${list} to count all positions`, async () => {
          const caption = list === "Months" ? "Profit by month" : /^Closed positions/;
          const counts = page.getByRole("table", { name: caption }).locator("tbody tr > :nth-child(2)");
          return (await counts.allTextContents()).reduce((sum, n) => sum + Number(n), 0) === figures.cycles;
        });
      }
      await button("Save result").click();
      await accept("Save result");
      await shows(page.getByRole("row", { name }).locator("small.share").first(), () => figures.profit);
    },
    "the start shows the script's stop and a backtest": async () => {
      await button("Start…").click();
      await until("the stop", async () => (await field("Stop-loss", dialog).getAttribute("placeholder")) === "40");
      await shows(dialog.locator(".backtest dd").first(), () => 100 * figures.profit_share);
      await dialog.getByText(new RegExp(`One stop-loss costs about ${40 / slots}\\d`)).waitFor();
      await inspect(`${name}: the start`);
      await accept("Start with play money");
      await until("the purchases", async () => (await held(name)) === slots);
    },
    "it takes a new version from the workbench, and the former one in its settings": async () => {
      const running = async () => (await call(`/symbols/${symbols[0]}`)).books.map((b) => b.strategy).join();
      await field("Script").press("Control+End");
      await page.keyboard.insertText("# a comment\n");
      await button("Start…").click();
      await dialog.getByText(`strategy ${name}@1 → ${name}@2`).waitFor();
      await accept(/^Save/);
      check((await running()) === `${name}@2`, await running());
      await page.goto(`${url}#/`);
      await choose("Settings");
      await button(`Strategy: ${name} version 2`).click();
      await page.getByRole("menuitem", { name: `${name}@1` }).click();
      await accept(/^Save/);
      check((await running()) === `${name}@1`, await running());
      check((await held(name)) === slots, "a new version has sold");
    },
    "its menu leads back to the backtest": async () => {
      await page.evaluate(() => localStorage.clear());
      await page.goto(`${url}#/`);
      await offers("Settings, Backtest, Finish, Stop now, Stop and sell");
      await choose("Backtest");
      await button(`Basket: ${slots > 1 ? `${slots} of ${symbols.length}` : "1 symbol"}`).waitFor();
      await page.goto(`${url}#/`);
    },
    "it finishes, stops, and is sold": async () => {
      await choose("Finish");
      await accept("Finish");
      await offers("Start, Settings, Backtest, Stop now, Stop and sell");
      await choose("Stop now");
      await accept("Stop");
      await page.getByRole("row", { name: new RegExp(`${name}.*Stopped`) }).waitFor();
      check((await held(name)) === slots, "a stop has sold");
      await choose("Sell");
      await accept("Sell");
      await until("the sales", async () => (await held(name)) === 0);
    },
    "it is removed, and one row keeps its profit": async () => {
      await offers("Start, Settings, Backtest, Remove");
      await choose("Remove");
      await accept("Remove");
      const profits = (await call("/profit")).filter((p) => p.book === name && p.cycles > 0);
      check(profits.length === slots && profits.every((p) => p.budget === "0"), JSON.stringify(profits));
      check((await call("/baskets")).length === 0, "a basket is left");
      await page.reload();
      await page.getByRole("table", { name: "Strategies" }).getByRole("row", { name }).waitFor();
      check((await page.getByText(/% of .* budget/).count()) === 0, "a budget still counts");
      await inspect(`${name}: the overview`);
    },
  };
  return Object.entries(steps).map(([what, step]) => [`${name}: ${what}`, step]);
}

const subjects = [
  { name: "single", typed: "xrp", symbols: ["XRPUSDT"], slots: 1, menu: "Actions for single on XRPUSDT" },
  {
    name: "several",
    typed: "sol, LTC/USDT; eth",
    symbols: ["SOLUSDT", "LTCUSDT", "ETHUSDT"],
    slots: 2,
    menu: "Actions for basket several",
  },
];
for (const { name } of subjects) await call("/strategies", { name, source });

await run([
  ...subjects.flatMap(stepsOf),
  [
    "a portfolio holds coins",
    async () => {
      await call("/baskets/core/start", { weights: { SOL: "0.4", LTC: "0.4" }, trading: { budget: "400" } });
      await until("the purchases", async () => (await held("core")) === 2);
    },
  ],
  ["the browser reported no problems", async () => check(problems.length === 0, problems.join("\n"))],
]);
await browser.close();
