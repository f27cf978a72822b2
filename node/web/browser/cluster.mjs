// Tests the page of a real cluster:
//
//   node browser/cluster.mjs '{"nodes": {"n1": "http://…", …}, "proxy": "http://…/bot1/", "off": "LTCUSDT", "takeover": 3000, "control": "http://…"}'
//
// The test opens the page of n1, and from the login on through the proxy. off is the only symbol that is not traded yet.
// takeover is the maximum time in milliseconds until the page shows a takeover. control is the URL of a server that kills and starts
// nodes, and creates and revokes tokens: POST /kill/NODE, /start/NODE, /token/ROLE, /revoke/ROLE.

import { check, desktop, launch, open, phone, run, sound, until } from "./lib.mjs";

const { nodes, proxy, off, takeover, control } = JSON.parse(process.argv[2]);
let url = nodes.n1 + "/";

const browser = await launch();
// The browser logs requests that the test expects to fail.
const { page, context, problems } = await open(browser, { url, expected: [/ERR_CONNECTION_REFUSED|WebSocket connection to .* failed|ERR_EMPTY_RESPONSE|status of 40[019]|status of 50[23]/, new RegExp(`another host: ${proxy}`)] });

async function command(path) {
  const response = await fetch(control + path, { method: "POST" });
  const text = await response.text();
  check(response.ok, `${path}: ${text}`);
  return text;
}

/** Returns the symbols in a node's card. */
const symbolsOf = (name) => page.locator(`[data-node=${name}] [data-symbol]`).evaluateAll((all) => all.map((e) => e.dataset.symbol));
const cards = () => page.evaluate(() => Object.fromEntries([...document.querySelectorAll("[data-node]")].map((card) =>
  [card.dataset.node, [...card.querySelectorAll("[data-symbol]")].map((e) => e.dataset.symbol)])));
const go = async (hash) => page.goto(url + hash);
const dialog = page.getByRole("dialog");
const price = () => page.locator("[data-price]").getAttribute("data-price");
const answer = (path) => page.evaluate(async (p) => (await fetch("api/v1" + p)).json(), path);
const naive = async () => (await answer(`/symbols/${off}`)).books.find((b) => b.book === "naive");
const others = Object.keys(nodes).filter((n) => n !== "n1");

let killed;
let tokens;

