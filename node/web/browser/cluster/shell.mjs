// The steps of the frame, and of the views Symbols and Activity, with a real cluster.

import { agree, check, desktop, open, phone, sound } from "../lib.mjs";
import { answer, browser, command, context, go, off, page, url, useProxy } from "./window.mjs";

let tokens;

export const steps = [
  [
    "trading is halted with one click, and resumed",
    async () => {
      await page.getByRole("button", { name: "Halt trading" }).click();
      const banner = page.locator("[data-banner=halt]");
      await page.locator("[data-banner=halt]:focus").waitFor();
      check((await answer("/account")).halt.level === "halt", "the node trades");
      await banner.getByRole("button", { name: "Resume" }).click();
      await agree(page, "Resume");
      await banner.waitFor({ state: "detached" });
      await page.locator("[aria-label='Halt trading']:focus").waitFor();
      await go("#/activity");
      await page.getByRole("button", { name: "Cluster", exact: true }).click();
      for (const text of ["Trading halted", "Trading resumed"]) await page.getByRole("list").getByText(text).waitFor();
      await page.getByRole("button", { name: "Changes", exact: true }).click();
      await page
        .getByText(/Resume by .*\(web UI\).*level halt → none/)
        .first()
        .waitFor();
    },
  ],
  [
    "all views fit a phone",
    async () => {
      await page.setViewportSize(phone);
      for (const hash of ["#/", "#/cluster", `#/symbols/${off}`, "#/symbols", "#/activity", "#/strategies"]) {
        await go(hash);
        await page.locator("[data-connection=live]").waitFor();
        await sound(page, `${hash} on a phone`);
      }
      await page.setViewportSize(desktop);
    },
  ],
  [
    "after the first token is created, the page requires a login",
    async () => {
      await go("#/cluster");
      tokens = { admin: await command("/token/admin") };
      const field = page.getByLabel("Token");
      await field.waitFor();
      await sound(page, "login");
      useProxy();
      await go("#/cluster");
      await field.fill(`hh_${"0".repeat(43)}`);
      await page.getByRole("button", { name: "Log in" }).click();
      await page.getByRole("alert").waitFor();
      check((await page.locator("[data-node]").count()) === 0, "the cluster is shown to a wrong token");
      await field.fill(tokens.admin);
      await page.getByRole("button", { name: "Log in" }).click();
      await page.locator("[data-node=n1]").waitFor();
      await page.getByRole("button", { name: "Actions for n1" }).click();
      check(await page.getByRole("menuitem", { name: /^Drain/ }).isEnabled(), "an admin may not drain");
      check((await page.evaluate(() => document.cookie)) === "", "scripts may read the cookie");
      const paths = (await context.cookies()).map((c) => c.path).join();
      check(paths === new URL(url).pathname, `the cookie is for ${paths}, and not only for the page`);
    },
  ],
  [
    "behind the proxy, the page loads its icon and the workbench, and changes reach the node",
    async () => {
      await page.waitForFunction(() => document.querySelector(".brand img").naturalWidth > 0);
      await go("#/strategies");
      await page.getByRole("button", { name: "Examples" }).waitFor();
      await page.getByRole("button", { name: "Halt trading" }).click();
      await page.locator("[data-banner=halt]").getByRole("button", { name: "Resume" }).click();
      await agree(page, "Resume");
      await page.getByRole("button", { name: "Halt trading" }).waitFor();
      await go("#/cluster");
    },
  ],
  [
    "a token with the read role cannot change anything",
    async () => {
      const second = await open(browser, { url, expected: [/status of 40[13]/, /HTTP Authentication failed/] });
      await second.page.goto(`${url}#/symbols/${off}`);
      await second.page.getByLabel("Token").fill(await command("/token/read"));
      await second.page.getByRole("button", { name: "Log in" }).click();
      const settings = second.page.getByRole("button", { name: "Settings for naive" });
      await settings.waitFor();
      check(await settings.isDisabled(), "a reader may change settings");
      const status = await second.page.evaluate(
        async (p) =>
          (
            await fetch(p, {
              method: "PATCH",
              body: '{"streaming":false}',
              headers: { "Content-Type": "application/json" },
            })
          ).status,
        `api/v1/symbols/${off}`,
      );
      check(status === 403, `the node answers ${status} to a reader's change`);
      await command("/revoke/read");
      await second.page.getByLabel("Token").waitFor();
      check(second.problems.length === 0, `problems: ${second.problems.join("\n")}`);
      await second.context.close();
    },
  ],
  [
    "the page shows that its own node is dead, and recovers when it is back",
    async () => {
      await command("/kill/n1");
      await page.locator("[data-banner=cut]").waitFor();
      check(
        (await page.locator("[data-banner=cut]").getByRole("link").count()) > 0,
        "no way to the page of another node",
      );
      await command("/start/n1");
      // The node's sessions are lost after a restart.
      const field = page.getByLabel("Token");
      await field.waitFor();
      await field.fill(tokens.admin);
      await field.press("Enter");
      await page.locator("[data-connection=live]").waitFor();
      await page.locator("[data-node=n1]").locator("[data-state=alive]").waitFor();
    },
  ],
];
