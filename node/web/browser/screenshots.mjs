// Takes the pictures of the manual from the cluster of deploy/local/cluster.sh, whose node n2 it kills:
//
//   node browser/screenshots.mjs URL-of-n1 DIRECTORY

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { check, launch, open } from "./lib.mjs";

const [url, directory] = process.argv.slice(2);
const browser = await launch();
const { page, problems } = await open(browser, { url, look: "dark" });
page.setDefaultTimeout(180_000);

/** Takes a picture when the view has its data. */
async function picture(name) {
  await page.mouse.move(0, 0); // or a row under the pointer is highlighted
  await page.locator(".chart canvas").first().waitFor();
  await page.waitForFunction(() => !document.querySelector(".skeleton, .dimmed"));
  await page.waitForTimeout(1000); // for the charts, which do not tell when they are drawn
  await page.screenshot({ path: join(directory, `${name}.png`) });
}

await page.goto(`${url}#/symbols/ETHUSDT`);
await picture("symbol");

await page.goto(`${url}#/strategies/cross.star`);
await page.getByText("Profit after fees").waitFor();
await picture("workbench");

await page.goto(`${url}#/reports`);
await page.getByRole("row", { name: /ETH/ }).locator(".report-book", { hasText: "grid" }).click();
await page.getByText("Positions only live").waitFor();
await picture("results");

await page.goto(`${url}#/`);
await page.locator(".nodes .chip").first().waitFor();
execFileSync("../../deploy/local/cluster.sh", ["kill", "2"]);
await page.getByText(/took over its symbols? in/).waitFor();
await picture("overview");

await browser.close();
check(problems.length === 0, problems.join("\n"));
