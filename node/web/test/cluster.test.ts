import { expect, test } from "vitest";
import type { ClusterStatus, SymbolStatus } from "../src/api.gen";
import { canTrade, leaderOf, leaseOf } from "../src/cluster/facts";

const cluster = {
  leader: "n1",
  quorum: true,
  failure_tolerance: 0,
  nodes: [
    { name: "n1", state: "alive" },
    { name: "n2", state: "failed" },
  ],
} as ClusterStatus;
const on = (node: string, lease_ms: number) => ({ node, lease_ms }) as SymbolStatus;

test("without a quorum there is no leader, and nothing is traded", () => {
  expect(leaderOf(cluster)).toBe("n1");
  expect(canTrade(cluster, on("n1", 900))).toBe(true);
  expect(leaderOf({ ...cluster, quorum: false })).toBe("");
  expect(canTrade({ ...cluster, quorum: false }, on("n1", 900))).toBe(false);
});

test("a symbol is not traded without a node that is up and has a lease", () => {
  expect([on("", 900), on("n2", 900), on("n1", 0)].map((s) => canTrade(cluster, s))).toEqual([false, false, false]);
});

test("the lease of a node is the longest of its symbols", () => {
  const symbols = [on("n1", 0), on("n1", 900), on("n2", 0)];
  expect(["n1", "n2", "n3"].map((n) => leaseOf(n, symbols))).toEqual([900, 0, null]);
});
