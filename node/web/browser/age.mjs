// Measures how long each view of the page takes to load from a node with a new data directory and from one with an old
// one. It fails if a view takes more than twice as long. Arguments: the URLs of both, a symbol and the id of a backtest.

import { launch, open, until } from "./lib.mjs";

const [young, old, symbol, backtest] = process.argv.slice(2);
const views = [
  "",
  "symbols",
  `symbols/${symbol}`,
  "activity",
  `reports/manual/${symbol}`,
  `reports/naive1/${symbol}`,
  "reports/naive1", // five symbols, like a basket
  "cluster",
  "strategies",
  "strategies/grid",
  "backtests",
  `backtests/${backtest}`,
];
const runs = 3;
/** A view is complete when it has requested nothing new for so many milliseconds. */
const quiet = 1000;

/**
 * Returns the milliseconds from the opening of a view to the end of its last request. Those that it repeats do not
 * count. Nor does a preview: that is a backtest of the stored history, which a new directory does not have.
 */
async function load(browser, url, view) {
  const { page, context } = await open(browser, { url });
  const seen = new Set();
  const pending = new Set();
  const began = performance.now();
  let ended = began;
  page.on("request", (r) => {
    const address = r.url().replace(/(since|until)_us=\d+/g, "");
    if (!seen.has(address) && !address.includes("/previews")) pending.add(r);
    seen.add(address);
  });
  for (const event of ["requestfinished", "requestfailed"])
    page.on(event, (r) => {
      if (pending.delete(r)) ended = performance.now();
    });
  await page.goto(`${url}/#/${view}`);
  await page.locator("main").waitFor();
  await until(`the view #/${view}`, () => pending.size === 0 && performance.now() - ended > quiet);
  await context.close();
  return ended - began;
}

const browser = await launch();
try {
  for (const view of views) {
    const best = [Infinity, Infinity];
    for (let run = 0; run < runs; run++)
      for (const [i, url] of [young, old].entries()) best[i] = Math.min(best[i], await load(browser, url, view));
    const [before, after] = best.map((ms) => ms.toFixed(0).padStart(5));
    const ratio = best[1] / best[0];
    console.log(`  #/${view.padEnd(22)} new ${before} ms, aged ${after} ms: ${ratio.toFixed(2)} times`);
    if (ratio > 2) process.exitCode = 1;
  }
} finally {
  await browser.close();
}
