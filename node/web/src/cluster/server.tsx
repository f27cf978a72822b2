// The view Server, which a single node has in place of Cluster: its state, and what its failure would mean.

import { type ClusterStatus, issueKinds } from "../api.gen";
import { overview } from "../store";
import { Section } from "../ui";
import { AddingNodes } from "./adding";
import { membersOf } from "./facts";
import { NodePanel, Unassigned } from "./node";

export function ServerView({ cluster: c }: { cluster: ClusterStatus }) {
  const advised = overview.value?.issues.some((i) => i.kind === issueKinds.noHeartbeat);
  return (
    <>
      <h1 class="unseen">Server</h1>
      <NodePanel cluster={c} node={membersOf(c)[0]!} />
      <Unassigned />
      <Section title="If this server fails">
        <div class="advice">
          <p>
            Nothing is traded until it runs again. Only orders that rest at the exchange protect your positions, and
            open buy orders can still fill.
          </p>
          <p>
            A dead server sends no alerts. Only a heartbeat tells you of it.
            {advised && (
              <>
                {" "}
                Add one with <code>hedgehog setup</code>.
              </>
            )}
          </p>
        </div>
      </Section>
      <Section title="Add two nodes">
        <div class="advice">
          <AddingNodes />
        </div>
      </Section>
    </>
  );
}
