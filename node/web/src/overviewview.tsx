// The overview: current problems, the profit, the baskets and the symbols.

import { useMemo } from "preact/hooks";
import { changeLimits } from "./account";
import * as api from "./api";
import { Baskets } from "./baskets";
import { Equity } from "./equity";
import { stamp } from "./format";
import { Totals } from "./money";
import { assetSum } from "./profit";
import { symbolPath } from "./route";
import { cluster, connection, notice, now, outdated, overview } from "./store";
import { SymbolTable } from "./symboltable";
import { Badge, Button, Table, useAnswer } from "./ui";
import { verdictOf } from "./verdict";
import type { Issue, Overview, Protection } from "./api.gen";

export function OverviewView() {
  const o = overview.value;
  // The total, the baskets and the symbols all show these profits. A notice may report a change of a basket.
  const [profits, baskets] = useAnswer(() => Promise.all([api.profits(), api.baskets()]), o, notice.value) ?? [null, null];
  const assets = useMemo(() => (o && profits ? o.assets.map((a) => assetSum(a, profits, baskets)) : []), [profits]);
  if (!o) return <p class="empty">Loading …</p>;
  return (
    <>
      <h1 class="unseen">Overview</h1>
      <Issues overview={o} />
      {assets.length > 0 && <Totals assets={assets} />}
      {assets.length > 0 && <Equity assets={assets.map((a) => a.asset)} withFees={assets.filter((a) => a.fees.length > 0).map((a) => a.asset)} />}
      <Baskets baskets={baskets} profits={profits} />
      <SymbolTable profits={profits} />
    </>
  );
}

const tones = { critical: "bad", warning: "warn", notice: "plain" } as const;

const protections: [Protection["state"], string][] = [
  ["unprotected", "UNPROTECTED"],
  ["exchange", "protected by the exchange"],
  ["node", "protected by a node"],
  ["closing", "being sold"],
  ["none", "without a stop-loss"],
];

const signs = { good: "✓", plain: "i", warn: "!", bad: "!" };

function Issues({ overview: o }: { overview: Overview }) {
  const issues = o.issues.filter((i) => i.kind !== "halted"); // has its own banner
  const positions = protections.filter(([state]) => (o.protection[state] ?? 0) > 0).map(([state, text]) => `${o.protection[state]}\u00a0${text}`);
  const { tone, text } = verdictOf(o, connection.value.is !== "cut" && !outdated.value, cluster.value?.quorum !== false);
  return (
    <section class={`panel verdict ${tone}`} aria-labelledby="verdict">
      <div class="verdict-head">
        <span class="sign" aria-hidden="true">{signs[tone]}</span>
        <div>
          <h2 id="verdict">{text}</h2>
          {positions.length > 0 && <p>Positions: {positions.join(", ")}</p>}
        </div>
        <Button small need="admin" onClick={changeLimits}>Risk limits</Button>
      </div>
      {issues.length > 0 && (
        <Table<Issue>
          caption="Current problems, the most severe first"
          rows={issues}
          page={5}
          id={(i) => `${i.kind} ${i.symbol} ${i.node} ${i.text}`}
          empty=""
          columns={[
            { head: "Severity", cell: (i) => <Badge tone={tones[i.severity]}>{i.severity}</Badge> },
            { head: "Problem", main: true, cell: (i) => <IssueText issue={i} /> },
            { head: "Since", end: true, wide: true, cell: (i) => (i.since_us ? stamp(i.since_us, now.value) : "") },
          ]}
        />
      )}
    </section>
  );
}

/** The text of an issue, with commands formatted as code and a link to its symbol. */
function IssueText({ issue: { text, symbol } }: { issue: Issue }) {
  const parts = text.split(/'(hedgehog [^']+)'/).map((part, i) => (i % 2 === 1 ? <code key={i}>{part}</code> : part));
  return <span class="issue">{parts} {symbol && <a href={symbolPath(symbol)} aria-label={`Show ${symbol}`}>Show</a>}</span>;
}
