// Tests with a real cluster that a strategy starts with the user's own coins, and on a signal:
//
//   [PICTURES=DIRECTORY] node browser/starts.mjs '{"nodes": {"n1": "http://…", …}}'
//
// The account has ETH, and the nodes have ports for webhooks.

import { steps } from "./cluster/starts.mjs";
import { browser, problems } from "./cluster/window.mjs";
import { check, run, selected } from "./lib.mjs";

await run([
  ...selected({ starts: steps }),
  ["the browser reported no problems", async () => check(problems.length === 0, problems.join("\n"))],
]);
await browser.close();
