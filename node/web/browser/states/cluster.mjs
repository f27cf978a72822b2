// The steps of the view Cluster, with a fake node.

import { tell } from "../fake.mjs";
import { check, phone, sound, until } from "../lib.mjs";
import { fits, within } from "./within.mjs";

/** Makes the cluster one of five nodes with 400 symbols. */
function enlarge(w) {
  const [[node], [owned], [status]] = [w.cluster.nodes, w.symbols, w.status.symbols];
  w.cluster.nodes.push({ ...node, name: "n4", role: "voter" }, { ...node, name: "n5", role: "voter", state: "failed" });
  w.symbols = Array.from({ length: 400 }, (_, i) => ({ ...owned, symbol: `S${i}USDT`, node: `n${1 + (i % 4)}` }));
  w.status.symbols = w.symbols.map(({ symbol, node }) => ({ ...status, symbol, node }));
}

export const steps = [
  fits("cluster", "#/cluster", "Quorum"),
  [
    "the figures of the summary stand apart on a phone",
    () =>
      within(
        () => {},
        async (page) => {
          await page.getByText("3 of 4").waitFor();
          const boxes = await page
            .locator(".ticker .figures > div")
            .evaluateAll((all) => all.map((e) => e.getBoundingClientRect().toJSON()));
          const touches = (b, i) => i > 0 && b.top === boxes[i - 1].top && b.left - boxes[i - 1].right < 12;
          check(boxes.length === 5 && !boxes.some(touches), JSON.stringify(boxes));
        },
        { at: "#/cluster", size: phone },
      ),
  ],
  [
    "five nodes with 400 symbols fit the window",
    () =>
      within(
        enlarge,
        async (page) => {
          await page.getByText("400 of 400").waitFor();
          check(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight), "the page scrolls");
          await sound(page, "400 symbols");
        },
        { at: "#/cluster" },
      ),
  ],
  [
    "without a quorum, no leader is named and no symbol counts as traded",
    () =>
      within(
        () => {},
        async (page, w) => {
          const summary = page.getByRole("region", { name: "Summary" });
          await summary.getByText(/Quorum\s*Yes\s*Leader\s*n1\s*Symbols traded\s*3 of 4/).waitFor();
          w.cluster.quorum = false;
          tell(w);
          await summary.getByText(/Quorum\s*No\s*Leader\s*–\s*Symbols traded\s*0 of 4/).waitFor();
          check((await page.locator("[data-node]").getByText("Leader").count()) === 0, "a node is called the leader");
          check(
            (await page.getByRole("img", { name: "traded", exact: true }).count()) === 0,
            "a symbol is called traded",
          );
        },
        { at: "#/cluster" },
      ),
  ],
  [
    "the summary says how many nodes may fail, and a node says what is wrong with it",
    () =>
      within(
        () => {},
        async (page, w) => {
          const summary = page.getByRole("region", { name: "Summary" });
          await summary.getByText(/Nodes that may fail\s*1/).waitFor();
          w.cluster.nodes[1].faults = [{ kind: "exchange", text: "the exchange does not answer" }];
          Object.assign(w.cluster.nodes[2], {
            excluded: true,
            faults: [{ kind: "rejoining", text: "it has a new disk" }],
          });
          tell(w);
          await summary.getByText(/Nodes that may fail\s*0/).waitFor();
          await page.locator("[data-node=n2]").getByText("Unhealthy").waitFor();
          await page.locator("[data-node=n2]").getByText("The exchange does not answer").waitFor();
          await page.locator("[data-node=n3]").getByText("Excluded").waitFor();
          await sound(page, "faults");
        },
        { at: "#/cluster" },
      ),
  ],
  [
    "a node without a lease is marked",
    () =>
      within(
        () => {},
        async (page, w) => {
          await page.locator("[data-node=n2]").getByRole("img", { name: "traded", exact: true }).waitFor();
          check((await page.locator("[data-node]").getByText("Cannot trade").count()) === 0, "it is marked too early");
          w.status = {
            ...w.status,
            symbols: w.status.symbols.map((s) => (s.node === "n2" ? { ...s, lease_ms: undefined } : s)),
          };
          tell(w);
          await page.locator("[data-node=n2]").getByText("Cannot trade").waitFor();
          check(
            (await page.locator("[data-node]").getByText("Cannot trade").count()) === 1,
            "other nodes are marked too",
          );
        },
        { at: "#/cluster" },
      ),
  ],
  [
    "a symbol that moves is highlighted on its new node",
    () =>
      within(
        () => {},
        async (page, w) => {
          const chip = (name) => page.locator(`[data-node=${name}] [data-symbol=BTCUSDT]`);
          await chip("n1").waitFor();
          check(!(await chip("n1").getAttribute("class")).includes("moved"), "highlighted without a move");
          w.symbols = w.symbols.map((s) => (s.symbol === "BTCUSDT" ? { ...s, node: "n3", epoch: 4 } : s));
          Object.assign(w.status.symbols[0], {
            node: "n3",
            takeover: { from: "n1", reason: "handover", time_us: Date.now() * 1000 },
          });
          w.events = [
            {
              time_us: Date.now() * 1000,
              kind: "owner",
              node: "n3",
              symbol: "BTCUSDT",
              text: "moved here from n1 (epoch 4)",
            },
          ];
          tell(w);
          await chip("n3").waitFor();
          await chip("n3").getByText("moved").waitFor();
          await page.getByRole("log").getByText("moved here from n1").waitFor();
        },
        { at: "#/cluster" },
      ),
  ],
  [
    "draining a node shows the planned moves first, and Escape cancels it",
    () =>
      within(
        (w) => {
          w.changes = () => [200, { moves: [{ symbol: "XRPUSDT", from: "n2", to: "n3" }] }];
        },
        async (page, w) => {
          const actions = page.getByRole("button", { name: "Actions for n2" });
          const drain = async () => {
            await actions.press("Enter");
            await page.getByRole("menuitem", { name: /^Drain/ }).press("Enter");
          };
          await drain();
          await page
            .getByRole("dialog")
            .getByText(/XRPUSDT n2\s+to n3/)
            .waitFor();
          await sound(page, "drain");
          await page.keyboard.press("Escape");
          await page.getByRole("dialog").waitFor({ state: "detached" });
          check(
            w.changed.every(([, , body]) => body.dry_run),
            `sent ${JSON.stringify(w.changed)}`,
          );
          await until("the focus to be back", () => actions.evaluate((e) => e === document.activeElement));
          await drain();
          await page.getByRole("dialog").getByRole("button", { name: "Drain" }).click();
          await page.getByRole("dialog").waitFor({ state: "detached" });
          const sent = JSON.stringify(w.changed.at(-1));
          check(sent === '["POST","/cluster/drain",{"node":"n2","dry_run":false}]', `sent ${sent}`);
        },
        { at: "#/cluster" },
      ),
  ],
];
