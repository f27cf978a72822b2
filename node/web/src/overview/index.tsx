// The overview: the profit, the strategies and their positions, Health, and Activity.

import { useState } from "preact/hooks";
import { ActivityList, activity, kindName } from "../activity/list";
import { startBasket } from "../basketsettings";
import { startPortfolio } from "../portfolio/form";
import { Button, Choice, Section } from "../ui";
import { showBalances } from "./balances";
import { Health } from "./health";
import { changeLimits } from "./limits";
import { Positions } from "./positions";
import { ProfitPanel } from "./profit";
import { Strategies } from "./strategies";
import "./overview.css";

export function OverviewView() {
  return (
    <>
      <h1 class="unseen">Overview</h1>
      <div class="stack">
        <ProfitPanel />
        <Strategies />
        <Positions />
      </div>
      <div class="stack">
        <Health />
        <LatestActivity />
      </div>
      <div class="row narrow extras">
        <Button kind="quiet" need="trade" onClick={() => startPortfolio()}>
          Start a portfolio
        </Button>
        <Button kind="quiet" need="trade" onClick={() => startBasket()}>
          Start a basket
        </Button>
        <Button kind="quiet" need="admin" onClick={changeLimits}>
          Risk limits
        </Button>
        <Button kind="quiet" onClick={showBalances}>
          Balances
        </Button>
      </div>
    </>
  );
}

const kinds = ["all", "orders", "cluster"] as const;

type Kind = (typeof kinds)[number];

/** The number of entries in the overview. The view Activity has more. */
const latest = 50;

function LatestActivity() {
  const [kind, setKind] = useState<Kind>("all");
  const entries = activity.value?.filter((e) => kind === "all" || e.kind === kind).slice(0, latest) ?? null;
  const choice = <Choice legend="Kind of activity" options={kinds} name={kindName} chosen={kind} choose={setKind} />;
  return (
    <Section title="Activity" class="grow wide latest" extra={choice}>
      <ActivityList entries={entries} label="Latest activity" empty="Nothing has happened yet" />
    </Section>
  );
}
