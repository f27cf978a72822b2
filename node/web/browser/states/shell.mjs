// The steps of the frame, and of the views Symbols and Activity, with a fake node.

import { tell } from "../fake.mjs";
import { check, phone, sound, until } from "../lib.mjs";
import { fits, smooth, url, within } from "./within.mjs";

export const steps = [
  fits("activity", "#/activity", "is the leader"),
  fits("symbols", "#/symbols", "Unrealized"),
  [
    "the login refuses an invalid token and accepts a valid one",
    () =>
      within(
        (w) => {
          w.session = { ...w.session, access: "none", role: "none", tokens: true };
          w.tokens = { hh_good: { role: "trade", name: "desk" } };
        },
        async (page) => {
          const field = page.getByLabel("Token");
          await field.waitFor();
          await sound(page, "login");
          check((await page.getByRole("navigation").count()) === 0, "the navigation is shown before the login");
          await field.fill("hh_bad");
          await page.getByRole("button", { name: "Log in" }).click();
          await page.getByRole("alert").getByText("no such token").waitFor();
          await field.fill("hh_good");
          await field.press("Enter");
          await page.getByText("Logged in as desk with the trade role").waitFor();
          await page.getByRole("heading", { name: "n2" }).waitFor();
          await page.getByRole("button", { name: "Preferences" }).click();
          await page.getByRole("button", { name: "Log out" }).click();
          await field.waitFor();
          check((await page.getByRole("heading", { name: "n2" }).count()) === 0, "the cluster is still shown");
        },
        { at: "#/cluster", expected: [/401/] },
      ),
  ],
  [
    "the login of a cluster without tokens explains how to create the first one",
    () =>
      within(
        (w) => {
          w.session = { ...w.session, access: "none", role: "none", tokens: false };
        },
        async (page) => {
          await page.getByText("hedgehog token create NAME --role admin").waitFor();
        },
      ),
  ],
  [
    "the login explains what to do about a lost token",
    () =>
      within(
        (w) => {
          w.session = { ...w.session, access: "none", role: "none", tokens: true };
        },
        async (page) => {
          await page.getByText("Lost your token?").click();
          await page.getByText("hedgehog node --revoke-tokens").waitFor();
          await sound(page, "a lost token");
        },
        { size: phone },
      ),
  ],
  [
    "actions that the role does not allow are disabled, with the reason",
    () =>
      within(
        (w) => {
          w.session = { ...w.session, access: "session", role: "read", name: "guest", tokens: true };
        },
        async (page) => {
          await page.getByRole("button", { name: "Stop naive" }).click();
          const stop = page.getByRole("menuitem", { name: /^Stop now/ });
          await stop.waitFor();
          check(await stop.isDisabled(), "a reader may stop");
          check((await stop.getAttribute("title")).includes("needs the trade role"), "no reason is given");
          await page.getByText("with the read role: changes need the trade or admin role").waitFor();
          check((await page.getByRole("button", { name: "Halt trading" }).count()) === 0, "a reader may halt trading");
          await page.goto(`${url}#/cluster`);
          await page.getByRole("button", { name: "Actions for n2" }).click();
          const drain = page.getByRole("menuitem", { name: /^Drain/ });
          await drain.waitFor();
          check(await drain.isDisabled(), "a reader may drain");
        },
        { at: "#/symbols/XRPUSDT" },
      ),
  ],
  [
    "the login appears when the session is revoked",
    () =>
      within(
        (w) => {
          w.session = { ...w.session, access: "session", role: "read", name: "guest", tokens: true };
        },
        async (page, w) => {
          await page.getByText("Logged in as guest with the read role").waitFor();
          w.session = { ...w.session, access: "none", role: "none", name: "" };
          w.sockets.at(-1).close({ code: 1008 });
          await page.getByLabel("Token").waitFor();
        },
      ),
  ],
  [
    "a lost connection is shown, and restored automatically",
    () =>
      within(
        () => {},
        async (page, w) => {
          const banner = page.locator("[data-banner=cut]");
          await page.locator("[data-connection=live]").waitFor();
          check((await banner.count()) === 0, "the banner is there before");
          w.live = false;
          w.sockets.at(-1).close({ code: 1001 });
          await banner.waitFor();
          const text = await banner.textContent();
          check(
            /No connection to n1\. The data on this page is from \d+\ss ago/.test(text),
            `the banner says: ${text}`,
          );
          check((await banner.getByRole("link", { name: "n2" }).count()) === 1, "no link to another node's page");
          await page.getByRole("status").getByText("Connection lost").waitFor({ state: "attached" });
          await page.waitForFunction(() => parseInt(document.querySelector("[data-heard]").textContent, 10) >= 2);
          await sound(page, "cut off");
          w.live = true;
          await page.locator("[data-connection=live]").waitFor();
          await banner.waitFor({ state: "detached" });
        },
        { size: phone },
      ),
  ],
  [
    "a node that sends nothing counts as disconnected",
    () =>
      within(
        () => {},
        async (page, w) => {
          await page.locator("[data-connection=live]").waitFor();
          w.live = false;
          w.silent = true;
          await page.locator("[data-banner=cut]").waitFor();
        },
      ),
  ],
  [
    "nodes that do not answer, a lost quorum and critical problems are shown on every view",
    () =>
      within(
        (w) => {
          w.missing = ["n2"];
          w.overview.account.money = "real"; // the widest badge
          w.cluster.quorum = false;
          w.overview.issues.unshift({
            severity: "critical",
            kind: "exchange",
            node: "n1",
            text: "The exchange's symbols cannot be read: dial tcp: refused.",
          });
        },
        async (page, w) => {
          await page.getByRole("contentinfo").getByText("No answer from n2").waitFor();
          await page.locator("[data-banner=quorum]").waitFor();
          await page.getByRole("link", { name: /1\sproblem: .*dial tcp: refused/ }).waitFor();
          await sound(page, "warnings");
          await page.setViewportSize(phone);
          await sound(page, "warnings on a phone");
          w.missing = [];
          w.cluster = { ...w.cluster, quorum: true };
          w.overview.issues.shift();
          tell(w);
          await until(
            "no warning",
            async () => (await page.locator("[data-banner], [data-critical], .foot .warn").count()) === 0,
          );
        },
        { at: "#/cluster" },
      ),
  ],
  [
    "an engaged brake is released from the banner",
    () =>
      within(
        (w) => {
          w.overview.issues.unshift({ severity: "critical", kind: "brake", symbol: "XRPUSDT", text: "The brake." });
        },
        async (page, w) => {
          const banner = page.locator("[data-banner=brake]");
          await banner.getByText("XRPUSDT").waitFor();
          await sound(page, "the brake's banner");
          await banner.getByRole("button", { name: "Resume" }).click();
          await page.getByRole("dialog").getByRole("button", { name: "Resume" }).click();
          await until("a request to resume", () => w.overview.account.halt.by === "anna");
        },
        { at: "#/cluster" },
      ),
  ],
  [
    "the footer says that access is open, and how to require a login",
    () =>
      within(
        () => {},
        async (page) => {
          await page.getByRole("contentinfo").getByText("No login is required on this machine").waitFor();
          await page.getByRole("button", { name: "Require one" }).click();
          await page.getByRole("dialog").getByText("hedgehog token create NAME --role admin").waitFor();
          await sound(page, "require a login");
        },
      ),
  ],
  [
    "there is only one banner",
    () =>
      within(
        (w) => {
          w.overview.account.halt = { level: "halt" };
        },
        async (page, w) => {
          const shown = (id) =>
            until(
              `only the banner ${id}`,
              async () => (await page.locator("[data-banner]").getAttribute("data-banner")) === id,
            );
          await page.locator("[data-connection=live]").waitFor();
          await shown("halt");
          w.cluster.quorum = false;
          tell(w);
          await shown("quorum");
          w.live = false;
          w.sockets.at(-1).close({ code: 1001 });
          await shown("cut");
          await page.getByRole("link", { name: "Offline" }).waitFor();
        },
        { at: "#/activity" },
      ),
  ],
  [
    "the top bar names lively prices and counts the nodes, also on a phone",
    () =>
      within(
        (w) => {
          Object.assign(w.overview.account, { money: "simulated", prices: "lively" });
          w.cluster.nodes[1].state = "failed";
        },
        async (page) => {
          await page.getByRole("banner").getByText("Simulated prices · demo only").waitFor();
          await page.getByRole("link", { name: "2 of 3 nodes" }).waitFor();
          await page.setViewportSize(phone);
          await sound(page, "top bar");
        },
        { at: "#/activity" },
      ),
  ],
  [
    "the activity is filtered and searched",
    () =>
      within(
        () => {},
        async (page) => {
          const [move, sale] = [page.getByText("n2 took over"), page.getByText(/Sold [\d.]+ XRP/).first()];
          await move.waitFor();
          await sale.waitFor();
          await page.getByRole("button", { name: "Orders" }).click();
          await move.waitFor({ state: "detached" });
          await page.getByRole("button", { name: "All" }).click();
          await page.getByRole("searchbox").fill("xrp n2");
          await move.waitFor();
          await sale.waitFor({ state: "detached" });
        },
        { at: "#/events" },
      ),
  ],
  [
    "the activity shows who changed what as text, and finds older fills",
    () =>
      within(
        (w) => {
          w.found = { "/positions/fills dip": [{ ...w.positionFills[0], book: "dip", quantity: "77" }] };
        },
        async (page) => {
          await page.getByRole("button", { name: "Changes" }).click();
          await page.getByText(/by alice \(CLI\).*stop-loss 5% → 0%/).waitFor();
          await page.getByText("<img src=x onerror=alert(1)>").waitFor();
          await page.getByRole("button", { name: "All" }).click();
          await page.getByRole("searchbox").fill("dip");
          await page.getByText("Bought 77 XRP").waitFor();
        },
        { at: "#/activity" },
      ),
  ],
  [
    "the search finds symbols that are not active, and the menu of a row works by keyboard",
    () =>
      within(
        () => {},
        async (page, w) => {
          await page
            .getByRole("row", { name: /^XRP\s?USDT.*grid, naive.*1\sposition.*trades, candles, orders.*n2/ })
            .waitFor();
          check((await page.getByRole("link", { name: "XRPETH" }).count()) === 0, "an inactive symbol is listed");
          await page.getByRole("searchbox").fill("xrp/eth");
          const actions = page.getByRole("button", { name: "Actions for XRPETH" });
          await actions.press("Enter");
          await sound(page, "menu");
          await page.keyboard.press("Escape");
          await page.getByRole("menu").waitFor({ state: "detached" });
          await page.keyboard.press("Enter");
          await page.getByRole("menu").waitFor();
          await page.keyboard.press("ArrowDown");
          await page.keyboard.press("Enter");
          await page.getByRole("dialog").getByLabel("Record trades and candles").uncheck();
          await page.getByRole("dialog").getByRole("button", { name: "Save" }).click();
          await page.getByText("recording settings of XRPETH are saved").waitFor();
          const sent = JSON.stringify(w.changed.at(-1)[2]);
          check(sent === '{"collect_trade_events":false,"collect_ohlc":false}', sent);
        },
        { at: "#/symbols" },
      ),
  ],
  [
    "one click halts trading; the stronger levels and resuming need a confirmation",
    () =>
      within(
        (w) => {
          w.overview.account.money = "real";
        },
        async (page, w) => {
          await page.getByText("Real money · Binance").first().waitFor();
          await page.getByRole("button", { name: "Halt trading" }).click();
          const banner = page.locator("[data-banner=halt]");
          await banner.getByText("Halted by anna").waitFor();
          await banner.getByText("open buy orders are cancelled").waitFor();
          check(w.overview.account.halt.level === "halt", JSON.stringify(w.overview.account.halt));
          await sound(page, "halted");
          const dialog = page.getByRole("dialog");
          await banner.getByRole("button", { name: "Sell everything" }).click();
          await dialog.getByText("This closes all positions").waitFor();
          await dialog.getByText("Real money").waitFor();
          await sound(page, "sell everything");
          check(w.overview.account.halt.level === "halt", "sold without a confirmation");
          await dialog.getByRole("button", { name: "Sell everything" }).click();
          await banner.getByText("all positions are being closed").waitFor();
          await banner.getByRole("button", { name: "Resume" }).click();
          check(w.overview.account.halt.level === "sell", "resumed without a confirmation");
          await dialog.getByRole("button", { name: "Resume" }).click();
          await banner.waitFor({ state: "detached" });
          await page.getByRole("button", { name: "Halt trading" }).waitFor();
        },
        { at: "#/events" },
      ),
  ],
  [
    "a thousand symbols are sorted and searched without delay",
    () =>
      within(
        (w) => {
          const [first] = w.status.symbols;
          w.status.symbols = Array.from({ length: 1000 }, (_, i) => ({
            ...first,
            symbol: `S${i}USDT`,
            open_positions: (i * 7) % 1000,
          }));
          w.profits = w.status.symbols.map((s, i) => ({
            ...w.profits[1],
            symbol: s.symbol,
            realized: String(i),
            unrealized: "0",
          }));
        },
        async (page, w) => {
          const table = page.getByRole("table", { name: "Symbols" });
          await until("all rows", async () => (await table.getAttribute("aria-rowcount")) === "1001");
          check((await table.getByRole("row").count()) < 100, "rows are rendered that nobody sees");
          await page.getByRole("group", { name: "Symbols", exact: true }).press("End");
          await table.getByRole("link", { name: "S9USDT" }).waitFor();
          await page.keyboard.press("Home");
          await table.getByRole("button", { name: "Profit", exact: true }).click();
          await until("the largest profit to be the first", async () =>
            (await table.getByRole("row").nth(1).textContent()).startsWith("S999USDT"),
          );
          await smooth(page, w);
          await page.getByRole("searchbox").fill("s12u");
          await until("one row", async () => (await table.getByRole("row").count()) === 2);
        },
        { at: "#/symbols" },
      ),
  ],
  [
    "the browser's back button closes an open dialog",
    () =>
      within(
        () => {},
        async (page, w) => {
          await page.getByRole("link", { name: "Activity", exact: true }).click();
          await page.getByRole("heading", { name: "Activity", level: 1 }).waitFor();
          await page.getByRole("link", { name: "Symbols", exact: true }).click();
          await page.getByRole("button", { name: "Actions for XRPUSDT" }).click();
          await page.getByRole("menuitem", { name: /^Recording/ }).click();
          await page.getByRole("dialog").waitFor();
          await page.goBack();
          await page.getByRole("heading", { name: "Activity", level: 1 }).waitFor();
          await page.getByRole("dialog").waitFor({ state: "detached" });
          check(w.changed.length === 0, "something was changed");
        },
      ),
  ],
  [
    "the page can be used with the keyboard, and the focus is visible",
    () =>
      within(
        () => {},
        async (page) => {
          await page.locator("[data-connection=live]").waitFor();
          await page.keyboard.press("Tab");
          const skip = page.getByText("Skip to the content");
          check(
            await skip.evaluate((e) => e === document.activeElement && e.getBoundingClientRect().left >= 0),
            "the first link is not the one to the content",
          );
          await page.keyboard.press("Enter");
          check(
            await page.evaluate(() => document.activeElement.id === "main"),
            "the link does not lead to the content",
          );
          const activity = page.getByRole("link", { name: "Activity", exact: true });
          await activity.focus();
          check(
            await activity.evaluate((e) => getComputedStyle(e).outlineStyle !== "none"),
            "the focus is not visible",
          );
          await page.keyboard.press("Enter");
          await page.getByRole("heading", { name: "Activity", level: 1 }).waitFor();
          await until("the focus to follow", () => page.evaluate(() => document.activeElement.id === "main"));
          await until("the title to follow", async () => (await page.title()).startsWith("Activity"));
        },
      ),
  ],
  [
    "the chosen theme is kept",
    () =>
      within(
        () => {},
        async (page) => {
          const background = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
          const light = await background();
          await page.getByRole("button", { name: "Preferences" }).click();
          await sound(page, "preferences");
          await page.getByRole("button", { name: "Dark" }).click();
          const dark = await background();
          check(light !== dark, `the background is still ${light}`);
          await page.reload();
          await page.getByRole("button", { name: "Preferences" }).click();
          await page.getByRole("button", { name: "Dark", pressed: true }).waitFor();
          check((await background()) === dark, "not kept");
        },
      ),
  ],
];
