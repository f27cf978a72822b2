// The steps of the overview, with a real cluster.

import { check, sound, until } from "../lib.mjs";
import { answer, buy, command, dialog, go, ownedBy, page, post } from "./window.mjs";

const health = page.getByRole("region", { name: "Health" });
const activity = page.getByRole("list", { name: "Latest activity" });
const short = (symbol) => symbol.replace(/USDT$/, "");

/** A symbol of n2, and the position that is bought of it by hand. */
let symbol;
let position;

export const steps = [
  [
    "the overview shows the kind of money, the profit, the strategies and the nodes",
    async () => {
      await go("#/");
      await page
        .getByRole("banner")
        .getByText(/Simulated/)
        .first()
        .waitFor();
      await page.locator("[data-profit]").getByText("USDT").waitFor();
      for (const node of ["n1", "n2", "n3"]) {
        for (const s of await ownedBy(node)) {
          await health.locator(`[data-node=${node}] [data-symbol=${s}]`).waitFor();
          await page.getByRole("table", { name: "Strategies" }).getByRole("link", { name: s }).waitFor();
        }
      }
      await sound(page, "overview");
    },
  ],
  [
    "a fill appears in Activity",
    async () => {
      [symbol] = await ownedBy("n2");
      await go("#/activity");
      await page.getByRole("searchbox").fill("manual");
      const bought = (list) =>
        list
          .getByRole("listitem")
          .filter({ hasText: new RegExp(`Bought ([\\d.,]+ )?${short(symbol)} at`) })
          .filter({ hasText: "manual" });
      position = await buy(symbol);
      await bought(page).waitFor();
      await go("#/");
      await page.getByRole("button", { name: "Orders", exact: true }).click();
      await bought(activity).waitFor();
    },
  ],
  [
    "the symbol of a killed node moves, and Health says how long it was not traded",
    async () => {
      await command("/kill/n2");
      const moved = health.locator(`.chip.moved[data-symbol=${symbol}]`);
      await moved.waitFor();
      await health.locator(`[data-node=n2].failed .chip.gone[data-symbol=${symbol}]`).waitFor();
      await health.getByText("n2 failed. Trading continues.").waitFor();
      await health.getByText(/took over its symbols? in /).waitFor();
      const taken = (await answer("/status")).symbols.filter((s) => s.takeover?.from === "n2");
      const pause = `${(Math.max(...taken.map((s) => s.takeover.pause_ms)) / 1000).toFixed(1)}\u00a0s`;
      await health.getByText(` in ${pause}, at `).waitFor();
      console.log(`the symbols of n2 were not traded for ${pause}`);
      const { node } = taken.find((s) => s.symbol === symbol);
      check((await moved.evaluate((e) => e.closest("[data-node]").dataset.node)) === node, `it is not on ${node}`);
      await page.getByRole("button", { name: "Cluster", exact: true }).click();
      await activity
        .getByText(`${node} took over ${short(symbol)}`)
        .first()
        .waitFor();
      await activity.getByText("n2 failed").first().waitFor();
      await sound(page, "a takeover");
    },
  ],
  [
    "a position is closed on its new node",
    async () => {
      const close = page.getByRole("button", { name: `Close position manual ${position.number} of ${symbol}` });
      await close.click();
      await dialog.getByRole("button", { name: "Close position" }).click();
      await dialog.waitFor({ state: "detached" });
      await close.waitFor({ state: "detached" });
      await page.getByRole("tab", { name: "Closed" }).click();
      await page.getByRole("row", { name: new RegExp(`^${symbol} manual #${position.number} .*manual`) }).waitFor();
      await page.getByRole("button", { name: "Orders", exact: true }).click();
      await activity.getByText(new RegExp(`Sold ${short(symbol)} at .* manual`)).waitFor();
    },
  ],
  [
    "the killed node comes back",
    async () => {
      await command("/start/n2");
      await health.locator("[data-node=n2]:not(.failed)").waitFor();
      // The steps of other views need symbols on each node.
      await until("n2 to own symbols again", async () => {
        await post("/cluster/rebalance", {});
        return (await ownedBy("n2")).length > 0;
      });
      await until("the moves to end", async () => (await answer("/cluster/symbols")).every((s) => !s.next));
    },
  ],
];
