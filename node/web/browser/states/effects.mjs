// The steps of dry runs and warnings that a real node rarely gives, with a fake node.

import { check, phone, sound, until } from "../lib.mjs";
import { within } from "./within.mjs";

const at = "#/symbols/XRPUSDT";
const dialogOf = (page) => page.getByRole("dialog");
const button = (page, name) => dialogOf(page).getByRole("button", { name, exact: true });
const shown = (page) => page.getByRole("group", { name: "Warnings and effects" });
const forecast = (...books) => [200, { effects: { risky: true, books } }];
const looser = { symbol: "XRPUSDT", book: "naive", concerns: ["looser_stop"], text: "XRPUSDT/naive: stop 0.41 → none" };
const sells = {
  ...looser,
  concerns: ["sells"],
  sells: "100",
  profit: "-0.333",
  text: "XRPUSDT/naive: sells 100 XRP (43.21 USDT) now, by its trailing stop",
};

async function changeBudget(page) {
  await page.getByRole("button", { name: "Settings for naive" }).click();
  await dialogOf(page).getByRole("textbox", { name: "Budget" }).fill("700");
}

/** Returns the step in which the dry run gets an answer without a forecast. */
const unforecast = (name, answer, text) => [
  `a form asks before it saves if ${name}, but a stop does not`,
  () =>
    within(
      (w) => {
        w.dryRun = () => answer;
      },
      async (page, w) => {
        await changeBudget(page);
        await button(page, "Save 1 change").click();
        await dialogOf(page).getByText(text).waitFor();
        check(w.changed.length === 0, JSON.stringify(w.changed));
        await button(page, "Save anyway").click();
        await page.getByRole("button", { name: "Stop naive" }).click();
        await page.getByRole("menuitem", { name: "Stop now" }).click();
        await button(page, "Stop").click();
        await until("both changes", () => w.changed.length === 2);
      },
      { at, expected: [/status of 500/] },
    ),
];

export const steps = [
  unforecast("the dry run fails", [500, { error: "no memory" }], "are unknown: no memory"),
  unforecast("the forecast fails", [200, { effects: { books: [], unknown: ["It took too long."] } }], "took too long"),
  [
    "a double click accepts no warning, a worse forecast is shown before the change, and an accepted one fades",
    () =>
      within(
        (w) => {
          w.dryRun = () => forecast(looser);
        },
        async (page, w) => {
          await changeBudget(page);
          await page.clock.pauseAt(Date.now() + 1000);
          await button(page, "Save 1 change").click();
          check(await button(page, "Save anyway").isDisabled(), "a second click would accept the warning");
          await page.clock.resume();
          w.dryRun = () => forecast(sells);
          await button(page, "Save anyway").click();
          await dialogOf(page)
            .getByText("naive on XRPUSDT: sells 100 XRP (43.21 USDT, at a loss of 0.33) now")
            .waitFor();
          check(w.changed.length === 0, JSON.stringify(w.changed));
          w.changes = () => forecast(sells);
          await button(page, "Save and sell").click();
          await shown(page).getByText("sells 100 XRP").waitFor();
          await page.clock.fastForward("00:20");
          await shown(page).waitFor({ state: "detached" });
        },
        { at, clock: true },
      ),
  ],
  [
    "a purchase is shown before it is made, and a refusal needs no second click",
    () =>
      within(
        (w) => {
          w.dryRun = () => [400, { error: "invalid settings: budget 700: want less" }];
        },
        async (page, w) => {
          await changeBudget(page);
          await button(page, "Save 1 change").click();
          await dialogOf(page).getByText("Enter less.").waitFor();
          w.dryRun = () => forecast({ symbol: "XRPUSDT", buys: "5", text: "XRPUSDT/naive: buys 5 XRP now" });
          await button(page, "Save 1 change").click();
          await dialogOf(page).getByText("buys 5 XRP now").waitFor();
          check(w.changed.length === 0, JSON.stringify(w.changed));
          await button(page, "Save and buy").click();
          await until("the change", () => w.changed.length === 1);
        },
        { at, expected: [/400/] },
      ),
  ],
  [
    "a warning without an effect holds up a form, but no stop",
    () =>
      within(
        (w) => {
          w.dryRun = () => [200, { ...forecast()[1], warnings: ["Its script sells no more."] }];
        },
        async (page, w) => {
          await changeBudget(page);
          await button(page, "Save 1 change").click();
          await dialogOf(page).getByText("Its script sells no more.").waitFor();
          await button(page, "Cancel").click();
          await page.getByRole("button", { name: "Stop naive" }).click();
          await page.getByRole("menuitem", { name: "Stop now" }).click();
          await button(page, "Stop").click();
          await dialogOf(page).waitFor({ state: "detached" });
          check(w.changed.map(([, , body]) => body.trading.status).join() === "stopping", JSON.stringify(w.changed));
        },
        { at },
      ),
  ],
  [
    "a change that is cancelled during its dry run is not made",
    () =>
      within(
        () => {},
        async (page, w) => {
          let answer;
          w.dryRun = () => new Promise((resolve) => (answer = resolve));
          await changeBudget(page);
          await button(page, "Save 1 change").click();
          await until("the dry run", () => answer);
          await button(page, "Cancel").click();
          const finished = page.waitForEvent("requestfinished", (r) => r.url().includes("/dry-run/"));
          answer(forecast());
          await finished;
          await changeBudget(page);
          check(w.changed.length === 0, JSON.stringify(w.changed));
        },
        { at },
      ),
  ],
  [
    "a halt has no dry run, and resuming shows a hundred warnings above its button on a phone",
    () =>
      within(
        (w) => {
          w.dryRun = () =>
            forecast(...Array.from({ length: 100 }, (_, i) => ({ ...sells, text: `${i}: ${sells.text}` })));
        },
        async (page, w) => {
          await page.getByRole("button", { name: "Halt trading" }).click();
          await page.getByRole("button", { name: "Sell everything…" }).click();
          await dialogOf(page).getByText("Sells for about 43.17 USDT, at a loss of 0.33.").waitFor();
          await button(page, "Sell everything").click();
          await page.getByText("all positions are being closed").waitFor();
          check(w.dryRuns.length === 0, JSON.stringify(w.dryRuns));
          await page.getByRole("button", { name: "Resume…" }).click();
          await button(page, "Resume").click();
          const box = await button(page, "Resume and sell").boundingBox();
          check(box.y + box.height <= phone.height, "the button is below the window");
          await sound(page, "many warnings");
          check(w.overview.account.halt.level === "sell", "trading has resumed");
        },
        { size: phone },
      ),
  ],
  [
    "warnings stay until they are dismissed, and effects alone do not",
    () =>
      within(
        () => {},
        async (page, w) => {
          const save = async (answer) => {
            w.changes = () => [200, answer];
            await changeBudget(page);
            await button(page, "Save 1 change").click();
            await dialogOf(page).waitFor({ state: "detached" });
          };
          await save({ ...forecast(looser)[1], warnings: ["Too much."] });
          await save(forecast({ text: "XRPUSDT/naive: buys 5 XRP now" })[1]);
          check((await shown(page).getByRole("listitem").count()) === 3, await shown(page).textContent());
          await page.clock.fastForward("10:00");
          await shown(page).getByText("buys 5 XRP").waitFor({ state: "detached" });
          check((await shown(page).getByRole("listitem").count()) === 2, await shown(page).textContent());
          await page.getByRole("button", { name: "Dismiss the warnings" }).click();
          await shown(page).waitFor({ state: "detached" });
        },
        { at, clock: true },
      ),
  ],
];
