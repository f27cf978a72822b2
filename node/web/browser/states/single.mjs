// The steps of a node that is on its own, and of one with a second member, with a fake node.

import { tell } from "../fake.mjs";
import { check, sound, until } from "../lib.mjs";
import { fits, url, within } from "./within.mjs";

/** Leaves n1 as the only node, with all symbols and without problems. */
function single(w) {
  w.cluster = { ...w.cluster, failure_tolerance: 0, nodes: w.cluster.nodes.slice(0, 1) };
  w.symbols = w.symbols.map(({ pin, next, ...s }) => ({ ...s, node: "n1" }));
  for (const s of w.status.symbols) s.node = "n1";
  w.overview.issues = [];
  w.positions[1].protection = { state: "exchange" };
  w.events = [
    { time_us: Date.now() * 1000 - 1e6, kind: "rules", symbol: "XRPUSDT", text: "tick size 0.001" },
    { time_us: Date.now() * 1000 - 2e6, kind: "owner", node: "n1", symbol: "XRPUSDT", text: "assigned (epoch 1)" },
    { time_us: Date.now() * 1000 - 3e6, kind: "leader", node: "n1", text: "leads term 2" },
  ];
}

function addMember(w, more) {
  w.cluster.nodes.push({ ...w.cluster.nodes[0], name: "n2", ...more });
}

const role = (page, role, name) => page.getByRole(role, { name, exact: true });

/** For each view: its address, a text that shows it has loaded, a menu to open, and what concerns only several nodes. */
const views = [
  [
    "#/",
    "tick size 0.001",
    null,
    (page) => [
      role(page.getByRole("navigation"), "link", "Cluster"),
      page.locator("[data-nodes]"),
      page.locator(".health [data-node=n1]"),
      role(page, "columnheader", "Node"),
      page.getByText("n1 is the leader"),
      page.getByText("n1 runs"),
    ],
  ],
  [
    "#/symbols",
    "Stored",
    "Actions for XRPUSDT",
    (page) => [role(page, "columnheader", "Node"), page.getByRole("menuitem", { name: /^Move/ })],
  ],
  [
    "#/symbols/XRPUSDT",
    "24 h high",
    "More for XRPUSDT",
    (page) => [page.getByText("Traded by"), page.getByRole("menuitem", { name: /^Move/ })],
  ],
  ["#/activity", "tick size 0.001", null, (page) => [page.getByText("n1 is the leader"), page.getByText("n1 runs")]],
  [
    "#/cluster",
    "Version",
    null,
    (page) => [
      page.getByText("Nodes that may fail"),
      page.getByText("leads term 2"),
      role(page, "button", "Actions for n1"),
    ],
  ],
];

/** Visits each view, and calls look with what concerns only several nodes there. */
async function visit(page, look) {
  for (const [at, loaded, menu, parts] of views) {
    await page.goto(url + at);
    await page.getByText(loaded).first().waitFor();
    if (menu) await role(page, "button", menu).click();
    if (menu) await page.getByRole("menuitem", { name: /^Recording/ }).waitFor();
    await look(parts(page), at);
    await page.keyboard.press("Escape");
  }
}

export const steps = [
  fits("overview of a single node", "#/", "The node is running", { change: single }),
  fits("server", "#/cluster", "If this server fails", { change: single }),
  [
    "a single node hides the cluster, also after another has been removed",
    () =>
      within(
        (w) => {
          single(w);
          addMember(w, { state: "left", role: "none" });
        },
        (page) =>
          visit(page, async (parts, at) => {
            for (const part of parts) check((await part.count()) === 0, `${at} has ${part}`);
            const word = (await page.locator("body").textContent()).match(
              /(?<!hedgehog |in a )cluster|quorum|leader|take over/i,
            );
            check(!word, `${at} says "${word}"`);
          }),
      ),
  ],
  ...["failed", "left"].map((state) => [
    `the cluster returns with a second member that has ${state}`,
    () =>
      within(single, async (page, w) => {
        await role(page, "link", "Server").waitFor();
        addMember(w, { state, role: "non-voter" });
        tell(w);
        await page.getByText(/^n2 (failed|was stopped)/).waitFor();
        await sound(page, "a dead member");
        await visit(page, async (parts) => {
          for (const part of parts) await part.waitFor();
        });
      }),
  ]),
  [
    "a single node says in one place what its failure means, and how to add nodes",
    () =>
      within(single, async (page) => {
        await page.getByText("Today (UTC)").waitFor();
        await role(page, "link", "Server").click();
        await page.getByText("Only orders that rest at the exchange protect your positions").waitFor();
        await page.getByText("hedgehog cluster init").waitFor();
        await until("the title", async () => (await page.title()).startsWith("Server"));
      }),
  ],
  [
    "a single node still shows that it cannot trade, and can be undrained",
    () =>
      within(single, async (page, w) => {
        await page.getByText("The node is running").waitFor();
        w.cluster.quorum = false;
        w.cluster.nodes[0].draining = true;
        tell(w);
        await page.getByRole("region", { name: "Warning" }).getByText("Trading is suspended").waitFor();
        await page.getByRole("region", { name: "Health" }).getByText("Nothing is traded").waitFor();
        await role(page, "link", "Server").click();
        await role(page, "button", "Actions for n1").click();
        await page.getByRole("menuitem", { name: /^Undrain/ }).waitFor();
      }),
  ],
];
