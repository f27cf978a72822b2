// The steps of the view Cluster, with a fake node.

import { tell } from "../fake.mjs";
import { check, sound, until } from "../lib.mjs";
import { fits, within } from "./within.mjs";

export const steps = [
  fits("cluster", "#/cluster", "Quorum"),
  [
    "a node without a lease is marked",
    () =>
      within(
        () => {},
        async (page, w) => {
          await page
            .locator("[data-node=n2]")
            .getByText(/^1\.[12]\ss$/)
            .waitFor();
          w.status = {
            ...w.status,
            symbols: w.status.symbols.map((s) => (s.node === "n2" ? { ...s, lease_ms: undefined } : s)),
          };
          tell(w);
          await page.locator("[data-node=n2]").getByText("no lease").waitFor();
          check((await page.getByText("no lease").count()) === 1, "other nodes are marked too");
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
          check(!(await chip("n1").getAttribute("class")).includes("fresh"), "highlighted without a move");
          w.symbols = w.symbols.map((s) => (s.symbol === "BTCUSDT" ? { ...s, node: "n3", epoch: 4 } : s));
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
          const drain = page.getByRole("button", { name: "Drain n2" });
          await drain.press("Enter");
          await page.getByRole("dialog").getByText("n2 → n3").waitFor();
          await sound(page, "drain");
          await page.keyboard.press("Escape");
          await page.getByRole("dialog").waitFor({ state: "detached" });
          check(
            w.changed.every(([, , body]) => body.dry_run),
            `sent ${JSON.stringify(w.changed)}`,
          );
          await until("the focus to be back", () => drain.evaluate((e) => e === document.activeElement));
          await drain.press("Enter");
          await page.getByRole("dialog").getByRole("button", { name: "Drain" }).click();
          await page.getByRole("dialog").waitFor({ state: "detached" });
          const sent = JSON.stringify(w.changed.at(-1));
          check(sent === '["POST","/cluster/drain",{"node":"n2","dry_run":false}]', `sent ${sent}`);
        },
        { at: "#/cluster" },
      ),
  ],
];
