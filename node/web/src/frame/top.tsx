// The top bar: the views, whose money, the nodes, Halt and the preferences. On a phone the views are at the bottom.

import { issueKinds } from "../api.gen";
import { dotOf, isUp } from "../cluster/facts";
import { count } from "../format";
import { type Route, titleOf } from "../route";
import { cluster, clustered, connection, missing, overview, route } from "../store";
import { Icon, type IconName } from "../ui";
import { HaltButton } from "./halt";
import { MoneyBadge } from "./money";
import { Preferences } from "./preferences";

const tabs = (): { name: string; href: string; icon: IconName; views: Route["view"][] }[] => [
  { name: "Overview", href: "#/", icon: "overview", views: ["overview"] },
  { name: "Symbols", href: "#/symbols", icon: "candles", views: ["symbols", "symbol"] },
  { name: "Workbench", href: "#/strategies", icon: "code", views: ["strategies", "strategy", "backtests", "backtest"] },
  { name: titleOf({ view: "cluster" }, clustered.value), href: "#/cluster", icon: "nodes", views: ["cluster"] },
  { name: "Activity", href: "#/activity", icon: "list", views: ["activity"] },
  { name: "Reports", href: "#/reports", icon: "bars", views: ["reports", "results"] },
];

export function Top({ loggedOut }: { loggedOut: boolean }) {
  return (
    <header class="top" data-connection={connection.value.is}>
      <a class="brand" href="#/" aria-label="Hedgehog">
        <img src="icon.svg" alt="" />
        <span class="wide">Hedgehog</span>
      </a>
      {loggedOut ? (
        <span class="end" />
      ) : (
        <>
          <nav class="nav" aria-label="Views">
            {tabs().map((t) => (
              <a key={t.href} href={t.href} aria-current={t.views.includes(route.value.view) ? "page" : undefined}>
                <Icon name={t.icon} />
                {t.name}
              </a>
            ))}
          </nav>
          <span class="end wide" />
          <MoneyBadge />
          <span class="end narrow" />
          <Critical />
          {clustered.value && <Nodes />}
          <HaltButton />
        </>
      )}
      <Preferences />
    </header>
  );
}

/** Leads from the other views to Health while money is at risk. */
function Critical() {
  const issues =
    overview.value?.issues.filter(
      (i) => i.severity === "critical" && i.kind !== issueKinds.halted && i.kind !== issueKinds.noLeader,
    ) ?? [];
  if (issues.length === 0 || route.value.view === "overview") return null;
  const text = count(issues.length, "problem");
  return (
    <a class="button quiet" href="#/" title={issues[0]!.text} aria-label={`${text}: ${issues[0]!.text}`} data-critical>
      <Icon name="warn" class="danger" />
      <span class="danger wide">{text}</span>
    </a>
  );
}

/** A dot for each node. Without a connection their state is not known. */
function Nodes() {
  const c = cluster.value;
  if (!c) return null;
  const known = connection.value.is === "live";
  const nodes = c.nodes.filter((n) => n.state !== "left");
  const alive = nodes.filter((n) => isUp(n, missing.value)).length;
  const [tone, text] = !known
    ? ["dim", "Offline"]
    : !c.quorum
      ? ["danger", "No quorum"]
      : alive < nodes.length
        ? ["warn", `${alive} of ${nodes.length} nodes`]
        : ["", count(alive, "node")];
  return (
    <a class="button quiet" href="#/cluster" data-nodes>
      <span class="dots">
        {nodes.map((n) => (
          <i key={n.name} class={known ? dotOf(n, c, missing.value) : "dot idle"} />
        ))}
      </span>
      <span class={tone}>{text}</span>
    </a>
  );
}
