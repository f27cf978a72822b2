// The changes of the cluster. Each shows which symbols would move before it is confirmed.

import { useState } from "preact/hooks";
import * as api from "../api";
import type { ClusterNode, ClusterStatus, ClusterSymbol } from "../api.gen";
import { count } from "../format";
import { cluster, clustered } from "../store";
import { Check, confirm, DialogForm, type MenuItem, openDialog, Preview, Select } from "../ui";

/** Returns the actions that apply to a node. */
export function nodeItems(c: ClusterStatus, n: ClusterNode): MenuItem[] {
  const item = (
    what: Parameters<typeof api.changeNode>[0],
    action: string,
    title: string,
    text: string,
    done: string,
  ): MenuItem => ({
    name: `${action}…`,
    help: text,
    need: "admin",
    danger: what === "remove",
    run: () =>
      confirm({
        title,
        text,
        action,
        danger: what === "remove",
        ...(what === "transfer-leader" ? {} : { plan: () => api.changeNode(what, n.name, true) }),
        run: async () => {
          await api.changeNode(what, n.name, false);
          return `${n.name} ${done}`;
        },
      }),
  });
  const alive = n.state === "alive";
  return [
    alive &&
      n.name !== c.leader &&
      n.role === "voter" &&
      item(
        "transfer-leader",
        "Make leader",
        `Make ${n.name} the leader?`,
        "Trading continues during the change.",
        "becomes the leader",
      ),
    alive &&
      clustered.value &&
      !n.draining &&
      item(
        "drain",
        "Drain",
        `Drain ${n.name}?`,
        "Its symbols move to other nodes. It gets no new ones until you undrain it.",
        "is draining",
      ),
    n.draining &&
      item("undrain", "Undrain", `Undrain ${n.name}?`, "It can run symbols again.", "can run symbols again"),
    !alive &&
      item(
        "remove",
        "Remove",
        `Remove ${n.name}?`,
        "Its symbols move to the other nodes. It can join again after: hedgehog cluster readmit.",
        "is removed",
      ),
  ].filter((i) => i !== false);
}

export function rebalance(): void {
  confirm({
    title: "Rebalance the cluster?",
    text: "This distributes all symbols as evenly as their weights allow. Many symbols may move.",
    action: "Rebalance",
    plan: () => api.rebalance(true),
    run: async () => `Rebalanced: ${count((await api.rebalance(false)).moves.length, "symbol")} moving`,
  });
}

/** Opens the form to move a symbol to another node, or to pin it. */
export function move(s: ClusterSymbol): void {
  openDialog(() => <MoveForm symbol={s} />);
}

function MoveForm({ symbol: s }: { symbol: ClusterSymbol }) {
  const nodes = (cluster.value?.nodes ?? []).filter((n) => n.state === "alive" && n.role !== "none");
  const [node, setNode] = useState(s.pin ?? nodes.find((n) => n.name !== s.node && !n.draining)?.name ?? s.node);
  const [pinned, setPinned] = useState(s.pin !== undefined);
  const pins = node === "" || pinned;
  const assignment = { symbols: [s.symbol], node };
  return (
    <DialogForm
      title={`Move ${s.symbol}`}
      action={node === "" ? "Unpin" : "Move"}
      values={[node, pinned]}
      run={async (send) => {
        if (s.pin && !pins) await api.pin(s.symbol, "", false);
        await (pins ? api.pin(s.symbol, node, false) : send(api.assign(assignment)));
        return node === "" ? `${s.symbol} is no longer pinned` : `${s.symbol} moves to ${node}`;
      }}
    >
      <Select label="Node" value={node} set={setNode} help="It takes over the orders and positions.">
        {nodes.map((n) => (
          <option key={n.name} value={n.name} disabled={n.draining}>
            {n.name}
            {n.name === s.node ? " (current)" : ""}
            {n.draining ? " (draining)" : ""}
          </option>
        ))}
        {s.pin && <option value="">any node</option>}
      </Select>
      {node !== "" && (
        <Check checked={pinned} set={setPinned}>
          Pin it there
        </Check>
      )}
      <Preview
        plan={() => (pins ? api.pin(s.symbol, node, true) : api.planAssignment(assignment))}
        on={`${node} ${pinned}`}
      />
    </DialogForm>
  );
}