await run([
  ["the page shows the nodes with their symbols", async () => {
    await go("#/cluster");
    for (const n of Object.keys(nodes)) await page.locator(`[data-node=${n}]`).getByText("● alive").waitFor();
    await page.locator("[data-banner=open]").waitFor();
    const symbols = (await answer("/cluster/symbols")).map((s) => s.symbol).sort();
    await until("all symbols to be in a card", async () => Object.values(await cards()).flat().sort().join() === symbols.join());
    await sound(page, "cluster");
    await go("#/");
    await page.getByText("SIMULATED").waitFor();
    await page.getByLabel("Money in USDT").waitFor();
    await sound(page, "overview");
    await go("#/cluster");
  }],
  ["live trades, candles, orders and positions are shown", async () => {
    const [symbol] = await symbolsOf("n2"); // owned by another node
    await go(`#/symbols/${symbol}`);
    await page.locator(".chart canvas").first().waitFor();
    await page.getByLabel("Indicators").check();
    await page.getByText("No strategy of this symbol uses indicators.").waitFor();
    const seen = new Set();
    await until("five prices", async () => seen.add(await price()).size >= 6);
    await page.getByRole("table", { name: "Orders, latest first", exact: true }).getByRole("row").nth(1).waitFor();
    await page.getByRole("table", { name: "Positions" }).getByRole("row").nth(1).waitFor();
    for (const length of ["5m", "15m", "1h", "4h", "1d", "1m"]) await page.getByText(length, { exact: true }).click();
    await sound(page, "symbol");
  }],
  ["the user finds a symbol and starts trading it", async () => {
    await go("#/");
    await page.getByRole("searchbox").waitFor();
    await page.getByText("all", { exact: true }).click();
    await page.getByRole("searchbox").fill(off.toLowerCase());
    await page.getByRole("button", { name: `Start trading ${off}` }).click();
    await dialog.getByText("this can lose money").waitFor();
    await dialog.getByRole("button", { name: "Start trading" }).click();
    await page.getByRole("status").getByText(`naive trades ${off}`).waitFor();
    await page.getByRole("link", { name: off }).click();
    await page.getByRole("button", { name: "Shut down naive" }).waitFor();
    await page.getByRole("table", { name: "Positions" }).getByText(/buying|selling/).first().waitFor();
    await until("the node to know", async () => (await naive()).status === "on");
  }],
  ["a setting is changed", async () => {
    await page.getByRole("button", { name: "Settings of naive" }).click();
    await dialog.getByLabel(/^Budget/).fill("1500.5");
    await dialog.getByRole("button", { name: "Save 1 change" }).click();
    await dialog.waitFor({ state: "detached" });
    await until("the node to have the budget", async () => (await naive()).budget === "1500.5");
    await page.getByRole("button", { name: "Settings of naive" }).click();
    await dialog.getByLabel(/^Budget/).fill("-1");
    await dialog.getByRole("button", { name: "Save 1 change" }).click();
    await dialog.getByRole("alert").getByText("budget -1: want more than 0").waitFor();
    await dialog.getByRole("button", { name: "Cancel" }).click();
  }],
  ["trading is shut down", async () => {
    await page.getByRole("button", { name: "Shut down naive" }).click();
    await dialog.getByRole("button", { name: "Shut down" }).click();
    await dialog.waitFor({ state: "detached" });
    await until("trading to be shut down or off", async () => (await naive()).status !== "on");
    await page.getByRole("button", { name: "Start naive" }).waitFor();
  }],
  ["trading is halted with one click, and resumed", async () => {
    await page.getByRole("button", { name: "Halt trading" }).click();
    const banner = page.locator("[data-banner=halt]");
    await banner.waitFor();
    check((await answer("/account")).halt.level === "halt", "the node trades");
    await banner.getByRole("button", { name: "Resume" }).click();
    await dialog.getByRole("button", { name: "Resume" }).click();
    await banner.waitFor({ state: "detached" });
  }],
  ["a position is bought manually and closed", async () => {
    const symbol = (await answer("/cluster/symbols")).find((s) => s.node === "n2").symbol; // owned by another node
    await go(`#/symbols/${symbol}`);
    await page.getByRole("button", { name: `Buy ${symbol}` }).click();
    await dialog.getByLabel(/^Amount/).fill("50");
    const order = dialog.getByRole("button", { name: "Buy with SIMULATED" });
    await until("the order to be placed", async () => { // the book is new and waits for a first trade
      if ((await order.count()) > 0 && (await order.isEnabled())) await order.click();
      return (await dialog.count()) === 0;
    });
    const close = page.getByRole("button", { name: /Close position manual/ });
    await close.click();
    await dialog.getByRole("button", { name: "Close position" }).click();
    await dialog.waitFor({ state: "detached" });
    await close.waitFor({ state: "detached" });
  }],
  ["the symbols of a killed node move to other nodes in time", async () => {
    await go("#/cluster");
    killed = others.find((n) => n !== "n1");
    await until("the node to own something", async () => (await symbolsOf(killed)).length > 0);
    const theirs = await symbolsOf(killed);
    const start = Date.now();
    await command(`/kill/${killed}`);
    const moved = async () => {
      const at = await cards();
      const alive = Object.entries(at).filter(([n]) => n !== killed).flatMap(([, s]) => s);
      return theirs.every((s) => alive.includes(s));
    };
    await until("its symbols to be elsewhere", moved);
    const took = Date.now() - start;
    console.log(`the ${theirs.length} symbols of ${killed} were elsewhere on the page after ${took} ms`);
    check(took <= takeover, `that took ${took} ms, want at most ${takeover}`);
    await page.locator(".chip.fresh").first().waitFor();
    await page.locator(`[data-node=${killed}]`).getByText("✕ failed").waitFor();
    await page.getByRole("log").getByText(`from ${killed} (epoch`).first().waitFor();
    await sound(page, "a node is dead");
  }],
  ["the killed node rejoins", async () => {
    await command(`/start/${killed}`);
    await page.locator(`[data-node=${killed}]`).getByText("● alive").waitFor();
  }],
  ["a node is drained and undrained", async () => {
    const drained = others.find((n) => n !== killed);
    await page.getByRole("button", { name: `Drain ${drained}` }).click();
    await dialog.getByRole("button", { name: "Drain" }).click();
    await dialog.waitFor({ state: "detached" });
    await page.locator(`[data-node=${drained}]`).getByText("draining").waitFor();
    await until("the node to be empty", async () => (await symbolsOf(drained)).length === 0);
    await page.getByRole("button", { name: `Undrain ${drained}` }).click();
    await dialog.getByRole("button", { name: "Undrain" }).click();
    await page.getByRole("button", { name: `Drain ${drained}` }).waitFor();
  }],
  ["a symbol is moved and pinned", async () => {
    const [symbol] = await symbolsOf("n1");
    await go(`#/symbols/${symbol}`);
    await page.getByRole("button", { name: "Move" }).click();
    await dialog.getByLabel("Node").selectOption(killed);
    await dialog.getByText("Pin it there").click();
    await dialog.getByRole("button", { name: "Move" }).click();
    await dialog.waitFor({ state: "detached" });
    await go("#/cluster");
    await page.locator(`[data-node=${killed}] [data-symbol=${symbol}]`).getByText("pinned").waitFor();
  }],
  ["the failure is in the list of events", async () => {
    await go("#/events");
    await page.getByRole("searchbox").fill("failed");
    await page.getByRole("row").filter({ hasText: `${killed} has failed` }).waitFor();
    await sound(page, "events");
  }],
  ["a built-in strategy is tested on the trades that the node has stored", async () => {
    await go("#/strategies/naive");
    const symbol = (await answer("/cluster/symbols")).find((s) => s.node === "n1").symbol;
    await page.getByRole("combobox", { name: "Symbol" }).fill(symbol);
    await page.getByRole("combobox", { name: "Symbol" }).press("Enter");
    await page.getByRole("group", { name: "Test on" }).getByText("trades").click();
    await page.getByRole("img", { name: `Candles of ${symbol}` }).waitFor({ timeout: 60_000 });
  }],
  ["all views fit a phone", async () => {
    await page.setViewportSize(phone);
    for (const hash of ["#/", "#/cluster", `#/symbols/${off}`, "#/events", "#/strategies"]) {
      await go(hash);
      await page.locator("[data-connection=live]").waitFor();
      await sound(page, `${hash} on a phone`);
    }
    await page.setViewportSize(desktop);
  }],
  ["after the first token is created, the page requires a login", async () => {
    await go("#/cluster");
    tokens = { admin: await command("/token/admin") };
    const field = page.getByLabel("Token");
    await field.waitFor();
    await sound(page, "login");
    url = proxy;
    await go("#/cluster");
    await field.fill("hh_" + "0".repeat(43));
    await page.getByRole("button", { name: "Log in" }).click();
    await page.getByRole("alert").waitFor();
    check((await page.locator("[data-node]").count()) === 0, "the cluster is shown to a wrong token");
    await field.fill(tokens.admin);
    await page.getByRole("button", { name: "Log in" }).click();
    await page.locator("[data-node=n1]").waitFor();
    check(await page.getByRole("button", { name: "Drain n1" }).isEnabled(), "an admin may not drain");
    check((await page.evaluate(() => document.cookie)) === "", "scripts may read the cookie");
    const paths = (await context.cookies()).map((c) => c.path).join();
    check(paths === new URL(url).pathname, `the cookie is for ${paths}, and not only for the page`);
  }],
  ["behind the proxy, the page loads its icon and the workbench, and changes reach the node", async () => {
    await page.waitForFunction(() => document.querySelector(".brand img").naturalWidth > 0);
    await go("#/strategies");
    await page.getByRole("link", { name: "breakout" }).waitFor();
    await page.getByRole("button", { name: "Halt trading" }).click();
    await page.locator("[data-banner=halt]").getByRole("button", { name: "Resume" }).click();
    await dialog.getByRole("button", { name: "Resume" }).click();
    await page.getByRole("button", { name: "Halt trading" }).waitFor();
    await go("#/cluster");
  }],
  ["a token with the role read cannot change anything", async () => {
    const second = await open(browser, { url, expected: [/status of 40[13]/, /HTTP Authentication failed/] });
    await second.page.goto(url + `#/symbols/${off}`);
    await second.page.getByLabel("Token").fill(await command("/token/read"));
    await second.page.getByRole("button", { name: "Log in" }).click();
    const settings = second.page.getByRole("button", { name: "Settings of naive" });
    await settings.waitFor();
    check(await settings.isDisabled(), "a reader may change settings");
    const status = await second.page.evaluate(async (p) => (await fetch(p, { method: "PATCH", body: '{"streaming":false}', headers: { "Content-Type": "application/json" } })).status, `api/v1/symbols/${off}`);
    check(status === 403, `the node answers ${status} to a reader's change`);
    await command("/revoke/read");
    await second.page.getByLabel("Token").waitFor();
    check(second.problems.length === 0, `problems: ${second.problems.join("\n")}`);
    await second.context.close();
  }],
  ["the page shows that its own node is dead, and recovers when it is back", async () => {
    await command("/kill/n1");
    await page.locator("[data-banner=cut]").waitFor();
    check((await page.locator("[data-banner=cut]").getByRole("link").count()) > 0, "no way to the page of another node");
    await command("/start/n1");
    // The node's sessions are lost after a restart.
    const field = page.getByLabel("Token");
    await field.waitFor();
    await field.fill(tokens.admin);
    await field.press("Enter");
    await page.locator("[data-connection=live]").waitFor();
    await page.locator("[data-node=n1]").getByText("● alive").waitFor();
  }],
  ["the browser reported no problems", async () => check(problems.length === 0, problems.join("\n"))],
]);
await browser.close();
