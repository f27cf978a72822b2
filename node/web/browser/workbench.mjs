// Tests the workbench with a real node, from an empty editor to a trade with play money:
//
//   node browser/workbench.mjs '{"nodes": {"n1": "http://…"}}'
//
// The node has no history yet, and its simulated exchange lists XRPUSDT.

import { agree, check, desktop, launch, open, phone, run, sound, until } from "./lib.mjs";

const url = `${JSON.parse(process.argv[2]).nodes.n1}/`;
const patience = 120_000;

const browser = await launch();
// The node refuses the backtest of a script with an error, and a comparison without candles. On a busy machine it
// can lack capacity for a moment.
const { page, problems } = await open(browser, {
  url,
  expected: [/status of 4\d\d.*\/previews$/, /status of 503.*\/(previews|check)$/],
});
page.setDefaultTimeout(patience);

const markup = "<img src=x id=injected>";
// It buys whenever it holds nothing, so it trades at once, whatever the prices are.
const script = `"""Always in ${markup}"""
timeframe = "1m"
fast = param("fast", 5, low = 2, high = 9, help = "${markup}")
slow = param("slow", 12, low = 10, high = 15)
warmup = 60
def decide(m):
    print("${markup}")
    s = ta.sma(m.close, slow)
    f = ta.emma(m.close, fast)
    if not m.held:
        return buy(spend = m.budget)
    if f[-1] < s[-1] and f[-2] >= s[-2]:
        return sell()
`;

const dialog = page.getByRole("dialog");
const editor = page.getByRole("textbox", { name: "Script" });
const button = (name, within = page) => within.getByRole("button", { name, exact: true });
const tab = (name) => page.getByRole("tab", { name }).click();
const answer = (path) => page.evaluate(async (p) => (await fetch(`/api/v1${p}`)).json(), path);
const result = page.locator(".outcome[aria-busy=false]:not(.dimmed)");

async function clean(what) {
  check((await page.locator("#injected").count()) === 0, `${what}: the script's text has become markup`);
  await sound(page, what);
}

async function keep(name) {
  await button("Save result").click();
  await dialog.getByLabel("Name").fill(name);
  await button("Save result", dialog).click();
  await page.getByRole("checkbox", { name: `Compare ${name}`, disabled: false }).waitFor();
}

