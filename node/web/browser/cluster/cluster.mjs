// The steps of the view Cluster, with a real cluster.

import { agree, sound, until } from "../lib.mjs";
import { answer, command, dialog, go, nodes, ownedBy, page } from "./window.mjs";

/** Returns the symbols in a node's card. */
const symbolsOf = (name) =>
  page.locator(`[data-node=${name}] [data-symbol]`).evaluateAll((all) => all.map((e) => e.dataset.symbol));
const cards = () =>
  page.evaluate(() =>
    Object.fromEntries(
      [...document.querySelectorAll("[data-node]")].map((card) => [
        card.dataset.node,
        [...card.querySelectorAll("[data-symbol]")].map((e) => e.dataset.symbol),
      ]),
    ),
  );
const others = Object.keys(nodes).filter((n) => n !== "n1");

/** Chooses an item in the menu of a node or a symbol. */
async function choose(of, name) {
  await page.getByRole("button", { name: `Actions for ${of}` }).click();
  await page.getByRole("menuitem", { name }).click();
}

let killed;

export const steps = [
  [
    "the page shows the nodes with their symbols",
    async () => {
      await go("#/cluster");
      for (const n of Object.keys(nodes))
        await page.locator(`[data-node=${n}]`).locator("[data-state=alive]").waitFor();
      await page.getByText("No login is required on this machine").waitFor();
      const symbols = (await answer("/cluster/symbols")).map((s) => s.symbol).sort();
      await until(
        "all symbols to be in a card",
        async () =>
          Object.values(await cards())
            .flat()
            .sort()
            .join() === symbols.join(),
      );
      await sound(page, "cluster");
    },
  ],
  [
    "the symbols of a killed node move to other nodes in time",
    async () => {
      await go("#/cluster");
      [killed] = others;
      await until("the node to own something", async () => (await symbolsOf(killed)).length > 0);
      const theirs = await symbolsOf(killed);
      await command(`/kill/${killed}`);
      // How soon the cluster takes over depends on the load of the machine.
      await until("the cluster to take over", async () => (await ownedBy(killed)).length === 0);
      const start = Date.now();
      const moved = async () => {
        const at = await cards();
        const alive = Object.entries(at)
          .filter(([n]) => n !== killed)
          .flatMap(([, s]) => s);
        return theirs.every((s) => alive.includes(s));
      };
      await until("its symbols to be elsewhere", moved);
      const took = Date.now() - start;
      console.log(`the ${theirs.length} symbols of ${killed} were elsewhere on the page ${took} ms after the takeover`);
      for (const s of theirs) await page.locator(`.chip.moved[data-symbol=${s}]`).waitFor();
      await page
        .locator(`[data-node=${killed}]`)
        .getByText(/^failed/)
        .waitFor();
      await page.getByRole("log").getByText(`from ${killed} (epoch`).first().waitFor();
      await sound(page, "a node is dead");
    },
  ],
  [
    "the killed node rejoins",
    async () => {
      await command(`/start/${killed}`);
      await page.locator(`[data-node=${killed}]`).locator("[data-state=alive]").waitFor();
    },
  ],
  [
    "a node is drained and undrained",
    async () => {
      const drained = others.find((n) => n !== killed);
      await choose(drained, /^Drain/);
      await dialog.getByRole("button", { name: "Drain" }).click();
      await dialog.waitFor({ state: "detached" });
      await page.locator(`[data-node=${drained}]`).getByText("draining").waitFor();
      await until("the node to be empty", async () => (await symbolsOf(drained)).length === 0);
      await choose(drained, /^Undrain/);
      await dialog.getByRole("button", { name: "Undrain" }).click();
      await dialog.waitFor({ state: "detached" });
      await page.locator(`[data-node=${drained}]`).getByText("draining").waitFor({ state: "detached" });
    },
  ],
  [
    "a symbol is moved and pinned",
    async () => {
      await until("the moves to end", async () => (await answer("/cluster/symbols")).every((s) => !s.next));
      const [symbol] = await ownedBy("n1");
      await go("#/symbols");
      await choose(symbol, /^Move/);
      await dialog.getByLabel("Node").selectOption(killed);
      await dialog.getByText("Pin it there").click();
      await agree(page, "Move");
      await go("#/cluster");
      await page.locator(`[data-node=${killed}] [data-symbol=${symbol}]`).getByText("pinned").waitFor();
    },
  ],
  [
    "the failure is in the activity",
    async () => {
      await go("#/events");
      await page.getByRole("searchbox").fill("failed");
      await page
        .getByRole("listitem")
        .filter({ hasText: `${killed} failed` })
        .first()
        .waitFor();
      await sound(page, "events");
    },
  ],
];
