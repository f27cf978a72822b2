// The steps of the form, the page and the backtest of a grid on a perpetual, with a fake node.

import { benchOf, button, dialogOf, expected, field, latest, withStrategies } from "../forms/node.mjs";
import { perpetualGrids } from "../grid.mjs";
import { check, inspect, sound, until } from "../lib.mjs";
import { within } from "./within.mjs";

const symbol = "SOLUSDT.P";
const lines = Array.from({ length: 11 }, (_, i) => (0.4 + i / 200).toFixed(3));

/** Returns the answer to a preview of the stop. A leverage above 3 is refused. */
function previewOf({ strategy, leverage, stop_price }) {
  if (leverage > 3) return [400, { error: `leverage ${leverage}: want a leverage of at most 3` }];
  const short = strategy === "grid-short";
  const grid = { lines, least_profit: "0.0102", most_profit: "0.0115", fee: "0.0005", protected_lots: 10 };
  const grid_risk = {
    ...{ symbol, base: "SOL", quote: "USDT", short, leverage, price: "0.4321", lines, lot: "600", stop: stop_price },
    first: { lots: 3, quantity: "1800", margin: "259.26" },
    full: { lots: 10, quantity: "6000", margin: "840" },
    ...{ loss: "265.4", liquidation: short ? "0.5712" : "0.2857", least_profit: "2.73", most_profit: "2.76" },
  };
  return [200, { invested: "840", loss: "265.4", grid, grid_risk }];
}

function withGrids(w) {
  withStrategies(w);
  w.strategies.push(...perpetualGrids);
  const others = w.changes;
  w.changes = (method, path, body) =>
    path === "/previews/stop" && body.symbol === symbol ? previewOf(body.trading) : others(method, path);
}

/** Gives the node a short grid that runs. */
function withRunningGrid(w) {
  withGrids(w);
  const usual = { stop_loss: "0", trailing_stop: "0", take_profit: "0", max_age: "0s", pause: "10m" };
  const own = { budget: "1000", leverage: 3, stop_price: "0.47", params: { lower: "0.4", upper: "0.45" } };
  const books = [{ book: "grid-short", strategy: "grid-short", status: "on", ...usual, ...own }];
  for (const all of [w.settings, w.status.symbols]) all.find((s) => s.symbol === symbol).books = books;
  const grid = { profit: "30.5", unrealized: "-41.25" };
  const totals = { realized: "-4", unrealized: "-7.75", funding: "-1", held: "0", budget: "1000" };
  w.profits = [{ ...w.profits[1], symbol, book: "grid-short", ...totals, grid }];
}

