// The steps of deals that start on a signal, with a fake node.

import { dca } from "../dca.mjs";
import { addBasket } from "../fake.mjs";
import { button, field, latest } from "../forms/node.mjs";
import { check, inspect, until } from "../lib.mjs";
import { within } from "./within.mjs";

/** Adds a basket that waits for signals, with a deal in SOL. */
function addDeals(w, name, more) {
  addBasket(w);
  const b = w.baskets.pop();
  const members = [
    { ...b.members[0], signal: "deal" },
    { ...b.members[1], state: "ready", signal: "wait" },
  ];
  const book = { ...b.book, book: name, strategy: "dca", signal: "wait" };
  w.baskets.push({ ...b, name, book, members, symbols: ["SOLUSDT", "ADAUSDT"], open: 1, on_signal: true, ...more });
}

/** Lets the node start such baskets, make secrets and take signals. */
function withSignals(w) {
  const signal = { source: "secret", received_us: Date.now() * 1000, weights: { SOLUSDT: "1" } };
  w.strategies = [dca, ...w.strategies];
  w.secret = { secret: "hh_new", port: 8443, tls: false };
  w.signals = [
    { ...signal, number: 2, action: "exit_long", min_profit: "0.01", fate: "unchanged", reason: "it earns only 0.2%" },
    { ...signal, number: 1, action: "enter_long", fate: "done", traded: { SOLUSDT: "4.25" } },
  ];
  w.changes = (_, path) => {
    const [, , name, action] = path.split("/");
    if (action === "start") addDeals(w, name);
    return [200, { secret: w.secret, signals: { fate: "accepted" } }[action] ?? {}];
  };
}

function withDeals(w) {
  withSignals(w);
  addDeals(w, "deals", { has_secret: true });
}

const sent = (w) => w.changed.filter(([, path]) => path === "/baskets/deals/signals").map(([, , body]) => body);

async function openDeals(page) {
  await page.getByRole("button", { name: "1 of 2 deals" }).click();
  return page.getByRole("dialog");
}

export const steps = [
  [
    "one pair starts on a signal, and the dialog has all that its alert needs",
    () =>
      within(withSignals, async (page, w) => {
        const dialog = page.getByRole("dialog");
        await button(page, "Start a strategy").click();
        await field(dialog, "Budget").fill("500");
        await dialog.getByRole("combobox", { name: "Start" }).selectOption("On a signal");
        await dialog.getByText("The result depends on your signals").waitFor();
        await inspect(page, "signal-form");
        await dialog.getByRole("button", { name: /^Start with/ }).click();
        await dialog.getByRole("heading", { name: "Signal basket dca-btc" }).waitFor();
        const { trading, ...rule } = latest(w, "/baskets/dca-btc/start");
        const request = JSON.stringify([rule, trading.strategy, trading.budget]);
        check(request === '[{"symbols":["BTCUSDT"],"quote":"USDT","hold":1,"on_signal":true},"dca","500"]', request);

        check((await field(dialog, "Secret").inputValue()) === "hh_new", "the secret is missing");
        await dialog.getByText("TradingView, which needs https on port 443").waitFor();
        await field(dialog, "Public host name").fill("bot.example.com");
        const address = await field(dialog, "Webhook URL").inputValue();
        check(address === "https://bot.example.com/signals/dca-btc/hh_new", address);
        const message = async () => JSON.parse(await field(dialog, "Alert message").inputValue());
        check((await message()).action === "enter_long", "the first message starts no deal");
        await dialog.getByText("SOL: exit long, with a profit of at least 1%").waitFor();
        await inspect(page, "signal-dialog");
        await button(dialog, "Close a deal").click();
        await field(dialog, "Minimum profit").fill("1.5");
        const exit = await message();
        check(exit.action === "exit_long" && exit.min_profit === "1.5%", JSON.stringify(exit));
        await inspect(page, "signal-exit");
        check(!/portfolio|weight/i.test(await dialog.textContent()), "it has the words of a portfolio");
        check(w.changed.filter(([, path]) => path.endsWith("/secret")).length === 1, "the secret was replaced");
      }),
  ],
  [
    "a basket starts on a signal, and the dialog says that the node has no webhook port",
    () =>
      within(withSignals, async (page, w) => {
        const dialog = page.getByRole("dialog");
        w.secret = { secret: "hh_new" };
        await button(page, "Start a basket").click();
        await field(dialog, "Symbol list").fill("SOL, ADA");
        await dialog.getByRole("combobox", { name: "Start" }).selectOption("On a signal");
        await field(dialog, "Max deals").fill("2");
        await inspect(page, "signal-basket-form");
        await dialog.getByRole("button", { name: /^Start with/ }).click();
        await dialog.getByText("This node has no webhook port").waitFor();
        const { on_signal, hold } = latest(w, "/baskets/trend/start");
        check(on_signal === true && hold === 2, `on_signal ${on_signal}, hold ${hold}`);
      }),
  ],
  [
    "a click starts a waiting pair, and repeats its id only after a lost answer",
    () =>
      within(
        withDeals,
        async (page, w) => {
          await button(page, "Signal basket deals").click();
          await page.getByText("Waits for a signal").waitFor();
          await inspect(page, "signal-overview");
          const dialog = await openDeals(page);
          const start = button(dialog, "Start a deal in ADAUSDT");
          await start.waitFor();
          check((await button(dialog, "Start a deal in SOLUSDT").count()) === 0, "a pair with a deal can start one");
          for (const [answer, text] of [
            [[504, { error: "no answer in time" }], "No answer in time"],
            [[200, { fate: "unchanged", reason: "the basket is full" }], "No deal starts: the basket is full"],
            [[200, { fate: "accepted" }], "deals starts a deal in ADAUSDT"],
          ]) {
            w.changes = () => answer;
            await start.click();
            await page.getByText(text).waitFor();
          }
          const [lost, repeated, next] = sent(w);
          check(lost.symbol === "ADAUSDT" && lost.position === "long", JSON.stringify(lost));
          check(
            lost.request_id === repeated.request_id && lost.request_id !== next.request_id,
            JSON.stringify(sent(w)),
          );
          check(!latest(w, "/baskets/deals/secret"), "opening the dialog has replaced the secret");
        },
        { expected: [/status of 504/] },
      ),
  ],
  [
    "with real money, starting a waiting pair takes a second click",
    () =>
      within(
        (w) => {
          withDeals(w);
          Object.assign(w.overview.account, { money: "real", real_money_allowed: true });
        },
        async (page, w) => {
          const dialog = await openDeals(page);
          await button(dialog, "Start a deal in ADAUSDT").click();
          await button(dialog, "Use real money in ADAUSDT").waitFor();
          check(sent(w).length === 0, "the first click has sent a signal");
          await button(dialog, "Use real money in ADAUSDT").click();
          await until("the signal", () => sent(w).length === 1);
        },
      ),
  ],
];
