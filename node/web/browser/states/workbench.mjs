// The steps of the workbench, with a fake node.

import { check, phone, sound, until } from "../lib.mjs";
import { fits, within } from "./within.mjs";

/** The fake's backtests are those of an earlier release, which have a report but no chart. */
const noChart = /status of 404.*\/chart$/;

const [first, day] = [1_704_067_200_000_000, 86_400_000_000];
const flaws = [{ kind: "long_candles", message: "the strategy needs candles of 240 minutes" }];

/** Gives the node candles, and lets it answer each preview with the fields of a result that more returns for the request. */
const previewing = (more) => (w) => {
  const prices = [0.4, 0.5];
  const preview = (request) => ({
    result: {
      ...w.backtests[0].result,
      symbol: request.symbol,
      open: [],
      settings: { budget: "1000" },
      ...more(request),
    },
    candles: { from_us: first, minutes: 1440, open: prices, high: prices, low: prices, close: prices },
    equity: { time_us: [first, first + day], value: [990, 1145], drawdown: [0.01, 0] },
    indicators: [],
    trades: [],
    findings: more(request).flaws?.map(({ message }) => ({ severity: "warning", message })) ?? [],
    printed: { lines: ["a printed line"], omitted: 0 },
    notes: [],
  });
  w.stored = [{ kind: "candles", minutes: 1440, from_us: first, to_us: first + 2 * day }];
  w.changes = (_, path, request) => [200, path === "/previews" ? preview(request) : {}];
};

const warnings = [
  { kind: "short_latency", message: "a latency shorter than a candle has no effect: test it on trades" },
  {
    kind: "stalled",
    message:
      "the strategy could not buy for 40 % of the period, because losses had left too little money for its orders",
  },
  { kind: "cut", message: "the account left too little money, which cut 3 purchases by more than a tenth" },
];

