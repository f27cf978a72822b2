// The dialog that kills a node, to test the failover.

import { useState } from "preact/hooks";
import * as api from "../api";
import { type ClusterNode, phrases } from "../api.gen";
import { count } from "../format";
import { MoneyBadge } from "../frame/money";
import { cluster, overview, symbols } from "../store";
import { Check, DialogForm, Notice, openDialog, Select } from "../ui";

export function testFailover(): void {
  openDialog(DrillForm);
}

function DrillForm() {
  const own = cluster.value?.node;
  const load = (n: ClusterNode) => symbols.value?.filter((s) => s.node === n.name).length ?? 0;
  const nodes = cluster.value?.nodes.filter((n) => n.state === "alive") ?? [];
  // There is most to see if the busiest node fails, and this page's node does not.
  const [node, setNode] = useState(
    () => nodes.filter((n) => n.name !== own).sort((a, b) => load(b) - load(a))[0]?.name ?? "",
  );
  const [byHand, setByHand] = useState(false);
  const [accepted, setAccepted] = useState(false);
  const real = overview.value?.account.money === "real";
  const kill = async () => {
    await api.drill({ node, real_money: accepted, restart_by_hand: byHand }).catch((e: Error) => {
      throw new Error(e.message.replace(phrases.restartByHand, "tick the box"));
    });
    return byHand ? `${node} is killed. Start it again when you have seen the takeover.` : `${node} is killed`;
  };
  return (
    <DialogForm
      title="Test a failover"
      action={`Kill ${node}`}
      kind="danger"
      ready={node !== "" && (accepted || !real)}
      run={kill}
      note={<MoneyBadge />}
    >
      <p>
        This kills the process of a node, as a crash would. The others take over its symbols, and Health shows how long
        they were not traded.
      </p>
      <Select label="Node" value={node} set={setNode} help="systemd starts it again if it is installed as a service.">
        {nodes.map((n) => (
          <option key={n.name} value={n.name}>
            {n.name} · {count(load(n), "symbol")}
          </option>
        ))}
      </Select>
      <Check checked={byHand} set={setByHand}>
        I will start {node} again myself
      </Check>
      {real && (
        <Check checked={accepted} set={setAccepted}>
          Test although real money is traded
        </Check>
      )}
      {node === own && <Notice tone="warn">This web UI is served by {node}, and will lose its connection.</Notice>}
    </DialogForm>
  );
}
