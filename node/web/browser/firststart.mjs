// Tests with a real node that a first strategy starts from five fields, and that the form names the node's loss:
//
//   [PICTURES=DIRECTORY] node browser/firststart.mjs '{"nodes": {"n1": "http://…"}}'
//
// The node trades nothing yet, and has no history.

import { join } from "node:path";
import { agree, check, desktop, launch, open, overflow, phone, run, sound, until } from "./lib.mjs";

const url = `${JSON.parse(process.argv[2]).nodes.n1}/`;
const browser = await launch();
// On a busy machine the node can lack capacity for a moment.
const { page, problems } = await open(browser, { url, expected: [/status of 503.*\/previews$/] });
const downloads = [];
page.on("request", (r) => r.url().endsWith("/history/downloads") && downloads.push(r.postDataJSON().symbol));

const dialog = page.getByRole("dialog");
const field = (name) => dialog.getByRole("textbox", { name, exact: true });

async function choose(strategy) {
  await dialog.getByRole("button", { name: /^Strategy: / }).click();
  await page.getByRole("menuitem", { name: new RegExp(`^${strategy}`) }).click();
}

/** Checks the dialog in both sizes and themes. */
async function inspect(name) {
  for (const size of [phone, desktop]) {
    for (const look of ["dark", "light"]) {
      await page.setViewportSize(size);
      await page.emulateMedia({ colorScheme: look });
      await page.locator(`html[data-theme=${look}]`).waitFor();
      await until("the page to fit", async () => (await overflow(page)) <= 0);
      await sound(page, `${name}, ${size.width} wide, ${look}`);
      if (process.env.PICTURES)
        await page.screenshot({ path: join(process.env.PICTURES, `${name}-${size.width}-${look}.png`) });
    }
  }
}

await run([
  [
    "the form has five fields, and an empty budget that is no error",
    async () => {
      await page.goto(url);
      await page.getByRole("button", { name: "Start a strategy" }).click();
      await dialog.getByText(/100\s000 USDT available/).waitFor();
      await dialog.getByRole("button", { name: "Strategy: dca" }).waitFor();
      const labels = await dialog.locator(".field:visible > :first-child").allTextContents();
      check(labels.join() === "Strategy,Symbol,Budget,Stop-loss,Take-profit", `the form shows ${labels}`);
      check((await field("Budget").inputValue()) === "", "the form proposes a budget");
      check((await dialog.locator("[aria-invalid=true]").count()) === 0, "the form begins with an error");
      check(await dialog.getByRole("button", { name: /^Start with/ }).isDisabled(), "it starts without a budget");
    },
  ],
  [
    "the backtest appears without a click",
    async () => {
      await dialog.getByText("last 90 days").waitFor();
      await inspect("empty");
    },
  ],
  [
    "each built-in strategy has the loss that the node has found",
    async () => {
      await field("Budget").fill("800");
      await field("Stop-loss").fill("5");
      // By the manual, a fall to the stop fills three of a grid's ten levels, and 405 of each 1000 of dca.
      for (const [strategy, invested, resumes] of [
        ["grid", 240, "10 min after a stop, at the levels below the price"],
        ["trend", 800, "at the next signal"],
        ["naive", 800, "10 min after a stop, so"],
        ["reversion", 800, "at the next signal"],
        ["dca", 324, "10 min after a stop, so"],
      ]) {
        const answer = page.waitForResponse(
          (r) => r.url().endsWith("/previews/stop") && r.request().postDataJSON().trading.strategy === strategy,
        );
        await choose(strategy);
        const loss = Number((await (await answer).json()).loss);
        check(loss > 0.048 * invested && loss < 0.054 * invested, `${strategy} loses ${loss} of ${invested}`);
        await dialog.getByText(`One stop-loss costs about ${loss.toFixed(0)} USDT`).waitFor();
        await dialog.getByText(`Buying resumes ${resumes}`).waitFor();
      }
      await dialog.locator(".backtest[aria-busy=false]").waitFor();
      check(!(await dialog.textContent()).includes("draft"), "the form speaks of a draft");
      check(downloads.join() === "BTCUSDT", `downloads: ${downloads}`);
      await inspect("filled");
    },
  ],
  [
    "the table has the stop among the safety orders, and the take-profit can trail",
    async () => {
      const orders = () => dialog.locator(".purchases tbody th").allTextContents();
      await until("the stop after the third order", async () => (await orders()).join() === "First,1,2,3,Stop,4,5");
      await field("Stop-loss").fill("-5");
      await dialog.getByText("Enter 5, without the minus").waitFor();
      // The exits are so far away that the position outlasts the test.
      await field("Stop-loss").fill("25");
      await dialog.getByRole("checkbox", { name: "Trailing take-profit" }).check();
      for (const [name, text] of [
        ["Take-profit", "22,5"],
        ["Trailing distance", "0,5"],
      ]) {
        await field(name).clear();
        await field(name).pressSequentially(text);
      }
      await dialog.getByRole("row", { name: /^First.*\+22\.5%/ }).waitFor();
      await inspect("trailing");
    },
  ],
  [
    "the other settings unfold",
    async () => {
      await dialog.getByText("More settings").click();
      await field("safety orders").waitFor();
      await inspect("unfolded");
      await dialog.getByText("More settings").click();
    },
  ],
  [
    "the strategy starts with its budget and its stop",
    async () => {
      await agree(page, "Start with play money");
      const [book] = (await (await fetch(`${url}api/v1/symbols/BTCUSDT`)).json()).books;
      const got = [
        book.strategy,
        book.status,
        book.budget,
        book.stop_loss,
        book.trailing_from,
        book.trailing_stop,
        book.params.profit_target,
      ].join();
      check(got === "dca,on,800,0.25,0.225,0.005,0.325", got);
    },
  ],
  [
    "the position shows its safety orders, and leads from prices without effect to the settings",
    async () => {
      await page.goto(`${url}#/symbols/BTCUSDT`);
      await until("the position's orders", async () => {
        await page.keyboard.press("Escape");
        await page.getByRole("table", { name: "Open positions" }).getByRole("button", { name: /^#/ }).click();
        await dialog.getByText(/\d of 5 filled/).waitFor({ timeout: 5000 });
        return true;
      });
      await field("Stop price").fill("0,1%");
      await dialog.getByRole("button", { name: "Save prices" }).waitFor();
      await field("Stop price").fill("60%");
      await field("Take-profit price").fill("90%");
      for (const exit of ["stop", "take-profit"])
        await dialog.getByText(`No effect now: the strategy's ${exit}`).waitFor();
      await dialog.locator(".purchases").scrollIntoViewIfNeeded();
      await inspect("position");
      await dialog.getByRole("button", { name: "change the settings of dca" }).click();
      await dialog.getByRole("checkbox", { name: "Trailing take-profit" }).uncheck();
      check((await field("Take-profit").inputValue()) === "22.5", "the take-profit changes without trailing");
      await dialog.getByText("take-profit 32.5% → 22.5%").waitFor();
    },
  ],
  ["the browser reported no problems", async () => check(problems.length === 0, problems.join("\n"))],
]);
await browser.close();