export const steps = [
  [
    "a grid on a perpetual has a direction, a leverage and a stop beyond its range, and shows its risk",
    () =>
      within(
        withGrids,
        async (page, w) => {
          const dialog = dialogOf(page);
          const select = (name, option) => dialog.root.getByRole("combobox", { name }).selectOption(option);
          const hasStop = (price) =>
            until(`a stop at ${price}`, async () => (await field(page, "Stop price").inputValue()) === price);
          await button(page, "Start a strategy").first().click();
          await dialog.strategy("grid");
          await select("Start", "signal");
          await dialog.symbol(symbol);
          await field(page, "Lower price").fill("0.4");
          await field(page, "Upper price").fill("0.45");
          await hasStop("0.38");
          await select("Direction", "Short");
          await hasStop("0.4725");
          const labels = await dialog.root.locator(".field:visible > :first-child").allTextContents();
          const want = "Direction,Leverage,Lower price,Upper price,Levels,Stop price,Take-profit price,Budget,Spacing";
          check(labels.join() === `Strategy,Symbol,${want}`, `it shows ${labels}`);
          await field(page, "Levels").fill("10");
          await field(page, "Budget").fill("1000");
          await select("Leverage", "5");
          await dialog.root.getByText(/choose a leverage of at most 3/i).waitFor();
          await select("Leverage", "3");
          await field(page, "Stop price").fill("");
          await dialog.root.getByText("Enter a price above the range.").waitFor();
          check(await dialog.start.isDisabled(), "it can start without a stop price");
          await field(page, "Stop price").fill("0.47");
          const figures = /First short sale.*800 SOL, margin 259\.26.*2\.73 to 2\.76 USDT.*265\.40 USDT.*0\.5712/;
          await page.getByRole("region", { name: "The grid" }).getByText(figures).waitFor();
          await dialog.root.getByText("The stop price costs about 265 USDT").waitFor();
          await until("a backtest with a stop", () => latest(w, "/previews").settings.stop_price > 0.45);
          await (process.env.PICTURES ? inspect : sound)(page, "perpetual-grid-form");
          await dialog.start.click();
          await dialog.root.waitFor({ state: "detached" });
          const { book, trading: t } = latest(w, "/symbols/start");
          const sent = [book, t.strategy, t.leverage, t.stop_price, JSON.stringify(t.params)].join();
          check(sent === 'grid-short,grid-short,3,0.47,{"lower":"0.4","upper":"0.45","levels":"10"}', sent);
        },
        { at: "#/symbols/XRPUSDT", expected },
      ),
  ],
  [
    "the page of a grid on a perpetual has figures that add up, and its settings say what a change closes",
    () =>
      within(
        withRunningGrid,
        async (page, w) => {
          const figures = /Grid profit\s*\+30\.50.*Unrealized\s*−41\.25.*Funding\s*−1\.00/;
          await page.getByRole("article", { name: "grid-short" }).getByText(figures).waitFor();
          await page.getByRole("link", { name: "Results of grid-short" }).click();
          const summary = page.getByRole("region", { name: "Profit and range" });
          await summary.getByText(figures).waitFor();
          await summary.getByText(/Total\s*−11\.75.*0\.4000 to 0\.4500.*0\.4700/).waitFor();
          await until("the levels", async () => (await page.locator("line.level").count()) === 11);
          await (process.env.PICTURES ? inspect : sound)(page, "perpetual-grid-page");
          const effect = { symbol, book: "grid-short", before: {}, after: {}, sells: "900", text: "closes 900" };
          w.dryRun = () => [200, { effects: { risky: false, books: [effect] } }];
          await button(page, "Settings").click();
          await field(page, "Budget").fill("500");
          await page.getByText(/Closed at once\s*900 SOL/).waitFor();
          await button(page, "Save 1 change").click();
          await page.getByRole("dialog").waitFor({ state: "detached" });
          const sent = JSON.stringify(latest(w, `/symbols/${symbol}`).trading);
          check(sent === '{"budget":"500"}', sent);
        },
        { at: `#/symbols/${symbol}`, expected },
      ),
  ],
  [
    "the workbench tests a grid on a perpetual with a stop price, and varies no exit that it refuses",
    () =>
      within(
        withGrids,
        async (page, w) => {
          await benchOf(page).symbol(symbol);
          await field(page, "lower").fill("0.4");
          await field(page, "upper").fill("0.45");
          await until("a backtest with a stop", () => latest(w, "/previews").settings.stop_price === "0.4725");
          await button(page, "Change the budget, the exits and the slippage").click();
          await field(page, "Stop price").fill("0.46");
          check((await page.getByLabel(/^(Stop-loss|Max age|Reinvest)/).count()) === 0, "it offers a refused setting");
          await until("the typed stop", () => latest(w, "/previews").settings.stop_price === "0.46");
          await page.keyboard.press("Escape");
          await button(page, "Find better settings").click();
          const rows = page.getByRole("form", { name: "Optimization settings" }).getByRole("checkbox");
          await until("a row for each parameter", async () => (await rows.count()) === 4);
        },
        { at: "#/strategies/grid-short", expected },
      ),
  ],
];
