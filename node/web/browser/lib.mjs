// Functions for the scripts that control the page in a browser.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { chromium } from "playwright-core";

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/** The viewport sizes for tests and screenshots. */
export const desktop = { width: 1440, height: 900 };
const laptop = { width: 1280, height: 800 };
export const phone = { width: 390, height: 844 };

/** How long a step waits for something, in milliseconds. Tests run on busy machines. */
const patient = 60_000;

/** Starts the browser at the path in CHROMIUM, with the flags in CHROMIUM_FLAGS, a JSON array. */
export function launch() {
  return chromium.launch({ executablePath: process.env.CHROMIUM, args: JSON.parse(process.env.CHROMIUM_FLAGS) });
}

/**
 * Opens a window and collects its problems: uncaught errors, errors and warnings on the console, which
 * include failed requests, and requests to other hosts. Those that match a pattern in expected are ignored.
 */
export async function open(browser, { url, size = desktop, look = "light", expected = [] }) {
  const context = await browser.newContext({
    viewport: size,
    colorScheme: look,
    reducedMotion: "reduce",
    locale: "en-GB",
  });
  const page = await context.newPage();
  page.setDefaultTimeout(patient);
  const problems = [];
  const report = (text) => {
    if (!expected.some((pattern) => pattern.test(text))) problems.push(text);
  };
  page.on("console", (m) => {
    if (m.type() === "error" || m.type() === "warning") report(`${m.text()} ${m.location().url}`);
  });
  page.on("pageerror", (e) => report(`${e.stack}`));
  const origin = new URL(url).origin;
  page.on("request", (r) => {
    if (new URL(r.url()).origin !== origin && !r.url().startsWith("data:"))
      report(`a request to another host: ${r.url()}`);
  });
  return { page, context, problems };
}

/** Returns the accessibility violations that axe finds, as text. */
export async function faults(page) {
  // The page's Content-Security-Policy blocks injected script elements, but not evaluate.
  if (!(await page.evaluate(() => "axe" in globalThis))) await page.evaluate(axe);
  // axe is not in frames, so it must not ask them.
  const options = { resultTypes: ["violations"], iframes: false };
  const { violations } = await page.evaluate((options) => globalThis.axe.run(document, options), options);
  return violations.map(
    (v) =>
      `${v.impact}: ${v.help}: ${v.nodes
        .slice(0, 5)
        .map((n) => `${n.target} ${n.failureSummary}`)
        .join(" | ")}`,
  );
}

/**
 * Returns by how many pixels the page is wider than its window, or the content of a dialog wider than the
 * dialog.
 */
export function overflow(page) {
  return page.evaluate(() =>
    Math.max(
      ...[document.documentElement, ...document.querySelectorAll("dialog")].map((e) => e.scrollWidth - e.clientWidth),
    ),
  );
}

/**
 * Returns the controls that the window or an element around them cuts off. Scrolling down counts as being in sight, but
 * scrolling sideways does not.
 */
function outOfSight(page) {
  return page.evaluate(() => {
    const isCut = (control) => {
      const box = control.getBoundingClientRect();
      const isBeside = (left, right) => box.left < left - 1 || box.right > right + 1;
      let scrolls = false;
      for (let e = control; !e.matches("body, dialog, [popover]") && getComputedStyle(e).position !== "fixed";) {
        e = e.parentElement;
        const [{ overflowX, overflowY }, frame] = [getComputedStyle(e), e.getBoundingClientRect()];
        if (overflowX !== "visible" && isBeside(frame.left, frame.right)) return true;
        scrolls ||= overflowY === "auto";
        if (overflowY === "hidden" && !scrolls && box.bottom > frame.bottom + 1) return true;
      }
      return isBeside(0, innerWidth);
    };
    const all = (document.querySelector("dialog") ?? document).querySelectorAll("a, button, input, select, summary");
    const cut = [...all].filter((e) => e.checkVisibility() && !e.matches(".skip") && isCut(e));
    return cut.map((e) => e.getAttribute("aria-label") ?? e.textContent);
  });
}

/** Waits until every control is in sight at the widths of a laptop and of a phone. Charts need a moment to shrink. */
export async function inSight(page, what) {
  for (const size of [laptop, phone]) {
    await page.setViewportSize(size);
    await until(`the controls of ${what} to be in sight, ${size.width} wide`, async () => {
      const cut = await outOfSight(page);
      check(cut.length === 0, cut.join("; "));
      return true;
    });
    if (process.env.PICTURES && size === laptop)
      await page.screenshot({ path: join(process.env.PICTURES, `${what}-1280.png`) });
  }
}

export function check(holds, what) {
  if (!holds) throw new Error(what);
}

/** Checks that axe finds no violations and that all content fits the window. */
export async function sound(page, what) {
  const found = await faults(page);
  check(found.length === 0, `${what}: ${found.join("\n")}`);
  const wide = await overflow(page);
  check(wide <= 0, `${what}: ${wide} pixels wider than the window`);
}

/** Checks the page in both sizes and themes. If the variable PICTURES names a directory, it saves a picture of each there. */
export async function inspect(page, name) {
  await inSight(page, name);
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

/** Waits until holds returns true. An error that it throws counts as false. */
export async function until(what, holds, patience = patient) {
  const end = Date.now() + patience;
  let last = "";
  for (;;) {
    try {
      if (await holds()) return;
    } catch (e) {
      last = `: ${e.message}`;
    }
    if (Date.now() > end) throw new Error(`still waiting for ${what}${last}`);
    await new Promise((resolve) => setTimeout(resolve, 25));
  }
}

/** Submits the dialog, and accepts its forecasts. With a real node, they depend on the prices and on the machine's load. */
export async function agree(page, name) {
  const dialog = page.locator("dialog");
  await dialog.getByRole("button", { name, exact: true }).click();
  const again = dialog.getByRole("button", { name: / (anyway|now|and buy|and open|and sell)$/, disabled: false });
  await until("the dialog to close", async () => {
    if (await again.isVisible()) await again.click({ timeout: 2000 });
    return (await dialog.count()) === 0;
  });
}

/**
 * Returns the steps of the views that the variable VIEWS names, such as "overview,symbol", or else of all. Of
 * those, STEPS selects the ones whose names match it.
 */
export function selected(views) {
  const names = process.env.VIEWS?.split(",") ?? Object.keys(views);
  for (const name of names) check(name in views, `VIEWS names ${name}, want some of ${Object.keys(views)}`);
  return names.flatMap((name) => views[name]).filter(([name]) => new RegExp(process.env.STEPS ?? "").test(name));
}

/** Runs named steps in order. After a failure it stops, unless the steps are independent. */
export async function run(steps, { independent = false } = {}) {
  let failed = 0;
  for (const [name, step] of steps) {
    const start = Date.now();
    try {
      await step();
    } catch (e) {
      console.log(`FAIL ${name}\n${e.stack}`);
      failed++;
      if (independent) continue;
      break;
    }
    console.log(`ok ${name} (${Date.now() - start} ms)`);
  }
  process.exitCode = failed > 0 ? 1 : 0;
}
