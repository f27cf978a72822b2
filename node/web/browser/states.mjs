// Tests the page with a fake node, in states that are rare on a real one:
//
//   [VIEWS=overview,symbol] [STEPS=pattern] node browser/states.mjs URL-of-the-page [0|1]
//
// With a number, it runs every second step, starting with that one.

import { run, selected } from "./lib.mjs";
import { steps as cluster } from "./states/cluster.mjs";
import { steps as dca } from "./states/dca.mjs";
import { steps as effects } from "./states/effects.mjs";
import { steps as grid } from "./states/grid.mjs";
import { steps as overview } from "./states/overview.mjs";
import { steps as own } from "./states/own.mjs";
import { steps as perpetualgrid } from "./states/perpetualgrid.mjs";
import { steps as perpetuals } from "./states/perpetuals.mjs";
import { steps as position } from "./states/position.mjs";
import { steps as reports } from "./states/reports.mjs";
import { steps as results } from "./states/results.mjs";
import { steps as shell } from "./states/shell.mjs";
import { steps as sight } from "./states/sight.mjs";
import { steps as signals } from "./states/signals.mjs";
import { steps as single } from "./states/single.mjs";
import { steps as start } from "./states/start.mjs";
import { steps as symbol } from "./states/symbol.mjs";
import { steps as why } from "./states/why.mjs";
import { browser } from "./states/within.mjs";
import { steps as workbench } from "./states/workbench.mjs";

const views = {
  shell,
  overview,
  symbol,
  why,
  start,
  effects,
  workbench,
  cluster,
  single,
  reports,
  results,
  perpetuals,
  position,
  dca,
  grid,
  perpetualgrid,
  own,
  signals,
  sight,
};
const half = process.argv[3];
const steps = selected(views).filter((_, i) => half === undefined || i % 2 === Number(half));
await run(steps, { independent: true });
await browser.close();
