// Takes screenshots of every view of a real cluster's page, at desktop and phone width, light and dark, and
// stores them in the directory PICTURES:
//
//   node browser/screenshots.mjs '{"nodes": {"n1": "http://…"}, "control": "http://…"}'
//
// Without control, it skips the screenshots for which it must kill a node or create a token.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { desktop, launch, open, phone, until } from "./lib.mjs";

const { nodes, control } = JSON.parse(process.argv[2]);
const into = process.env.PICTURES;
const url = nodes.n1 + "/";
mkdirSync(into, { recursive: true });
const browser = await launch();

const windows = [];
for (const [width, size] of Object.entries({ desktop, phone })) {
  for (const look of ["light", "dark"]) windows.push({ name: `${width}-${look}`, ...(await open(browser, { url, size, look })) });
}

/** Opens a view in every window, prepares it, and takes a screenshot of each. */
async function picture(name, hash, prepare = async () => {}, options = {}) {
  for (const w of windows) {
    await w.page.goto(url + hash);
    await prepare(w.page);
    await w.page.evaluate(() => document.fonts.ready);
    await w.page.screenshot({ path: join(into, `${name}-${w.name}.png`), ...options });
    console.log(`${name}-${w.name}.png`);
  }
}

const command = async (path) => (await fetch(control + path, { method: "POST" })).text();
const hide = async (page) => {
  const button = page.getByRole("button", { name: "Hide the note" });
  await page.locator("[data-connection=live]").waitFor();
  if (await button.isVisible()) await button.click();
};
const dialog = (page) => page.getByRole("dialog");

await windows[0].page.goto(url);
// A symbol of which this node has stored trades.
const { symbol } = (await windows[0].page.evaluate(async () => (await fetch("/api/v1/cluster/symbols")).json())).find((s) => s.node === "n1");
const whole = { fullPage: true };

await picture("open", "#/cluster", (page) => page.locator("[data-node=n1]").waitFor());
await picture("overview", "#/", async (page) => {
  await hide(page);
  await page.locator(".chart canvas").first().waitFor();
}, whole);
await picture("cluster", "#/cluster", (page) => page.locator("[data-node=n1]").waitFor(), whole);
await picture("symbol", `#/symbols/${symbol}`, async (page) => {
  await page.locator(".chart canvas").first().waitFor();
  await page.locator(".figures").waitFor();
  await until("trades", async () => (await page.getByRole("table", { name: "The latest market trades" }).getByRole("row").count()) > 15);
});
await picture("symbol-all", `#/symbols/${symbol}`, (page) => page.getByRole("table", { name: "Orders, latest first", exact: true }).waitFor(), whole);
await picture("settings", `#/symbols/${symbol}`, async (page) => {
  await page.getByRole("button", { name: "Settings of" }).first().click();
  await dialog(page).getByLabel(/^Budget/).fill("2500");
});
await picture("events", "#/events", (page) => page.getByRole("table").waitFor());
await picture("strategies", "#/strategies", (page) => page.getByRole("link", { name: "breakout" }).waitFor());
await picture("workbench", "#/strategies/cross.star", async (page) => {
  await page.getByRole("combobox", { name: "Symbol" }).fill(symbol);
  await page.getByRole("combobox", { name: "Symbol" }).press("Enter");
  await page.getByRole("group", { name: "Show" }).getByText("History").click();
  await page.getByRole("button", { name: "Download" }).click();
  await page.getByText(/^Downloaded/).waitFor();
  await page.getByRole("group", { name: "Show" }).getByText("Result").click();
  await page.getByRole("button", { name: "Show trade" }).first().waitFor();
});
await picture("drain", "#/cluster", async (page) => {
  await page.getByRole("button", { name: "Drain n3" }).click();
  await dialog(page).getByRole("list", { name: "Planned moves" }).waitFor();
});
if (control) {
  for (const w of windows) {
    await w.page.getByRole("button", { name: "Cancel" }).click();
    await w.page.locator("[data-node=n2] [data-symbol]").first().waitFor();
  }
  await command("/kill/n2");
  for (const w of windows) {
    await until("the takeover", async () => (await w.page.locator("[data-node=n2] [data-symbol]").count()) === 0);
    await w.page.screenshot({ path: join(into, `takeover-${w.name}.png`) });
  }
  await command("/start/n2");
  for (const w of windows) {
    await w.page.goto(url + "#/cluster");
    await w.page.locator("[data-node=n1]").waitFor();
  }
  await command("/kill/n1");
  for (const w of windows) {
    await w.page.waitForFunction(() => parseInt(document.querySelector("[data-heard]")?.textContent) >= 3);
    await w.page.screenshot({ path: join(into, `cut-${w.name}.png`) });
  }
  await command("/start/n1");
  await command("/token/admin");
  await picture("login", "#/", (page) => page.getByLabel("Token").waitFor());
}
await browser.close();
