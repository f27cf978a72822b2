// The steps of a start with the user's own coins, with a fake node.

import { dca } from "../dca.mjs";
import { button, field, latest } from "../forms/node.mjs";
import { check, inspect, until } from "../lib.mjs";
import { within } from "./within.mjs";

const holding = (more) => ({ budget: "0", held: "0", watched: true, ...more });

const effect = {
  symbol: "XRPUSDT",
  book: "manual",
  before: holding(),
  after: holding({ held: "500", stop: "0.4105" }),
  text: "XRPUSDT/manual: stop none → 0.4105",
};

/** Gives the account 500 XRP beside those of its position, and an ETH that a position holds. */
function withCoins(w) {
  w.strategies = [dca, ...w.strategies];
  w.balances = [
    w.balances[0],
    { asset: "XRP", free: "500", locked: "100", books: "100" },
    { asset: "ETH", free: "1", locked: "0", books: "1" },
  ];
  w.dryRun = () => [200, { effects: { risky: false, books: [effect] } }];
}

async function useCoins(page) {
  const dialog = page.getByRole("dialog");
  await button(page, "Use my coins").click();
  await button(dialog, "Use these coins: XRP").click();
  await field(dialog, "Quantity").waitFor();
  return { dialog, start: dialog.getByRole("button", { name: /^Start with/ }) };
}

const equal = (got, want) => check(JSON.stringify(got) === JSON.stringify(want), `it sends ${JSON.stringify(got)}`);

export const steps = [
  [
    "only free coins are offered, and they get a trailing stop",
    () =>
      within(withCoins, async (page, w) => {
        await button(page, "Use my coins").click();
        await button(page, "Use these coins: XRP").waitFor();
        const offers = await page.getByRole("button", { name: /^Use these coins/ }).count();
        check(offers === 1, `${offers} balances are offered`);
        await inspect(page, "balances");
        await button(page, "Done").click();
        const { dialog, start } = await useCoins(page);
        check((await field(dialog, "Quantity").inputValue()) === "500", "the quantity is not filled in");
        await field(dialog, "Quantity").fill("501");
        await dialog.getByText("Enter at most 500.").waitFor();
        check(await start.isDisabled(), "more than the free coins can be sent");
        await field(dialog, "Quantity").fill("500");
        await field(dialog, "Price paid").fill("0,3");
        await field(dialog, "Trailing stop").fill("5");
        await dialog.getByText("The stop begins at 0.4105").waitFor();
        await dialog.getByText("+66.05").waitFor(); // 500 × (0.4321 − 0.3)
        await inspect(page, "own-hold");
        await start.click();
        await page.getByText("has your 500 XRP").waitFor();
        const { own, trading, symbols } = latest(w, "/symbols/start");
        equal([symbols, own], [["XRPUSDT"], { quantity: "500", price: "0.3" }]);
        equal([trading.strategy, trading.trailing_stop], ["manual", "5%"]);
      }),
  ],
  [
    "the node's refusal of coins is shown before the start",
    () =>
      within(
        withCoins,
        async (page, w) => {
          const error = "invalid settings: --own 500 XRP: the account has only 20: see 'hedgehog balance'";
          w.dryRun = () => [400, { error }];
          const { dialog, start } = await useCoins(page);
          await dialog.getByRole("status").getByText("Your 500 XRP: the account has only 20: see “Balances”").waitFor();
          await start.click();
          await dialog.getByRole("alert").getByText("the account has only 20").waitFor();
          check(!latest(w, "/symbols/start"), "it has started");
        },
        { expected: [/status of 400/] },
      ),
  ],
  [
    "a second click after a lost answer repeats the id of the handover",
    () =>
      within(
        withCoins,
        async (page, w) => {
          const { dialog, start } = await useCoins(page);
          w.changes = () => [504, { error: "no answer in time" }];
          await start.click();
          await dialog.getByText("No answer in time").waitFor();
          w.changes = () => [200, {}];
          await start.click();
          await dialog.waitFor({ state: "detached" });
          const [first, second] = w.changed.filter(([, path]) => path === "/symbols/start").map(([, , body]) => body);
          check(first.request_id?.length > 10, "it has no request id");
          equal(second, first);
        },
        { expected: [/status of 504/] },
      ),
  ],
  [
    "the coins follow the user to dca, a grid and a portfolio",
    () =>
      within(withCoins, async (page, w) => {
        const { dialog, start } = await useCoins(page);
        await field(dialog, "Quantity").fill("400");
        await field(dialog, "Price paid").fill("0.5");
        for (const use of ["dca", "grid", "Portfolio"]) {
          await button(dialog, use).click();
          await dialog.locator(`[aria-pressed=true]:text-is("${use}")`).waitFor();
          await dialog.getByText("It includes the cost of your coins, about 200 USDT").waitFor();
          await field(dialog, "Budget").fill("600");
          await dialog.getByText("The stop begins at").waitFor();
          await inspect(page, `own-${use.toLowerCase()}`);
        }
        await start.click();
        await dialog.waitFor({ state: "detached" });
        const { own, weights, request_id } = latest(w, "/baskets/portfolio/start");
        equal([own, weights], [{ XRP: { quantity: "400", price: "0.5" } }, { XRP: "1" }]);
        check(request_id, "it has no request id");
      }),
  ],
  [
    "a paper account tries coins that it does not have",
    () =>
      within(withCoins, async (page, w) => {
        const dialog = page.getByRole("dialog");
        await button(page, "Use my coins").click();
        await button(dialog, "Use play coins").click();
        await field(dialog, "Quantity").fill("2");
        await dialog.getByRole("button", { name: /^Start with/ }).click();
        await dialog.waitFor({ state: "detached" });
        const { own, symbols } = latest(w, "/symbols/start");
        equal([symbols, own], [["BTCUSDT"], { quantity: "2" }]);
      }),
  ],
  [
    "a position of own coins is marked, and has a page without a purchase",
    () =>
      within(
        (w) =>
          Object.assign(w.positions[1], { orders: [], own: { quantity: "100", price: "0.435", market_price: "0.43" } }),
        async (page) => {
          const dialog = page.getByRole("dialog");
          await page
            .getByRole("row", { name: /#2 own coins/ })
            .getByRole("button", { name: "#2" })
            .click();
          await dialog.getByText(/It began with 100 XRP of your own .* 0\.4300/).waitFor();
          await dialog.getByText("No fills since the handover.").waitFor();
          await until("the chart", () => dialog.locator(".chart canvas").first().isVisible());
          check((await dialog.getByText("No entry decision").count()) === 0, "it misses a purchase");
          await inspect(page, "own-position");
        },
      ),
  ],
];
