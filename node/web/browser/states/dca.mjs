// The steps of dca's form, its place in the workbench, and adding funds, with a fake node.

import { dca } from "../dca.mjs";
import { check, inspect } from "../lib.mjs";
import { within } from "./within.mjs";

const at = "#/symbols/XRPUSDT";
const field = (page, name) => page.getByRole("dialog").getByRole("textbox", { name, exact: true });
const button = (page, name) => page.getByRole("button", { name, exact: true });

/** Returns a change of the world that gives XRPUSDT a running dca, which has the open position. */
const running =
  (settings = {}) =>
  (w) => {
    w.strategies = [dca, ...w.strategies];
    for (const { books } of [w.settings[3], w.status.symbols.at(-1)])
      Object.assign(books[1], { book: "dca", strategy: "dca", status: "on", ...settings });
    for (const p of w.positions) p.book = "dca";
  };

/** Submits the dialog, and checks the change of dca that it sends. */
async function saves(page, w, name, trading) {
  await button(page, name).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  const sent = JSON.stringify(w.changed.findLast(([method]) => method === "PATCH")[2]);
  check(sent === JSON.stringify({ book: "dca", trading }), `sent ${sent}`);
}

const purchase = (number, price, average, target, stop) => ({
  number,
  price,
  amount: "21.75",
  filled: true,
  average,
  target,
  stop,
});
const purchases = [purchase(0, "0.44", "0.44", "0.4453", "0.418"), purchase(1, "0.43", "0.435", "0.442", "0.4133")];

export const steps = [
  [
    "a dca that trails by its exits keeps them, and the form names them",
    () =>
      within(
        running({ trailing_from: "0.02", trailing_stop: "0.005", params: { profit_target: "0.12" } }),
        async (page, w) => {
          await button(page, "Settings for dca").click();
          await page
            .getByText("Another exit can take the profit first: trailing stop 0.5%, trailing from 2%")
            .waitFor();
          const names = ["Take-profit", "Trailing from", "Trailing stop"];
          const values = await Promise.all(names.map((name) => field(page, name).inputValue()));
          check(values.join() === "12,2,0.5", `the form has ${values}`);
          check(await button(page, "Save").isDisabled(), "the form begins with a change");
          await field(page, "Budget").fill("1200");
          await saves(page, w, "Save 1 change", { budget: "1200" });
        },
        { at },
      ),
  ],
  [
    "dca's trail and RSI are switched off by removing their parameters",
    () =>
      within(
        running({ params: { trail: "0.002", rsi_below: "30", rsi_period: "7" } }),
        async (page, w) => {
          await page.getByRole("button", { name: "Stop dca" }).click();
          await page.getByRole("menuitem", { name: "Stop now" }).click();
          await page.getByText("no order takes its profit").waitFor();
          await button(page, "Cancel").last().click();
          await button(page, "Settings for dca").click();
          await page.getByText("only while a node runs").waitFor();
          await field(page, "RSI period").fill("x");
          await page.getByRole("combobox", { name: "Start" }).selectOption("At once");
          await page.getByRole("checkbox", { name: "Trailing take-profit" }).uncheck();
          await saves(page, w, "Save 3 changes", { params: { trail: null, rsi_below: null, rsi_period: null } });
        },
        { at },
      ),
  ],
  [
    "dca has one take-profit in the workbench and in its optimization",
    () =>
      within(
        running(),
        async (page) => {
          const box = (name) => page.getByRole("textbox", { name, exact: true });
          check((await box("Take-profit").inputValue()) === "1", "the take-profit is not profit_target");
          check((await box("RSI period").count()) === 0, "the period of an unused RSI has a slider");
          await page.getByRole("button", { name: "Change the budget" }).click();
          await box("Stop-loss").waitFor();
          check((await box("Take-profit").or(box("Earlier sale")).count()) === 1, "the exits have another take-profit");
          await page.keyboard.press("Escape");
          await button(page, "Find better settings").click();
          const vary = (name) => page.getByRole("checkbox", { name: `Vary ${name}`, exact: true });
          await vary("Take-profit").check();
          check(
            (await vary("RSI period").or(vary("Earlier sale")).count()) === 0,
            "settings without effect are offered",
          );
          await vary("RSI below").check();
          await vary("RSI period").waitFor();
          await inspect(page, "optimize");
          const [request] = await Promise.all([
            page.waitForRequest((r) => r.url().endsWith("/searches") && r.method() === "POST"),
            button(page, "Optimize").last().click(),
          ]);
          const varied = request.postDataJSON().vary.map((v) => v.split("=")[0]);
          check(varied.join() === "safety_orders,deviation,profit_target,rsi_below", `it varies ${varied}`);
        },
        { at: "#/strategies/dca", expected: [/404/] },
      ),
  ],
  [
    "a position of dca gets funds, after the dialog has shown its new prices",
    () =>
      within(
        running(),
        async (page, w) => {
          await page.route("**/positions/preview?*", (route) => {
            const add = new URL(route.request().url()).searchParams.get("add");
            if (add === "1") return route.fulfill({ status: 400, json: { error: "too small" } });
            const order = { ...purchase(2, "0.42", "0.4227", "0.4278", "0.4016"), amount: "199.96", filled: false };
            return route.fulfill({ json: { purchases, ...(add && { added: { budget: "1200", order } }) } });
          });
          await button(page, "#2").click();
          await button(page, "Add funds…").scrollIntoViewIfNeeded();
          await inspect(page, "funds-offer");
          await button(page, "Add funds…").click();
          await field(page, "Amount").fill("1");
          await page.getByText("Too small.").waitFor();
          check(await button(page, "Add funds").isDisabled(), "a refused amount can be sent");
          await field(page, "Amount").fill("200");
          for (const text of [
            "buys for 199.96 USDT when the price falls to 0.4200",
            "0.4350 → 0.4227",
            "0.4420 → 0.4278",
            "Later deals keep the larger budget",
          ])
            await page.getByText(text).waitFor();
          await inspect(page, "funds");
          await saves(page, w, "Add funds", { budget: "1200", params: { safety_orders: "2" } });
        },
        { at, expected: [/400/] },
      ),
  ],
];
