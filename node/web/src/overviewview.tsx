// The overview: current problems, the profit, the baskets and the symbols.

import { sign } from "./decimal";
import { changeLimits } from "./account";
import { Baskets } from "./baskets";
import { Equity } from "./equity";
import { money, stamp } from "./format";
import { symbolPath } from "./route";
import { now, overview } from "./store";
import { SymbolTable } from "./symboltable";
import { Badge, Button, Figure, Gain, Money, ProfitFigure, Section, Table } from "./ui";
import type { AssetOverview, Issue, Overview, Protection } from "./api.gen";

export function OverviewView() {
  const o = overview.value;
  if (!o) return <p class="empty">Loading …</p>;
  return (
    <>
      <h1 class="unseen">Overview</h1>
      <Issues issues={o.issues.filter((i) => i.kind !== "halted") /* has its own banner */} protection={o.protection} />
      {o.assets.map((a) => <AssetFigures key={a.asset} asset={a} />)}
      {o.assets.length > 0 && <Equity assets={o.assets.map((a) => a.asset)} />}
      <Baskets />
      <SymbolTable />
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

function Issues({ issues, protection }: { issues: Issue[]; protection: Overview["protection"] }) {
  const positions = protections.filter(([state]) => (protection[state] ?? 0) > 0).map(([state, text]) => `${protection[state]} ${text}`);
  // For the first minute, an unprotected position is no issue.
  const fine = issues.length === 0 && !protection.unprotected;
  return (
    <Section
      title={fine ? "No problems" : issues.length === 0 ? `Unprotected positions: ${protection.unprotected}` : `Problems: ${issues.length}`}
      extra={<Button small need="admin" onClick={changeLimits}>Risk limits</Button>}
    >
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
      {positions.length > 0 && <p class="note">Positions: {positions.join(", ")}</p>}
    </Section>
  );
}

/** The text of an issue, with commands formatted as code and a link to its symbol. */
function IssueText({ issue: { text, symbol } }: { issue: Issue }) {
  const parts = text.split(/'(hedgehog [^']+)'/).map((part, i) => (i % 2 === 1 ? <code key={i}>{part}</code> : part));
  return <span class="issue">{parts} {symbol && <a href={symbolPath(symbol)} aria-label={`Show ${symbol}`}>Show</a>}</span>;
}

/** The profit in an asset, and how much of the asset is invested, in buy orders and free. */
function AssetFigures({ asset: a }: { asset: AssetOverview }) {
  const fees = Object.entries(a.fees ?? {}).filter(([, amount]) => sign(amount) !== 0);
  return (
    <dl class="figures" aria-label={`Money in ${a.asset}`}>
      <ProfitFigure realized={a.realized} unrealized={a.unrealized} asset={a.asset} />
      <Figure name="Today (UTC)"><Gain amount={a.day} asset={a.asset} unit /></Figure>
      <Figure name="Invested"><Money amount={a.invested} asset={a.asset} unit /></Figure>
      <Figure name="Open positions">{a.positions}</Figure>
      <Figure name="In buy orders"><Money amount={a.buying} asset={a.asset} unit /></Figure>
      {a.free !== undefined && <Figure name="Free on the account"><Money amount={a.free} asset={a.asset} unit /></Figure>}
      {fees.length > 0 && <Figure name="Fees in other assets">{fees.map(([asset, amount]) => `${money(amount, asset)} ${asset}`).join(", ")}</Figure>}
    </dl>
  );
}