export const steps = [
  fits("of a backtest with warnings", "#/strategies/grid", /^(warning: )?The account left too little money.*tenth\.$/, {
    chart: true,
    change: previewing(() => ({ warnings })),
  }),
  [
    "the tab Live shows the symbol that was just started, also if the strategy trades another",
    () =>
      within(
        (w) => {
          previewing(() => ({}))(w);
          const books = [{ symbol: "BTCUSDT", book: "trend", status: "on" }];
          w.strategies = w.strategies.map((s) => (s.name === "trend" ? { ...s, books } : s));
          const preview = w.changes;
          w.changes = (method, path, request) => {
            if (path !== "/symbols/start") return preview(method, path, request);
            books.push({ symbol: request.symbols[0], book: request.book, status: "on" });
            return [200, { failed: {} }];
          };
        },
        async (page, w) => {
          await page.getByRole("tab", { name: "Live" }).click();
          await page.getByRole("link", { name: "Open BTCUSDT" }).waitFor();
          await page.getByRole("button", { name: "Start…" }).click();
          await page
            .locator("dialog")
            .getByRole("button", { name: /^Symbol:/ })
            .click();
          await page.locator(".picker button", { hasText: "LTCUSDT" }).click();
          await page.locator("dialog").getByRole("button", { name: "Start with" }).click();
          await page.getByRole("link", { name: "Open LTCUSDT" }).waitFor();
          await page.getByText("No orders to compare yet").waitFor();
          check(
            !w.changed.some(([, , body]) => body?.compare_live),
            "a comparison is requested before the first order",
          );
        },
        { at: "#/strategies/trend" },
      ),
  ],
  [
    "a backtest names the history that it lacks, and offers shorter candles",
    () =>
      within(
        (w) => {
          previewing(() => ({ flaws }))(w);
          const complete = w.changes;
          const gaps = [{ text: "candles of XRPUSDT may be missing: node n3 does not answer" }];
          w.changes = (...request) => [200, { ...complete(...request)[1], gaps }];
        },
        async (page) => {
          await page.getByText("Candles of XRPUSDT may be missing: node n3 does not answer.").waitFor();
          await page.getByRole("button", { name: /^Download 15/ }).waitFor();
          await sound(page, "an incomplete backtest");
        },
        { at: "#/strategies/grid" },
      ),
  ],
  [
    "a backtest on too little history, or on none, offers a download",
    () =>
      within(
        previewing(() => ({ from: Date.now() * 1000 - 900e6, to: Date.now() * 1000 })),
        async (page, w) => {
          await page.getByText("Too little history").waitFor();
          const download = page.getByRole("button", { name: "Download 15m candles" });
          await download.click();
          const sent = () => w.changed.find(([, path]) => path === "/history/downloads")?.[2];
          await until("the request", sent);
          check(sent().to_us - sent().from_us === 365 * day, JSON.stringify(sent()));
          await page.getByRole("button", { name: "Period:" }).click();
          for (const name of ["First day", "Last day"]) await page.getByLabel(name).fill("2023-05-01");
          await page.getByRole("button", { name: "Use these days" }).click();
          await page.getByText(/no candles of \w+ in this period/).waitFor();
          await download.waitFor();
        },
        { at: "#/strategies/grid" },
      ),
  ],
  [
    "the months fit a phone",
    () =>
      within(
        previewing(() => ({
          monthly_profits: [{ month: "2024-01", cycles: 31, realized: "135.58", open: "-22.77", profit: "112.81" }],
        })),
        async (page) => {
          await page.getByRole("tab", { name: "Months" }).click();
          const box = await page.getByRole("table", { name: "Profit by month" }).boundingBox();
          check(box.x + box.width <= phone.width, `the table is ${box.width} pixels wide`);
        },
        { at: "#/strategies/grid", size: phone },
      ),
  ],
  [
    "a meaningless result has no figures, nor has it beside the start",
    () =>
      within(
        previewing(() => ({ flaws })),
        async (page) => {
          const figures = page.getByText(/Profit|Buy and hold|Max drawdown|Months/);
          await page.getByRole("alert").getByText("The strategy needs candles of 240 minutes.").waitFor();
          await page.getByText("a printed line").waitFor();
          check((await figures.count()) === 0, `figures: ${await figures.allTextContents()}`);
          check((await page.getByText(/240 minutes|shorter timeframe/).count()) === 1, "the flaw is repeated");
          await sound(page, "a meaningless result");
          await page.getByRole("button", { name: "Start…" }).click();
          await page.getByRole("dialog").getByText("The backtest is invalid").waitFor();
          check((await figures.count()) === 0, `figures: ${await figures.allTextContents()}`);
        },
        { at: "#/strategies/grid" },
      ),
  ],
  [
    "a meaningless backtest is listed without figures",
    () =>
      within(
        (w) => {
          w.backtests[0].summary.flaws = flaws;
        },
        async (page) => {
          const row = page.getByRole("row").filter({ hasText: "Invalid" });
          check(await row.getByRole("checkbox").isDisabled(), "it can be compared");
          check(!/[+−][\d.]+%/.test(await row.textContent()), await row.textContent());
        },
        { at: "#/backtests" },
      ),
  ],
  [
    "a search shows no figures of meaningless trials",
    () =>
      within(
        previewing(() => ({})),
        async (page, w) => {
          const figures = (profit_percent, more) => ({ profit_percent, max_drawdown_percent: "1", cycles: 9, ...more });
          const trial = (chunks, f) => ({ values: { chunks }, score: "1", in_sample: f, out_of_sample: f });
          const sample = { from_us: first, to_us: first + day, buy_and_hold_percent: "1" };
          const result = {
            varied: [{ name: "chunks", values: ["1", "2"] }],
            in_sample: sample,
            out_of_sample: sample,
            trials: [trial("1", figures("5")), trial("2", figures("239", { flaws }))],
            luck: 0.448,
            comparison: "unknown",
            verdict: "The current settings have no valid result.",
            warnings: [],
          };
          await page.getByRole("tab", { name: "Optimize" }).click();
          const search = page.getByRole("form", { name: "Optimization settings" }).locator("[type=submit]");
          const [preview, done] = [w.changes, { id: "s1", state: "done", trials: 2, done: 2, result }];
          w.changes = (method, path, request) => (path === "/previews" ? preview(method, path, request) : [200, done]);
          await search.click();
          await page.getByText("Invalid", { exact: true }).first().waitFor();
          check((await page.getByText("239").count()) === 0, "the profit of a meaningless trial is shown");
          const headline = page.getByRole("status").filter({ hasText: "Best: chunks 1" });
          await headline.getByText("44.8%").waitFor();
          const tested = page.waitForRequest((r) => r.postData()?.includes('"chunks":"1"'));
          await headline.getByRole("button", { name: "Apply" }).click();
          await tested;
          await page.getByRole("tab", { name: "Optimize" }).click();
          result.flaws = flaws;
          await search.click();
          await page.getByText("The best settings have an invalid result").waitFor();
          check((await page.getByText("+5.0").count()) === 0, "a profit is shown");
        },
        { at: "#/strategies/naive", expected: [/status of 404.*\/searches$/] },
      ),
  ],
  [
    "a search begins with its verdict, which is green only if it is better",
    () =>
      within(
        previewing(() => ({})),
        async (page, w) => {
          const figures = (profit_percent) => ({ profit_percent, max_drawdown_percent: "1", cycles: 9 });
          const trial = (chunks, inside, outside) => ({
            values: { chunks },
            score: inside,
            in_sample: figures(inside),
            out_of_sample: figures(outside),
          });
          const sample = { from_us: first, to_us: first + day, buy_and_hold_percent: "1" };
          await page.getByRole("tab", { name: "Optimize" }).click();
          const [preview, found] = [w.changes, page.locator(".found")];
          for (const [comparison, profit] of [
            ["worse", "1"],
            ["better", "3"],
          ]) {
            const result = {
              comparison,
              verdict: `On unseen data, the best settings did ${comparison} than the current ones by 1.00 % of the budget.`,
              varied: [{ name: "chunks", values: ["1", "2"] }],
              in_sample: sample,
              out_of_sample: sample,
              trials: [trial("1", "5", profit), { ...trial("2", "4", "2"), base: true }],
              warnings: ["left out chunks 90: too small", "varying stop_loss had no effect"],
            };
            const done = { id: comparison, state: "done", trials: 2, done: 2, result };
            w.changes = (method, path, request) =>
              path === "/previews" ? preview(method, path, request) : [200, done];
            await page.getByRole("form", { name: "Optimization settings" }).locator("[type=submit]").click();
            await found.getByText(result.verdict).waitFor();
            check((await found.textContent()).trim().startsWith(result.verdict), "the verdict is not first");
            const green = await found.locator(".good, .up, .won").count();
            check(green > 0 === (comparison === "better"), `${green} green elements in a ${comparison} result`);
            const lines = (await found.getByRole("listitem").allTextContents()).join("|");
            check(lines === "warning: Varying stop-loss had no effect.|note: Left out chunks 90: too small.", lines);
            await sound(page, `a ${comparison} result`);
          }
        },
        { at: "#/strategies/naive", expected: [/status of 404.*\/searches$/] },
      ),
  ],
  [
    "a result says how sure it is, and follows the slippage",
    () =>
      within(
        previewing(({ slippage }) => ({
          break_even_slippage: slippage === "0.05%" ? "0.0012345" : "0.002",
          resampled: {
            profit_share: { low: "-0.041", high: "0.217" },
            max_drawdown_share: { low: "0.032", high: "0.119" },
          },
        })),
        async (page) => {
          await page.getByText("profit −4.1% to +21.7%, max drawdown 3.2% to 11.9%").waitFor();
          await page.getByRole("button", { name: "Change the budget" }).click();
          await page.getByRole("textbox", { name: "Slippage" }).fill("0.05");
          await page.getByText("Break-even slippage: about 0.12%").waitFor();
          await page.reload();
          await page.getByText("Slippage 0.05%").waitFor();
          await page.getByText("Break-even slippage: about 0.12%").waitFor();
          await sound(page, "a result with slippage");
          await page.getByRole("button", { name: "Start…" }).click();
          await page.getByRole("dialog").getByText("Break-even slippage: about 0.12%").waitFor();
        },
        { at: "#/strategies/grid" },
      ),
  ],
  fits("workbench", "#/strategies/naive", "This node has no candles of"),
  fits("kept backtests", "#/backtests", "naive on XRPUSDT"),
  fits("backtest", "#/backtests/b1", "Report in a window", { expected: [noChart] }),
  [
    "a report cannot access the page",
    () =>
      within(
        (w) => {
          w.report =
            "<!doctype html><html lang=en><title>r</title><p id=out>?</p><script>try { parent.document.title; out.textContent = 'reached' } catch { out.textContent = 'kept out' }</script>";
        },
        async (page) => {
          await page.frameLocator("iframe.report").getByText("kept out").waitFor();
        },
        { at: "#/backtests/b1", expected: [/Blocked a frame|sandbox/, noChart] },
      ),
  ],
  [
    "a backtest shows its gaps and closed positions",
    () =>
      within(
        (w) => {
          const [b] = w.backtests;
          const position = {
            entry_time: b.from_us,
            entry_price: "100",
            exit_time: b.to_us,
            exit_price: "95",
            reason: "stop_loss",
            duration_us: 5400e6,
            quantity: "9.99",
            cost: "1000",
            profit: "-51.89905",
            profit_share: "-0.05189905",
          };
          b.result.coverage = {
            from: b.from_us,
            to: b.to_us,
            share: "0.99999",
            gaps: 2,
            longest_gap: { from: b.from_us, to: b.to_us },
          };
          b.result.positions = [{ ...position, reason: "strategy" }, position];
        },
        async (page) => {
          await page.getByText(/history for 99\.99% of the period\. The longest of 2\sgaps/).waitFor();
          await page.getByText("the latest 2 of 12").waitFor();
          const row = page.getByRole("table", { name: "Positions" }).getByRole("row").nth(1);
          const latest = (await row.locator("th, td").allInnerTexts()).join(" ");
          check(/^12\s.*1\sh 30\smin\s+100\s+95\s+Stop-loss\s+−5\.19%/s.test(latest), latest);
          await page.getByTitle("−51.90 USDT").first().waitFor();
          await sound(page, "backtest with positions");
        },
        { at: "#/backtests/b1", expected: [noChart] },
      ),
  ],
  [
    "backtests are compared",
    () =>
      within(
        (w) => {
          const [first] = w.backtests;
          w.backtests.push({
            ...first,
            id: "b2",
            settings: { ...first.settings, budget: "500" },
            summary: { ...first.summary, profit_percent: "7.5", sharpe: "1.234" },
          });
        },
        async (page) => {
          const boxes = page.getByRole("checkbox", { name: "Compare naive on XRPUSDT" });
          await boxes.first().check();
          const compare = page.getByRole("button", { name: "Compare" });
          check(await compare.isDisabled(), "a single backtest can be compared");
          await boxes.last().check();
          await compare.click();
          const table = page.getByRole("table", { name: "The chosen backtests side by side" });
          for (const text of ["budget 1000", "budget 500", "7.5", "1.23"])
            await table.getByRole("cell", { name: text }).waitFor();
          const names = await page.getByRole("list", { name: "Curves" }).getByRole("listitem").allTextContents();
          check(new Set(names).size === 2, `the curves are named ${names}`);
          await sound(page, "comparison");
          await page.setViewportSize(phone);
          await sound(page, "comparison on a phone");
        },
        { at: "#/backtests", expected: [noChart] },
      ),
  ],
  [
    "with real money, no button of the workbench pretends to trade on paper",
    () =>
      within(
        (w) => {
          w.overview.account.money = "real";
        },
        async (page, w) => {
          await page.getByRole("button", { name: "Start…" }).click();
          const dialog = page.getByRole("dialog");
          await dialog.getByRole("button", { name: "Start with real money" }).waitFor();
          await dialog.getByText("The orders go to your account").waitFor();
          check(
            (await page.getByRole("button", { name: /paper|play money/ }).count()) === 0,
            "a button offers play money",
          );
          check(!(await dialog.textContent()).includes("hedgehog node"), "the form has a command");
          check(
            w.changed.every(([, path]) => ["/history/downloads", "/previews/stop"].includes(path)),
            JSON.stringify(w.changed),
          );
        },
        { at: "#/strategies/grid" },
      ),
  ],
  [
    "a failed download stays in view with its reason, and goes on",
    () =>
      within(
        (w) => {
          w.download = {
            minutes: 15,
            from_us: 1e15,
            to_us: 2e15,
            state: "failed",
            progress: 0.25,
            written: 8760,
            error: "the exchange does not answer",
          };
        },
        async (page, w) => {
          const failure = page.getByRole("alert").filter({ hasText: /failed at 25%.*The exchange does not answer/ });
          await failure.waitFor();
          await page.getByRole("tab", { name: "Data" }).click();
          await sound(page, "a failed download");
          await failure.getByRole("button", { name: "Download the rest" }).click();
          await until("the request", () => w.changed.length > 0);
          const [[, path, body]] = w.changed;
          check(
            path === "/history/downloads" && body.minutes === 15 && body.from_us === 1e15,
            JSON.stringify(w.changed),
          );
        },
        { at: "#/strategies/naive" },
      ),
  ],
  [
    "the role read can read a script, and nothing runs for it",
    () =>
      within(
        (w) => {
          w.session = { ...w.session, access: "session", role: "read", tokens: true };
        },
        async (page, w) => {
          const editor = page.getByRole("textbox", { name: "Script" });
          await editor.press("x");
          check((await editor.textContent()) === "warmup = 9", await editor.textContent());
          await page.getByRole("link", { name: "naive on XRPUSDT" }).waitFor();
          await page.getByRole("tab", { name: "Backtest" }).click();
          for (const name of ["Save result", "Save", "Start…"])
            check(await page.getByRole("button", { name, exact: true }).isDisabled(), `${name} is enabled`);
          check(w.changed.length === 0, JSON.stringify(w.changed));
        },
        { at: "#/strategies/cross.star" },
      ),
  ],
];
