// Tests the page of a real cluster:
//
//   node browser/cluster.mjs '{"nodes": {"n1": "http://…", …}, "proxy": "http://…/bot1/", "off": "LTCUSDT", "control": "http://…"}'
//
// The test opens the page of n1, and from the login on through the proxy. off is the only symbol that is not traded yet.
// control is the URL of a server that kills and starts nodes, and creates and revokes tokens:
// POST /kill/NODE, /start/NODE, /token/ROLE, /revoke/ROLE.
// The variables VIEWS and STEPS select steps, as for states.mjs.

import { steps as cluster } from "./cluster/cluster.mjs";
import { steps as overview } from "./cluster/overview.mjs";
import { steps as shell } from "./cluster/shell.mjs";
import { steps as symbol } from "./cluster/symbol.mjs";
import { browser, go, problems } from "./cluster/window.mjs";
import { steps as workbench } from "./cluster/workbench.mjs";
import { check, run, selected } from "./lib.mjs";

await run([
  ["the page opens", () => go("#/")],
  // The steps of the shell are the last, because they make the cluster require a login.
  ...selected({ overview, symbol, cluster, workbench, shell }),
  ["the browser reported no problems", async () => check(problems.length === 0, problems.join("\n"))],
]);
await browser.close();