await run([
  [
    "the editor is loaded only when it is opened",
    async () => {
      const loaded = () =>
        page.evaluate(() =>
          performance
            .getEntriesByType("resource")
            .map((r) => r.name)
            .join(),
        );
      await page.goto(url);
      await page.locator("[data-connection=live]").waitFor();
      check(!/workbench|editor/.test(await loaded()), `the first view has loaded ${await loaded()}`);
      await page.getByRole("link", { name: "Workbench" }).click();
      await page.getByRole("button", { name: "Strategy:" }).click();
      await page.getByRole("link", { name: /^breakout/ }).waitFor();
      await button("New strategy…").click();
      await dialog.getByLabel("Name").fill("Always In");
      await dialog.getByText("Its name will be always-in.").waitFor();
      await dialog.getByText("An empty editor").click();
      await button("Create", dialog).click();
      await button("Strategy: always-in").waitFor();
      await editor.waitFor();
      check(/editor/.test(await loaded()), "the editor has no file of its own");
    },
  ],
  [
    "a pasted freqtrade strategy is converted with one click",
    async () => {
      await editor.click();
      await page.keyboard.insertText(`from freqtrade.strategy import IStrategy
class Dip(IStrategy):
    timeframe = "1m"
    stoploss = -0.07
    def populate_indicators(self, dataframe, metadata):
        return dataframe
    def populate_entry_trend(self, dataframe, metadata):
        dataframe.loc[dataframe["close"] < dataframe["open"], "enter_long"] = 1
        return dataframe
    def populate_exit_trend(self, dataframe, metadata):
        return dataframe
`);
      await button("Convert from freqtrade").click();
      await button("Strategy: dip").waitFor();
      await editor.getByText("close < open").waitFor();
      await page.getByText("No errors").waitFor();
      const pause = await page.evaluate(() => JSON.parse(localStorage.getItem("hedgehog-setup")).common.pause);
      check(pause === "0", `the pause is ${pause}, and the command's is 0`);
      check(await button("Start…").isEnabled(), "the converted settings are invalid");
      await button("Strategy: dip").click();
      await button("New strategy…").click();
      await dialog.getByLabel("Name").fill("always-in");
      await dialog.getByText("An empty editor").click();
      await button("Create", dialog).click();
      await button("Strategy: always-in").waitFor();
      await page.evaluate(() => localStorage.removeItem("hedgehog-draft:dip"));
    },
  ],
  [
    "an error is shown at its line, and completion corrects it",
    async () => {
      await editor.click();
      await page.keyboard.insertText(script);
      await page.locator(".cm-lintRange-error").waitFor();
      check(await button("Start…").isDisabled(), "a script with an error can be started");
      await page.getByRole("list", { name: "Problems of the script" }).getByRole("button", { name: "Line 9" }).click();
      await page.keyboard.press("End");
      await page.keyboard.press("Shift+Home");
      await page.keyboard.type("f = ta.em");
      const option = page.getByRole("option", { name: "ema", exact: true });
      await option.click();
      await page.keyboard.insertText("(m.close, fast)");
      await page.locator(".editor-help").getByText("ta.ema(").waitFor();
      await page.getByText("No errors").waitFor();
      await button("Reference").click();
      await page.getByLabel("Search the reference").fill("bbands");
      await page.getByRole("term").getByText("ta.bbands(").waitFor();
      await page.keyboard.press("Escape");
    },
  ],
  [
    "history is downloaded, and the result appears",
    async () => {
      await page.getByRole("button", { name: "Symbol:" }).click();
      await page.getByRole("textbox", { name: "Symbol" }).fill("xrp-usdt");
      await page.keyboard.press("Enter");
      await page.getByText("This node has no candles of XRPUSDT yet").waitFor();
      // The days are so long ago that the tab Live lacks its candles.
      await page.getByRole("button", { name: "Period:" }).click();
      const day = new Date(Date.now() - 3 * 86_400_000).toJSON().slice(0, 10);
      for (const name of ["First day", "Last day"]) await page.getByLabel(name).fill(day);
      await button("Use these days").click();
      await button("Download 1m candles").click();
      await result.getByText("XRPUSDT · 1m").waitFor();
      await result.getByText("Generated prices: this tests the script, not the idea.").waitFor();
    },
  ],
  [
    "a position shows the values that led to it",
    async () => {
      await page.getByRole("button", { name: "Show position" }).nth(1).press("Enter");
      const details = page.getByRole("region", { name: "The chosen position" });
      for (const text of ["EMA 5", "SMA 12", markup]) await details.getByText(text).first().waitFor();
      await clean("a result");
      for (const name of ["Months", "Exits", "Output"]) await tab(name);
      await page.getByRole("group", { name: "Printed by the script" }).getByText(markup).waitFor();
    },
  ],
  [
    "the old result stays, dimmed, while the script has an error",
    async () => {
      await editor.press("Control+End");
      await page.keyboard.insertText("?");
      await page.getByText("This result is out of date.").waitFor();
      await page.locator(".outcome.dimmed").getByText("Profit after fees").waitFor();
      await clean("an old result");
      await page.keyboard.press("Backspace");
      await result.waitFor();
      await keep("first");
    },
  ],
  [
    "a slider changes the result, and the draft survives a reload",
    async () => {
      await page.getByRole("slider", { name: "fast" }).press("ArrowRight");
      await page.getByText("Use the defaults").waitFor();
      await page.reload();
      await editor.getByText("Always in").waitFor();
      await result.locator(".legend").getByText("EMA 6", { exact: true }).waitFor();
      await keep("second");
    },
  ],
  [
    "two kept backtests are compared on one chart",
    async () => {
      for (const name of ["first", "second"]) await page.getByRole("checkbox", { name: `Compare ${name}` }).check();
      await button("Compare").click();
      await page.getByRole("img", { name: "Profit of each backtest" }).waitFor();
      await page.getByRole("cell", { name: "fast 5" }).waitFor();
      await page.getByRole("link", { name: "second" }).click();
      await page.setViewportSize(phone);
      await page.getByText("def decide(m):").waitFor();
      await clean("a kept backtest on a phone");
      await page.setViewportSize(desktop);
      await button("Continue from here").click();
    },
  ],
  [
    "a search finds settings, which the sliders take",
    async () => {
      await tab("Optimize");
      for (const name of ["fast steps", "slow steps"]) await page.getByLabel(name).fill("2");
      await button("Optimize").click();
      const best = page
        .getByRole("grid", { name: "Out of sample" })
        .getByRole("button", { name: "with fast 9, slow 10" });
      await best.waitFor();
      await clean("a search");
      await best.click();
      await result.locator(".legend").getByText("EMA 9", { exact: true }).waitFor();
    },
  ],
  [
    "the script is saved and started, and the tab Live fetches its candles and compares",
    async () => {
      await button("Start…").click();
      await dialog.getByText("Saves the draft as version 1.").waitFor();
      await dialog.getByLabel(/^Budget/).fill("100");
      await dialog.getByLabel(/^Stop-loss/).fill("20");
      await agree(page, "Start with play money");
      const position = page.getByRole("table", { name: "Live positions" }).getByRole("row").nth(1);
      await position.waitFor();
      await page.getByRole("tab", { name: "In the backtest" }).waitFor();
      for (const name of ["Live profit", "Backtest profit"]) await page.getByText(name, { exact: true }).waitFor();
      await page.getByText("Orders are compared by time, side, price and quantity").waitFor();
      const [book] = (await answer("/symbols/XRPUSDT")).books;
      const got = [book.strategy, book.status, book.budget, book.stop_loss, book.params.fast].join();
      check(got === "always-in@1,on,100,0.2,9", got);
      await page.setViewportSize(phone);
      await clean("live positions on a phone");
    },
  ],
  [
    "the list says where the strategy trades",
    async () => {
      await button("Strategy: always-in").click();
      const own = page.getByRole("list", { name: "Your own" });
      await own.getByRole("link", { name: "Trades XRPUSDT (version 1)" }).waitFor();
      await until("the draft to be gone", async () => (await own.getByText("draft").count()) === 0, patience);
      await clean("the list");
    },
  ],
  ["the browser reported no problems", async () => check(problems.length === 0, problems.join("\n"))],
]);
await browser.close();
